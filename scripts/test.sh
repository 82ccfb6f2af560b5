# shellcheck shell=bash
# ./dev test.
source .ci/skips.sh

folder_of() { echo "build/${1%-all}"; } # preset

with_sanitizer_reports() { # command...: also fails on a report from a process whose exit status no test checks
  local reports status=0
  reports=$(mktemp -d)
  chmod 1777 "$reports" # some tests run programs as another user
  local options="log_path='$reports/report':print_stacktrace=1" symbolizer
  # Debian's runtimes look only for the symbolizer of their own version.
  if symbolizer=$(type -P llvm-symbolizer || type -P addr2line); then options+=":external_symbolizer_path='$symbolizer'"; fi
  ASAN_OPTIONS=$options:${ASAN_OPTIONS-} UBSAN_OPTIONS=$options:${UBSAN_OPTIONS-} \
    TSAN_OPTIONS=$options:${TSAN_OPTIONS-} "$@" || status=$?
  # A process that a test kills may leave only the beginning of its report.
  local beginning='^SUMMARY: |(ERROR|WARNING): [A-Za-z]+Sanitizer: |runtime error: |CHECK failed' report
  if grep -qsE "$beginning" "$reports"/*; then
    grep -lE "$beginning" "$reports"/* | sed -n 1,5p | while IFS= read -r report; do head -n 60 "$report"; done
    echo "error: the sanitizers reported the above; all reports are in $reports"
    return 1
  fi
  if [[ $status -ne 0 ]]; then head -n 20 "$reports"/* 2>/dev/null || true; fi
  rm -rf "$reports"
  return $status
}

test_files() { # file... [Catch2 option...]: compiles each test file alone, and runs its cases
  local files=() programs=() file preset=dev
  while [[ ${1-} == *.cpp ]]; do
    file=$1
    shift
    if [[ $file != /* ]]; then file=${caller_directory:?}/$file; fi
    if [[ -f $file ]]; then file=$(cd "$(dirname "$file")" && pwd -P)/${file##*/}; fi
    file=${file#"$(pwd -P)/"}
    if [[ ! -f $file || ! $file =~ ^tests/([^/]+/)?([^/]+)/([^/]+_test)\.cpp$ ]]; then
      echo "test: '$file' is not an existing file tests/AREA/MODULE/NAME_test.cpp" >&2
      exit 2
    fi
    files+=("$file")
    programs+=("synod-test-${BASH_REMATCH[2]}-${BASH_REMATCH[3]}")
    case ${BASH_REMATCH[2]} in backends | plot | proxy | server) preset=dev-all ;; esac
  done
  preset=${SYNOD_PRESET:-$preset}
  need_for_tests "$preset"
  configure "$preset" "-DSYNOD_TEST_FILES=$(IFS=';' && echo "${files[*]}")"
  compile "$preset" "${programs[@]}"
  for file in "${programs[@]}"; do
    (cd "$(folder_of "$preset")/tests" && with_sanitizer_reports "./$file" "$@" </dev/null)
  done
}

need_for_tests() { # preset
  local parts=(tests)
  if [[ $1 != dev ]]; then
    parts+=(python chromium promtool procps openssl-tool redis redis-server backends synod-etcd etcd etcdctl)
  fi
  if [[ $1 == release ]]; then parts+=(benchmark); fi
  need "${parts[@]}"
  if [[ $1 != dev ]] && ! (need strace systemd clang-19 libc++); then
    echo "dev: continuing; the tests that need these will report a skip" >&2
  fi
}

test_names() { # preset [ctest option...]
  ctest --preset "$@" --show-only 2>/dev/null | sed -nE 's/^ +Test +#[0-9]+: //p'
}

selected_programs() { # preset ctest option...: the targets of the selected tests; nothing if that takes all targets
  local name targets=() known
  known=$(ninja -C "$(folder_of "$1")" -t targets all)
  for name in $(test_names "$@"); do
    case $name in
      examples.*) name=${name#examples.} ;;
      docs.snippets) name=synod-snippets ;;
      *.odd | *.heavy | *.long | *.mutants) name=synod-test-${name%.*} ;;
      *) name=synod-test-$name ;;
    esac
    grep -qxF -- "$name: phony" <<<"$known" || return 0
    targets+=("$name")
  done
  echo "${targets[*]-}"
}

selects_tests() { # ctest option...
  local option
  for option in "$@"; do
    case $option in
      -LE*) ;;
      -R* | -L* | -I* | --tests-regex* | --label-regex* | --tests-information* | --rerun-failed) return 0 ;;
    esac
  done
  return 1
}

report_left_out() {
  local modules
  modules=$(test_names dev --label-regex module | grep -vxF "$(test_names dev --label-regex quick)" |
    sed 's/\..*//' | sort -u | paste -sd ' ' -)
  echo "dev: left out the modules $modules; the heavy cases; and the tests of programs, examples and" \
    "compilation. ./dev test --all runs them." | fold -sw 100
}

cmd_test() {
  if [[ ${1-} == *.cpp ]]; then
    test_files "$@"
    return
  fi
  if [[ ${1-} == --cluster ]]; then
    shift
    test_cluster "$@"
    return
  fi
  local preset=dev is_quick=false status=0 targets folder
  if [[ ${1-} == --all ]]; then
    shift
    preset=${SYNOD_PRESET:-dev-all}
  elif ! selects_tests "$@"; then
    is_quick=true
    set -- --label-regex quick "$@"
  fi
  folder=$(folder_of "$preset")
  need_for_tests "$preset"
  configure "$preset"
  read -ra targets <<<"$(selected_programs "$preset" "$@")"
  compile "$preset" ${targets[@]+"${targets[@]}"}
  local log=$folder/Testing/Temporary/LastTest.log left_out=''
  if $is_quick; then left_out=$(report_left_out); fi # now, because listing the tests overwrites the log
  rm -f "$log"
  with_sanitizer_reports ctest --preset "$preset" "$@" </dev/null || status=$?
  # CTest hides the output of tests that pass.
  if [[ -f $log ]]; then skips_in "build/$preset.configure.log" "$log"; fi
  if $is_quick; then echo "$left_out"; fi
  return $status
}

test_cluster() {
  local folder=build/${programs_preset:?}
  local server=$folder/examples/synod-server
  need server rocksdb python faketime iproute2 redis redis-server redis-py curl git openssl-tool
  build "$programs_preset" synod-server synod-server-quorums synod-log synodctl synod-judge
  if go_program tests/programs/cluster/go-redis build/go-redis; then
    export SYNOD_GO_REDIS=$PWD/build/go-redis
  fi
  if [[ " $* " == *" --mutants "* ]]; then
    need eatmydata
    build "$programs_preset" synod-server-mutants
    server=$folder/tests/synod-server-mutants
  fi
  with_sanitizer_reports python3 -B tests/programs/cluster/run.py --server "$server" \
    --judge "$folder/tests/synod-judge" --quorums "$folder/tests/synod-server-quorums" "$@"
}
