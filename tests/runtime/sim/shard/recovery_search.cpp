// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/sim/shard/recovery_search.hpp"

#include "tests/runtime/sim/shard/recovery_run.hpp"

namespace synod::test::shard_sim {

detail::node_sim::run_result run_recoveries(std::uint64_t seed,
                                            detail::node_sim::trace_sink const& trace) {
  return recovery_run{seed, trace}.run();
}

seeds::coverage_goals recovery_goals() {
  return {detail::node_sim::feature_names<shard_features>(),
          {"fault: a plan", "fault: a lost disk", "fault: a wiped survivor",
           "fault: a reverted survivor", "fault: a fenced survivor",
           "fault: a survivor with a stale map", "fault: an interrupted execution",
           "fault: recovery during a move", "fault: recovery during a recovery",
           "fault: recovery during the bootstrap", "change: join", "change: remove",
           "change: replace", "change: weight", "change: zone"},
          {"change: cancel a drain", "fault: a cancelled plan", "seen: an untouched shard",
           "seen: a copy that keeps its log", "seen: a forced shard", "seen: a lost shard",
           "seen: a shard that the map had missed", "seen: a commit that a log proves",
           "seen: a torn transaction is listed", "seen: a transaction resolved by the operator",
           "seen: a backup beside a transaction in doubt", "seen: a shard recreated empty",
           "seen: a shard from a backup", "seen: a write that a forced recovery lost"}};
}

}  // namespace synod::test::shard_sim
