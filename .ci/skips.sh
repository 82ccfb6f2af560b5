# shellcheck shell=bash
# Finds skipped checks in the output of tests. A test reports one as a line `SKIPPED: REASON`.

skips_in() { # log...: also what CMake, CTest and unittest report in their own words
  sed -nE \
    -e 's/^[[:space:]]*(SKIPPED: .*)/\1/p' \
    -e 's/^-- synod: leaving out (.*)/SKIPPED: \1/p' \
    -e 's/^.*Test +#[0-9]+: ([^ ]+) .*\*\*\*(Skipped|Not Run \(Disabled\)).*/SKIPPED: the test \1/p' \
    -e 's/^(OK|FAILED) \(.*skipped=([0-9]+).*/SKIPPED: \2 cases of a unittest module/p' "$@" | LC_ALL=C sort -u
}

without_allowed_skips() { # a filter
  grep -vFf <(sed -nE 's/^([^#].*[^ ]) +\| +[^ ].*/\1/p' .ci/allowed-skips) || true
}
