# shellcheck shell=bash
# ./dev etcd (tests/programs/etcd/README.md), and the benchmarks that run etcd 3.7.

pinned_etcd() { # [package]: prints the path of etcd 3.7 or one of its tools, built once into Go's per-user cache
  present go || { echo "dev: building etcd needs Go 1.27" >&2; exit 1; }
  pinned_go -C benchmarks/etcd tool -n "go.etcd.io/etcd/${1:-server/v3}"
}

link_pinned_etcd() { # name package
  local path
  path=$(pinned_etcd "$2")
  ln -sf "$path" "build/etcd/$1"
}

find_synod_etcd() { # makes SYNOD_ETCD an absolute path, and builds the program unless it is given
  if [[ -z ${SYNOD_ETCD-} ]]; then
    cmd_build synod-etcd
    SYNOD_ETCD=$PWD/build/release/examples/synod-etcd
  elif [[ $SYNOD_ETCD != /* ]]; then
    SYNOD_ETCD=${caller_directory:?}/$SYNOD_ETCD
  fi
  [[ -f $SYNOD_ETCD && -x $SYNOD_ETCD ]] || { echo "dev: SYNOD_ETCD: '$SYNOD_ETCD' is not a program" >&2; exit 2; }
}

prepare_etcd_differential() {
  link_pinned_etcd etcd server/v3
  go_program tests/programs/etcd/differential build/etcd/differential
}

prepare_etcd_clients() {
  link_pinned_etcd etcdctl etcdctl/v3
  go_program tests/programs/etcd/clients build/etcd/clients
}

prepare_etcd_kubernetes() {
  need iproute2 openssl-tool
  present jq || apt_install jq
  need_kubernetes
}

prepare_etcd_patroni() {
  local folder
  present patroni || apt_install patroni python3-etcd
  if present pg_controldata; then return; fi
  if ! present '/usr/lib/postgresql/*/bin/pg_controldata'; then
    apt_install postgresql
    # The package starts a database, which the test does not use.
    if [[ $(id -u) -eq 0 ]]; then service postgresql stop; else sudo service postgresql stop; fi
  fi
  for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
}

only_loopback() { # command...: runs it in a new network namespace
  unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
}

cmd_etcd() {
  local checks=(differential clients kubernetes patroni) check run failed=0 PATH=$PWD/build/etcd:$PATH
  if [[ $# -gt 0 ]]; then
    declare -F "prepare_etcd_$1" >/dev/null || { echo "etcd: choose one of: ${checks[*]}" >&2; exit 2; }
    checks=("$1")
    shift
  fi
  need python
  find_synod_etcd
  mkdir -p build/etcd
  for check in "${checks[@]}"; do
    "prepare_etcd_$check"
    run=(python3 -B "$PWD/tests/programs/etcd/run.py" --server "$SYNOD_ETCD" "$check" "$@")
    if [[ $check == kubernetes ]]; then run=(only_loopback "${run[@]}"); fi
    (cd "$caller_directory" && "${run[@]}") || failed=1
  done
  return $failed
}

bench_etcd() {
  local etcd benchmark
  need python
  etcd=$(pinned_etcd)
  benchmark=$(pinned_etcd v3/tools/benchmark)
  find_synod_etcd
  python3 -B benchmarks/etcd/targets.py --synod "$SYNOD_ETCD" --etcd "$etcd" --benchmark "$benchmark" \
    --json build/bench/etcd.json "$@"
}

bench_overload() { # benchmarks/overload/README.md
  local etcd status=0
  need python
  etcd=$(pinned_etcd)
  go_program tests/programs/etcd/overload build/bench/etcd-clients || return
  find_synod_etcd
  build release synod-bench-overload
  python3 -B benchmarks/overload/targets.py --synod build/release/benchmarks/synod-bench-overload \
    --synod-etcd "$SYNOD_ETCD" --etcd "$etcd" --etcd-clients build/bench/etcd-clients \
    --json build/bench/overload.json "$@" || status=$?
  if [[ $# -eq 0 ]]; then cmd_bench budgets; fi
  return $status
}
