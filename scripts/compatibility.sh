# shellcheck shell=bash
# The commands of ./dev that check other releases and other platforms.

older_server() { # builds release 0.1.1; false, and says why, where it cannot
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

rolling_upgrade() { # [--from COMMIT]
  need server rocksdb python git pkg-config
  build "${programs_preset:?}" synod-server synod-upgrade-roles synod-payment-roles
  local compiler=${CXX:-c++}
  if [[ $programs_preset == ?san ]]; then compiler=$(scripts/find-clang); fi # which builds the release sooner
  CXX=$compiler with_sanitizer_reports python3 -B tests/compatibility/rolling_upgrade.py "$@" build/releases \
    "build/$programs_preset/examples"
}

cmd_compatibility() {
  if [[ $# -eq 0 ]]; then set -- sources data; fi
  local check
  for check in "$@"; do
    case $check in
      sources)
        need tests backends synod-etcd python git
        python3 -B tests/compatibility/released_sources.py
        ;;
      data)
        need server rocksdb python
        build "$programs_preset" synod-server synod-log
        with_sanitizer_reports python3 -B tests/compatibility/stored_data.py --bin "build/$programs_preset/examples"
        ;;
      upgrade) rolling_upgrade ;;
      older-upgrade) rolling_upgrade --from cf587d5 ;;
      *) echo "compatibility: unknown check '$check'; choose sources, data, upgrade or older-upgrade" >&2; exit 2 ;;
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
