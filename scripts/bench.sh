# shellcheck shell=bash
# ./dev bench and ./dev plots.

cmd_bench() {
  need library range-v3 benchmark
  mkdir -p build/bench
  local names=(ring placement evenness quorum analysis consensus check machine load_balancing)
  if [[ ${1:-all} != all ]]; then names=("$1"); fi
  shift || true
  if [[ ${names[0]} == peers ]]; then
    bench_peers "$@"
    return
  fi
  if [[ ${names[0]} == protocols ]]; then
    bench_protocols
    return
  fi
  if [[ ${names[0]} =~ ^(budgets|cluster|coordination|cost|etcd|overload|reads|sharding|width)$ ]]; then
    "bench_${names[0]}" "$@"
    return
  fi
  if [[ ${names[0]} =~ ^(commands|disk|service|service-tls)$ ]]; then # their logs are in the directory that is named
    if [[ ${names[0]} == service-tls ]]; then need openssl; fi
    if [[ ${names[0]} == disk ]]; then need rocksdb; fi
    build release "synod-bench-${names[0]}"
    if [[ $# -eq 0 ]]; then set -- build/bench; fi
    "build/release/benchmarks/synod-bench-${names[0]}" "$@"
    return
  fi
  for name in "${names[@]}"; do
    build release "synod-bench-$name"
    # Medians of five, the benchmarks in random order: what drifts in between strikes all alike.
    "build/release/benchmarks/synod-bench-$name" \
      --benchmark_repetitions=5 --benchmark_enable_random_interleaving=true \
      --benchmark_display_aggregates_only=true \
      --benchmark_out="build/bench/$name.json" --benchmark_out_format=json "$@"
    echo "dev: wrote build/bench/$name.json"
  done
}

bench_budgets() { # benchmarks/overload/README.md
  need python
  cmd_build synod-server synod-etcd synod-coordinator synodctl
  python3 -B benchmarks/overload/budgets.py --json build/bench/budgets.json "$@"
}

bench_cost() { # [budgets | table]: instructions, counted by callgrind
  need python valgrind
  build release synod-cost-writes synod-cost-algorithms
  python3 -B benchmarks/cost/cost.py build/release/benchmarks/cost "$@"
}

bench_width() { # [options of width.py]: every operation of the placements, tallies and balancers at three sizes
  local source programs=()
  need python valgrind
  build release synod-width
  for source in benchmarks/width/*.cpp; do programs+=("build/release/benchmarks/width/synod-width-$(basename "$source" .cpp)"); done
  python3 -B benchmarks/width/width.py "${programs[@]}" "$@"
}

bench_reads() { # the figures of docs/cluster-benchmark.md
  local link status=0
  need python
  build release synod-bench-reads
  python3 -B benchmarks/overload/link.py 1e9 0.05 24411:24401 24412:24402 24413:24403 &
  link=$!
  build/release/benchmarks/synod-bench-reads || status=$?
  kill "$link"
  return $status
}

bench_protocols() { # the tables of docs/benchmarks.md
  need python
  build release synod-protocol-curves
  build/release/benchmarks/synod-protocol-curves >build/bench/protocols.csv
  cmd_bench consensus --benchmark_filter='^entry/.*/w'
  benchmarks/protocol_tables.py build/bench/protocols.csv build/bench/consensus.json
}

bench_cluster() { # three servers, beside etcd where its package and Go are to be had
  need server rocksdb python redis
  (need etcd) || echo "SKIPPED: etcd: not to be had here"
  build release synod-server
  local etcd load=()
  if go_program benchmarks/cluster/load build/bench/cluster-load; then
    load=(--load build/bench/cluster-load)
    if etcd=$(pinned_etcd); then load+=(--etcd "$etcd"); else echo "SKIPPED: etcd 3.7 could not be built"; fi
  fi
  python3 -B benchmarks/cluster/run.py --server build/release/examples/synod-server ${load[@]+"${load[@]}"} \
    --json build/bench/cluster.json "$@"
}

bench_coordination() { # benchmarks/coordination/README.md
  local etcd PATH=$PATH:/usr/sbin # where Debian installs nats-server
  need python nats
  go_program benchmarks/coordination/rivals build/bench/coordination-rivals || return
  etcd=$(pinned_etcd)
  build release synod-bench-coordination
  python3 -B benchmarks/coordination/targets.py --synod build/release/benchmarks/synod-bench-coordination \
    --rivals build/bench/coordination-rivals --etcd "$etcd" --nats "$(type -P nats-server)" \
    --json build/bench/coordination.json "$@"
}

bench_sharding() { # benchmarks/sharding/README.md
  need python
  go_program benchmarks/sharding/dragonboat build/bench/dragonboat || return
  build release synod-bench-sharding
  python3 -B benchmarks/sharding/targets.py --synod build/release/benchmarks/synod-bench-sharding \
    --dragonboat build/bench/dragonboat --json build/bench/sharding.json "$@"
}

bench_peers() { # beside rivals, each where its toolchain and its packages are to be had
  need python
  (need libmemcached) || echo "SKIPPED: libmemcached: not to be had here"
  (need libraft pkg-config) || echo "SKIPPED: libraft: cannot be installed"
  build release synod-bench-peers
  with_go_proxy benchmarks/peers/build-peers build/peers
  mkdir -p build/peers/input
  local peers
  mapfile -t peers <build/peers/commands
  build/release/benchmarks/synod-bench-peers --benchmark_min_time=0.04 \
    --benchmark_repetitions=25 --benchmark_enable_random_interleaving=true \
    --benchmark_display_aggregates_only=true \
    --benchmark_out=build/bench/peers.json --benchmark_out_format=json "$@" build/peers/input "${peers[@]}"
  benchmarks/peers/ratios.py build/bench/peers.json
  echo "dev: wrote build/bench/peers.json"
}

cmd_plots() {
  need library benchmark cli11 python
  build release synod-curves synod-policy-curves synod-protocol-curves synod-draw
  mkdir -p build/bench
  build/release/benchmarks/synod-curves >build/bench/curves.csv
  build/release/benchmarks/synod-policy-curves >>build/bench/curves.csv
  build/release/benchmarks/synod-protocol-curves >>build/bench/curves.csv
  cmd_bench ring --benchmark_min_time=0.1
  cmd_bench placement --benchmark_min_time=0.1
  benchmarks/plots.py build/release/benchmarks/synod-draw \
    build/bench/curves.csv build/bench/ring.json build/bench/placement.json docs/images
}
