// SPDX-License-Identifier: BSL-1.0
// Deprecated names that are common words. No other header includes this one: under `using namespace
// synod` they would conflict with a program's own names.
#pragma once

#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/random.hpp"
#include "synod/base/window.hpp"
#include "synod/consensus/durable_log.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/consensus/progress.hpp"
#include "synod/consensus/protocol.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/quorum/plurality.hpp"
#include "synod/sim/faults.hpp"
#include "synod/sim/links.hpp"

namespace synod::inline SYNOD_ABI {

// A nested namespace keeps -Wshadow quiet about local variables in headers included later.
inline namespace legacy_names {

using fault [[deprecated("use sim_fault")]] = sim_fault;
using kind [[deprecated("use entry_kind")]] = entry_kind;
using links [[deprecated("use sim_links")]] = sim_links;
using member [[deprecated("use group_member")]] = group_member;
using pace [[deprecated("use replication_state")]] = replication_state;
using position [[deprecated("use log_position")]] = log_position;
using race [[deprecated("use plurality_state")]] = plurality_state;
using run [[deprecated("use entry_run")]] = entry_run;
using standing [[deprecated("use plurality_result")]] = plurality_result;
using tick [[deprecated("use timer_expired")]] = timer_expired;
using ties [[deprecated("use tie_rule")]] = tie_rule;
using why [[deprecated("use refusal")]] = refusal;

[[deprecated("use mix64")]] constexpr std::uint64_t mix(std::uint64_t bits) noexcept {
  return mix64(bits);
}

// Unqualified calls prefer the non-template friends of `strong`.
template <class Tag>
[[deprecated("call next without synod::")]] constexpr strong<Tag> next(strong<Tag> n) noexcept {
  return {n.value + 1};
}
template <class Tag>
[[deprecated("call previous without synod::")]] constexpr strong<Tag> previous(
    strong<Tag> n) noexcept {
  return {n.value - 1};
}

}  // namespace legacy_names

}  // namespace synod::inline SYNOD_ABI
