# shellcheck shell=bash
# The commands of ./dev that run tests and searches.

test_files() { # file... [Catch2 option...]: compiles each test file alone, and runs its cases
  local files=() programs=() file preset=dev
  while [[ ${1-} == *.cpp ]]; do
    file=$1
    shift
    if [[ $file != /* ]]; then file=${caller_directory:?}/$file; fi
    if [[ -f $file ]]; then file=$(cd "$(dirname "$file")" && pwd -P)/${file##*/}; fi
    file=${file#"$(pwd -P)/"}
    if [[ ! -f $file || ! $file =~ ^tests/([^/]+)/([^/]+_test)\.cpp$ ]]; then
      echo "test: '$file' is not an existing file tests/MODULE/NAME_test.cpp" >&2
      exit 2
    fi
    files+=("$file")
    programs+=("synod-test-${BASH_REMATCH[1]}-${BASH_REMATCH[2]}")
    case ${BASH_REMATCH[1]} in backends | plot | proxy | server) preset=dev-all ;; esac
  done
  need_for_tests $preset
  configure $preset "-DSYNOD_TEST_FILES=$(IFS=';' && echo "${files[*]}")"
  compile $preset "${programs[@]}"
  for file in "${programs[@]}"; do
    (cd build/dev/tests && "./$file" "$@" </dev/null)
  done
}

need_for_tests() { # preset
  if [[ $1 == dev-all ]]; then need python chromium procps openssl-tool redis redis-server backends synod-etcd etcd etcdctl; fi
  need tests
}

selected_programs() { # ctest option...: the targets of the selected tests; nothing if that takes all targets
  local name targets=() known
  [[ $# -gt 0 ]] || return 0
  known=$(ninja -C build/dev -t targets all)
  for name in $(ctest --preset dev --show-only "$@" 2>/dev/null | sed -nE 's/^ +Test +#[0-9]+: //p'); do
    case $name in
      examples.*) name=${name#examples.} ;;
      docs.snippets) name=synod-snippets ;;
      *.odd | *.heavy) name=synod-test-${name%.*} ;;
      *) name=synod-test-$name ;;
    esac
    grep -qxF -- "$name: phony" <<<"$known" || return 0
    targets+=("$name")
  done
  echo "${targets[*]-}"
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
  local preset=dev jobs=8 # the longest of these tests mostly wait
  if [[ ${1-} == --all ]]; then
    shift
    preset=dev-all jobs=2
  fi
  need_for_tests $preset
  configure $preset
  local targets
  read -ra targets <<<"$(selected_programs "$@")"
  compile $preset ${targets[@]+"${targets[@]}"}
  ctest --preset dev --parallel $jobs "$@" </dev/null
  # What passed without having looked at everything says so.
  grep -h '^SKIPPED' build/dev/Testing/Temporary/LastTest.log | sort -u || true
}

older_server() { # builds the last release; false, and says why, where it cannot
  local release=4904d4d change from=build/older
  if ! change=$(git rev-parse --verify --quiet "$release^{commit}" 2>/dev/null); then
    echo "SKIPPED: an older server: its source is not in the history here"
    return 1
  fi
  if [[ $(cat $from/commit 2>/dev/null) != "$change" ]]; then
    rm -rf $from
    mkdir -p $from
    git archive "$change" | tar -x -C $from
    echo "$change" >$from/commit
  fi
  # Hardly optimised, so that it compiles sooner.
  local flags="-Og -DXXH_NO_INLINE_HINTS=1 -DNDEBUG ${CXXFLAGS-}"
  # That source relies on a definition which RocksDB 8 moved to another header.
  if [[ -f /usr/include/rocksdb/advanced_cache.h ]]; then flags+=' -include rocksdb/advanced_cache.h'; fi
  if ! cmake -S $from -B $from/build/release -G Ninja -DCMAKE_CXX_FLAGS="$flags" -DSYNOD_HUGE_PAGES=ON \
    -DSYNOD_BUILD_TESTS=OFF -DSYNOD_BUILD_BENCHMARKS=OFF >/dev/null ||
    ! cmake --build $from/build/release --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-2}" --target synod-server; then
    echo "SKIPPED: an older server: it does not build with this toolchain"
    return 1
  fi
}

test_cluster() {
  need server rocksdb python faketime iproute2 redis redis-server redis-py curl git openssl-tool
  build release synod-server synod-server-quorums synod-log synod-judge
  if go_program tests/cluster/go-redis build/go-redis; then
    export SYNOD_GO_REDIS=$PWD/build/go-redis
  fi
  local server=build/release/examples/synod-server
  if [[ " $* " == *" --mutants "* ]]; then
    build release synod-server-mutants
    server=build/release/tests/synod-server-mutants
  fi
  local older=()
  if older_server; then older=(--older build/older/build/release/examples/synod-server); fi
  python3 -B tests/cluster/run.py --server $server ${older[@]+"${older[@]}"} --judge build/release/tests/synod-judge \
    --quorums build/release/tests/synod-server-quorums "$@"
}

cmd_sim() {
  need library
  local program=synod-sim
  if [[ ${1-} == --nodes ]]; then
    shift
    program=synod-node-sim
  elif [[ ${1-} == --shards ]]; then
    shift
    program=synod-shard-sim
  fi
  build release $program
  "build/release/tests/$program" "$@"
}

cmd_mutants() {
  need library
  build release synod-mutants
  build/release/tests/synod-mutants "$@"
}

cmd_fuzz() {
  need library clang lua openssl nghttp2 protobuf
  build fuzz
  local seconds=${1:-60} name targets=()
  for name in tests/fuzz/*.cpp; do
    if [[ -f $name ]]; then targets+=("build/fuzz/tests/fuzz/synod-fuzz-$(basename "$name" .cpp)"); fi
  done
  [[ ${#targets[@]} -gt 0 ]] || { echo "dev: no fuzz targets in tests/fuzz"; return 0; }
  local each=$((seconds / ${#targets[@]}))
  if [[ $each -lt 1 ]]; then each=1; fi
  for target in "${targets[@]}"; do
    name=${target##*/synod-fuzz-}
    echo "== fuzz $name, $each s"
    mkdir -p "build/fuzz/corpus/$name"
    local inputs=("build/fuzz/corpus/$name")
    if [[ -d tests/fuzz/corpus/$name ]]; then inputs+=("tests/fuzz/corpus/$name"); fi
    # Its usual exit code after a crash, 77, says "skipped" elsewhere.
    "$target" -max_total_time=$each -timeout=10 -rss_limit_mb=2048 -max_len=4096 -print_funcs=0 -print_final_stats=1 \
      -error_exitcode=1 \
      -artifact_prefix="build/fuzz/$name-" "${inputs[@]}" 2>&1 </dev/null |
      grep --line-buffered -vE '^#[0-9]+\s+(NEW|REDUCE|RELOAD)'
  done
}

cmd_search() {
  if [[ $# -gt 0 ]]; then echo "search: takes no options; sim, mutants and fuzz do" >&2; exit 2; fi
  ./dev sim --seeds 5000
  ./dev sim --nodes --seeds 50000
  ./dev sim --nodes --mutants
  ./dev sim --shards --seeds 20000
  ./dev sim --shards --mutants
  ./dev sim --shards --zone-loss
  ./dev mutants
  need tests
  build dev synod-test-coordination
  build/dev/tests/synod-test-coordination "[search]"
  ./dev fuzz 600
}

cmd_compatibility() {
  if [[ $# -eq 0 ]]; then set -- sources data; fi
  local check
  for check in "$@"; do
    case $check in
      sources)
        need tests backends python git
        python3 -B tests/compatibility/released_sources.py
        ;;
      data)
        need server rocksdb python
        build release synod-server synod-log
        python3 -B tests/compatibility/stored_data.py --bin build/release/examples
        ;;
      upgrade)
        need server rocksdb python git
        build release synod-server
        python3 -B tests/compatibility/rolling_upgrade.py build/releases build/release/examples
        ;;
      *) echo "compatibility: unknown check '$check'; choose sources, data or upgrade" >&2; exit 2 ;;
    esac
  done
}

cmd_portability() {
  local parts=(library openssl range-v3 catch2 python venv) row
  for row in "${@:-all}"; do
    case $row in
      newest-smoke | fallback | -h | --help) ;;
      *) parts+=(cross git) ;;
    esac
  done
  need "${parts[@]}"
  python3 -B tests/portability/run.py "$@"
}
