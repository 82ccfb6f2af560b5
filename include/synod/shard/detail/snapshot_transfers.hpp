// SPDX-License-Identifier: BSL-1.0
// Limits the number of snapshots that a node sends at the same time.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/group_messages.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// Waiting transfers take turns. One that has to repeat a chunk gives up its slot, so a stuck
/// receiver does not block the others.
class snapshot_transfers {
 public:
  explicit snapshot_transfers(std::size_t limit) noexcept : limit_(limit) {}

  std::size_t active() const noexcept { return active_.size(); }
  std::size_t waiting() const noexcept { return waiting_.size(); }

  /// Whether the chunk may be sent now. If not, `start_next` returns it later, without its bytes.
  bool admit(group_message const& chunk) {
    key const id{chunk.group, chunk.to};
    if (auto const slot = active_.find(id); slot != active_.end()) {
      if (std::exchange(slot->second, chunk.body.number) != chunk.body.number) return true;
      active_.erase(slot);
    }
    (waiting_[id] = chunk).attached = {};
    return false;
  }
  std::optional<group_message> start_next() {
    if (waiting_.empty() || active_.size() >= limit_) return std::nullopt;
    auto const after = waiting_.upper_bound(last_started_);
    auto const chosen = waiting_.extract(after == waiting_.end() ? waiting_.begin() : after);
    last_started_ = chosen.key();
    active_[last_started_] = chosen.mapped().body.number;
    return chosen.mapped();
  }
  /// Ends the group's transfers, except to replicas for which `is_needed` holds.
  void retain(group_id group, auto const& is_needed) {
    auto const prune = [&](auto& table) {
      for (auto it = table.lower_bound({group, {}});
           it != table.end() && it->first.first == group;) {
        it = is_needed(it->first.second) ? std::next(it) : table.erase(it);
      }
    };
    prune(active_);
    prune(waiting_);
  }

 private:
  using key = std::pair<group_id, node_id>;

  std::size_t limit_;
  std::map<key, std::uint64_t> active_;  // the offset of the last chunk
  std::map<key, group_message> waiting_;
  key last_started_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
