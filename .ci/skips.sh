# shellcheck shell=bash
# Finds skipped checks in the output of tests. A test reports one as a line `SKIPPED: REASON`.

skips_in() { # log...: also what CMake, CTest and unittest report in their own words
  LC_ALL=C sed -nE \
    -e 's/^[[:space:]]*(SKIPPED: .*)/\1/p' \
    -e 's/^-- synod: leaving out (.*)/SKIPPED: CMake leaves out \1/p' \
    -e 's/^.*Test +#[0-9]+: ([^ ]+) .*\*\*\*(Skipped|Not Run \(Disabled\)).*/SKIPPED: the test \1/p' \
    -e 's/^(OK|FAILED) \(.*skipped=([0-9]+).*/SKIPPED: \2 cases of a unittest module/p' "$@" | LC_ALL=C sort -u
}

without_allowed_skips() { # leg: a filter
  local part reason legs parts=()
  while IFS='|' read -r part reason legs || [[ -n $part ]]; do
    part=${part%"${part##*[! ]}"} legs=${legs// /}
    # shellcheck disable=SC2053 # a pattern
    if [[ $part == [!#]* && $reason == *[!\ ]* && $1 == ${legs:-*} ]]; then parts+=(-e "$part"); fi
  done <.ci/allowed-skips
  LC_ALL=C grep -avF -f /dev/null "${parts[@]}" || true
}
