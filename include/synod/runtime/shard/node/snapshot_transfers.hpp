// SPDX-License-Identifier: BSL-1.0
// Limits the number of snapshots that a node sends at the same time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/node/group_messages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A transfer that has to repeat a chunk gives up its slot, and receiving nodes share the slots
/// evenly, so a stuck receiver does not block the others.
class snapshot_transfers {
 public:
  explicit snapshot_transfers(std::size_t limit) noexcept : limit_(limit) {}

  std::size_t active() const noexcept { return active_.size(); }
  std::size_t waiting() const noexcept {
    std::size_t count = 0;
    for (auto const& each : waiting_) count += each.second.chunks.size();
    return count;
  }

  /// Whether the chunk may be sent now. If not, `start_next` returns it later, without its bytes.
  bool admit(group_message const& chunk) {
    key const id{chunk.group, chunk.to};
    if (auto const slot = active_.find(id); slot != active_.end()) {
      if (std::exchange(slot->second, chunk.body.number) != chunk.body.number) return true;
      active_.erase(slot);
    }
    (waiting_[node_of(chunk.to)].chunks[id] = chunk).attached = {};
    return false;
  }
  std::optional<group_message> start_next() {
    if (waiting_.empty() || active_.size() >= limit_) return std::nullopt;
    auto const receiver = std::min_element(
        waiting_.begin(), waiting_.end(),
        [&](auto const& a, auto const& b) { return rank(a.first) < rank(b.first); });
    auto& [chunks, last_started] = receiver->second;
    auto const after = chunks.upper_bound(last_started);
    auto const chosen = chunks.extract(after == chunks.end() ? chunks.begin() : after);
    last_started = chosen.key();
    last_receiver_ = receiver->first;
    if (chunks.empty()) waiting_.erase(receiver);
    active_[chosen.key()] = chosen.mapped().body.number;
    return chosen.mapped();
  }
  /// Ends the group's transfers, except to replicas for which `is_needed` holds.
  void retain(group_id group, auto const& is_needed) {
    if (active_.empty() && waiting_.empty()) return;
    auto const prune = [&](auto& table) {
      for (auto it = table.lower_bound({group, {}});
           it != table.end() && it->first.first == group;) {
        it = is_needed(it->first.second) ? std::next(it) : table.erase(it);
      }
    };
    prune(active_);
    for (auto& each : waiting_) prune(each.second.chunks);
    std::erase_if(waiting_, [](auto const& each) { return each.second.chunks.empty(); });
  }

 private:
  using key = std::pair<group_id, node_id>;
  struct receiver_queue {
    std::map<key, group_message> chunks;
    key last_started;
  };

  /// The node with the fewest transfers goes first. Ties take turns.
  std::pair<std::ptrdiff_t, bool> rank(node_id node) const {
    auto const goes_there = [&](auto const& slot) { return node_of(slot.first.second) == node; };
    return {std::count_if(active_.begin(), active_.end(), goes_there), node <= last_receiver_};
  }

  std::size_t limit_;
  std::map<key, std::uint64_t> active_;  // the offset of the last chunk
  std::map<node_id, receiver_queue> waiting_;
  node_id last_receiver_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
