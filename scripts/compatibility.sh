# shellcheck shell=bash
# The commands of ./dev that check other releases and other platforms.

rolling_upgrade() {
  need server rocksdb python git pkg-config
  build "${programs_preset:?}" synod-server synod-upgrade-roles synod-payment-roles
  local compiler=${CXX:-c++}
  if [[ $programs_preset == *san ]]; then compiler=$(scripts/find-clang); fi # which builds the release sooner
  CXX=$compiler with_sanitizer_reports python3 -B tests/packaging/compatibility/rolling_upgrade.py build/releases \
    "build/$programs_preset/examples"
}

cmd_compatibility() {
  if [[ $# -eq 0 ]]; then set -- sources data; fi
  local check
  for check in "$@"; do
    case $check in
      sources)
        need tests backends synod-etcd python git
        python3 -B tests/packaging/compatibility/released_sources.py
        ;;
      data)
        need server rocksdb python
        build "$programs_preset" synod-server synod-log
        with_sanitizer_reports python3 -B tests/packaging/compatibility/stored_data.py --bin "build/$programs_preset/examples"
        ;;
      upgrade) rolling_upgrade ;;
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
  python3 -B tests/packaging/portability/run.py "$@"
}
