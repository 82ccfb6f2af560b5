// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

#include "tests/runtime/sim/search_coverage.hpp"

namespace synod::test::shard_sim {

inline constexpr char const* recovery_mutants[] = {
    "recovery_takes_any_map",          "recovery_takes_any_replica",
    "recovery_trusts_reverted_disks",  "recovery_ignores_missed_moves",
    "recovery_aborts_committed_parts", "new_era_grants_locks"};

detail::node_sim::run_result run_recoveries(std::uint64_t seed,
                                            detail::node_sim::trace_sink const& trace);
seeds::coverage_goals recovery_goals();

}  // namespace synod::test::shard_sim
