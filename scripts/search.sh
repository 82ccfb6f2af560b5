# shellcheck shell=bash
# The commands of ./dev that search: with simulators, mutants and fuzzers.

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
  build "${programs_preset:?}" $program
  "build/$programs_preset/tests/$program" "$@"
}

cmd_soak() {
  need server python openssl-tool
  local folder=build/${programs_preset:?}
  build "$programs_preset" synod-soak-node synodctl synod-judge
  with_sanitizer_reports python3 -B tests/runtime/soak/run.py --node "$folder/tests/runtime/soak/synod-soak-node" \
    --synodctl "$folder/examples/synodctl" --judge "$folder/tests/synod-judge" "$@"
}

cmd_mutants() {
  need library
  build release synod-mutants
  build/release/tests/synod-mutants "$@"
}

cmd_fuzz() {
  need library clang lua openssl nghttp2 protobuf json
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
  ./dev sim --nodes --seeds 100000
  ./dev sim --nodes --mutants
  ./dev sim --shards --seeds 20000
  ./dev sim --shards --mutants
  ./dev sim --shards --recoveries --seeds 20000
  ./dev sim --shards --recoveries --mutants
  ./dev sim --shards --zone-loss
  ./dev mutants
  ./dev test --all --build-config long --label-regex long
  ./dev fuzz 600
}
