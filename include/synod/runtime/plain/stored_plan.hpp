// SPDX-License-Identifier: BSL-1.0
// A survivor's part of a plan for a plain service. `apply` only stores it, so that it can be
// cancelled; the next start executes it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/service/detail/service_error.hpp"
#include "synod/service/go_on_alone.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The `pending_plan_note`: these members in decimal, separated by spaces.
struct stored_plan {
  std::uint64_t id = 0;
  node_id keeper;  ///< the node whose log continues
  std::uint64_t era_floor = 0;
  std::uint64_t fingerprint = 0;  ///< of this node's report

  std::string text() const {
    return std::to_string(id) + " " + std::to_string(keeper.value) + " " +
           std::to_string(era_floor) + " " + std::to_string(fingerprint);
  }
};

inline std::optional<stored_plan> parse_stored_plan(std::string_view text) {
  stored_plan plan;
  if (take_decimal(text, plan.id) && take_decimal(text, plan.keeper.value) &&
      take_decimal(text, plan.era_floor) && take_decimal(text, plan.fingerprint))
    return plan;
  return std::nullopt;
}

/// Call it before a node starts on a log with a pending plan. Returns why it must not start. After
/// a crash, it starts over.
inline std::optional<std::string> execute_stored_plan(any_log& log,
                                                      adapters::peer_location const& self,
                                                      std::uint64_t entropy) {
  auto const plan = parse_stored_plan(log.note(synod::detail::pending_plan_note).value_or(""));
  if (!plan) return "the stored recovery plan is unreadable; apply it again";
  if (plan->keeper != self.node) {
    return "a recovery plan continues the cluster on node " + std::to_string(plan->keeper.value) +
           ", and this log would keep the old one alive. Start that node, and let this host join "
           "it with an empty directory, a new ID and `joins`. If that node has not started since, "
           "`synodctl recover cancel` withdraws the plan";
  }
  auto const held = log.wide().recover();
  if (!held || held->configurations.empty()) return "the recovery has failed: " + log.last_error();
  ballot const term = next(raft::term_and_vote::of(held->hard).term);
  error failed = synod::detail::force_alone(
      log, *held, {term, raft::term_and_vote{term, std::nullopt}.to_hard_state()}, self.node,
      to_text(self.at), entropy | 1,
      {std::max(plan->era_floor, synod::detail::noted_era(log) + 1)});
  if (failed.code == errc::ok) {
    log.put_note(synod::detail::executed_plan_note, std::to_string(plan->id));
    failed = write_note(log, synod::detail::pending_plan_note, "");
  }
  while (log.poll({})) continue;  // the replica must not see these completions
  if (failed.code == errc::ok) return std::nullopt;
  return std::string{"the recovery has failed: "} + failed.what + " " + log.last_error();
}

}  // namespace synod::inline SYNOD_ABI::runtime
