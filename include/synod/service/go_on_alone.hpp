// SPDX-License-Identifier: BSL-1.0
// Forced recovery: a group has lost the disks of a majority, and one node goes on alone.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/raft/core.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/divergence_note.hpp"
#include "synod/service/detail/era_options.hpp"
#include "synod/service/detail/forced_entries.hpp"
#include "synod/service/detail/raft_on_any_log.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI {

/// Whether the protocol of this name keeps a `raft::term_and_vote` as its hard state.
inline bool keeps_term_and_vote(std::string_view protocol) noexcept {
  return protocol == "raft" || protocol == "paxos" || protocol == "zab";
}

namespace detail {

/// `go_on_alone` without its checks of the node. `held` is from the last `recover` of the log.
inline error force_alone(any_log& log, basic_recovered_log<largest_group_size> const& held,
                         entered_ballot const& fresh, node_id self, std::string_view address,
                         std::uint64_t entropy, era_options const& next_era) {
  auto const last = held.configurations.back();
  forced_entries entries{log, held, fresh};
  auto const floor = choose_era_floor(next_era, std::max(noted_era(log), entries.end().value));
  if (!floor) return floor.error();
  // First, so that an interrupted recovery cannot leave a single node without them.
  log.put_note(former_nodes_note, known_nodes(log));
  log.put_note(awaits_peers_note, never_served);
  entries.begin_era(*floor);
  note_era(log, *floor);

  wide_membership alone;
  alone.add_voter(self);
  entries.set_members(alone);

  std::string const list = std::to_string(self.value) + "=" + std::string(address);
  entries.add_command(machine::session_nodes{std::as_bytes(std::span{list})});
  log.put_note(nodes_note, list);

  for (group_member const& one : last.who.members) {
    if (one.node != self) log.put_note(incarnation_note(one.node), "0");  // no disk has that one
  }
  log.put_note(founders_note, recovered_founders(self, *floor, entropy));
  if (log.note(old_copy_note)) log.put_note(old_copy_note, "");
  if (log.note(conflict_note)) log.put_note(conflict_note, "");
  if (log.note(divergence_note)) log.put_note(divergence_note, "");
  log.put_note(members_note, std::to_string(fresh.ballot.value) + " 0");  // an empty table
  std::string const history = log.note(history_note).value_or("");
  std::uint64_t former_id = 0;
  (void)std::from_chars(history.data(), history.data() + history.size(), former_id);
  log.put_note(history_note, std::to_string(successor_id(former_id, entropy)));
  return log.sync();
}

}  // namespace detail

/// Writes into the log of a node that does not run that the group is this node alone from now on,
/// at `address` (HOST:PORT). All that is in the log counts as committed; what only the others had
/// is lost, also where it was acknowledged. With several survivors, use a plan instead, which
/// chooses the log (synod/adapters/asio/recover.hpp).
///
/// It is another cluster from then on. At its first start, the node stops if a former member runs,
/// and it serves only once the other nodes in its `peers` have come to join it.
/// `entropy`: 64 random bits, so that each recovery of one backup is a cluster of its own.
/// `Core` is the protocol of the log; the default also serves Paxos and Zab, which keep the same.
/// It begins an `era`, so that no number of the lost history is issued again.
///
/// Errors: `bad_option`, `entropy` is 0, the log is of another protocol or has a pending plan, or
/// the era's floor is out of range; `empty`, the log was never founded; `removed`, this node is not
/// in its group; and those of the log.
template <recoverable_by_force Core = raft::core<raft_on_any_log>>
error go_on_alone(any_log& log, node_id self, std::string_view address, std::uint64_t entropy,
                  era_options const& next_era) {
  if (entropy == 0)
    return {errc::bad_option, "recovery: `entropy` must be 64 random bits, not 0", 0};
  std::string const own = name_of_protocol<Core>();
  std::string const noted = log.note(protocol_note).value_or(own);
  if (noted != own && !(keeps_term_and_vote(noted) && keeps_term_and_vote(own))) {
    return {
        errc::bad_option,
        "recovery: the log uses a different consensus protocol; call `go_on_alone` with its core",
        0};
  }
  if (detail::has_note(log, detail::pending_plan_note)) {
    return {errc::bad_option,
            "recovery: a plan has already chosen the log that continues, and a second recovery "
            "would split the cluster. Follow that plan, or run `synodctl recover cancel`",
            0};
  }
  auto const held = log.wide().recover();
  if (!held) return held.error();
  if (held->configurations.empty()) return {errc::empty, "recovery: the log is empty", 0};
  if (auto const& last = held->configurations.back(); last.who.find(self) == nullptr)
    return {errc::removed, "recovery: this node is not in its group", last.at.index.value};
  return detail::force_alone(log, *held, Core::next_ballot(held->hard), self, address, entropy,
                             next_era);
}

/// Takes the era's floor from the system clock.
template <recoverable_by_force Core = raft::core<raft_on_any_log>>
error go_on_alone(any_log& log, node_id self, std::string_view address, std::uint64_t entropy) {
  return go_on_alone<Core>(log, self, address, entropy, {});
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
