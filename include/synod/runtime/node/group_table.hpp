// SPDX-License-Identifier: BSL-1.0
// The groups of a node, and what their shared services need from the node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/runtime/node/divergence_guard.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/node/space_rules.hpp"

namespace synod::inline SYNOD_ABI::runtime {

using group_id = std::uint32_t;

struct host_settings {
  node_id self;
  duration heartbeat;
  duration election_timeout;
  std::uint32_t state_check_percent = 0;
  std::uint64_t quota_bytes = 0;
  std::uint64_t disk_reserve_bytes = 0;
  std::uint64_t max_log_bytes = space_rules::unlimited;  ///< of all groups
  std::uint64_t log_overhead = 1;  ///< bytes on disk for each byte of an entry
  std::uint64_t memory_bytes = 0;
  bool has_disk = true;  ///< otherwise snapshots are in memory too
};

class host_environment {
 public:
  /// True for the node itself.
  virtual bool is_up(node_id) const = 0;
  /// False for a connected node that belongs to no group.
  virtual bool is_member(node_id) const { return true; }
  /// For a host that does not run a turn after every event.
  virtual void request_turn() {}
  /// Begins a message about the group; empty if the node has no other.
  virtual std::string prefix_of(group_id) const { return {}; }
  virtual void report(report_level, std::string_view line) = 0;
  virtual verdict_store verdicts_of(group_id) = 0;
  /// A majority of the group has another state. The node must stop.
  virtual void on_diverged(group_id, divergence_guard const&) = 0;
  /// Free space on the volume; empty if it is unknown. Makes one system call.
  virtual std::optional<std::uint64_t> available_bytes() = 0;
  /// For all peers, also those that connect later. Until the first call they assume the default.
  virtual void publish(space_report const&) = 0;

 protected:
  ~host_environment() = default;
};

/// Does not own the groups. A turn costs time only for those that were touched.
template <class Group>
class group_table {
 public:
  explicit group_table(host_environment& environment) noexcept : environment_(environment) {}

  /// The highest ID comes first, so that a sharded node's metadata group needs no special case.
  static std::size_t index_of(group_id id) noexcept { return group_id{id + 1}; }

  std::size_t size() const noexcept { return size_; }
  Group* find(group_id id) const noexcept {
    return index_of(id) < slots_.size() ? slots_[index_of(id)] : nullptr;
  }
  Group& at(group_id id) const noexcept {
    Group* const group = find(id);
    SYNOD_EXPECTS(group != nullptr, "group_table: this node has no replica of the group");
    return *group;
  }
  void for_each(auto const& each) const {
    for (Group* const group : slots_) {
      if (group != nullptr) each(*group);
    }
  }
  void add(Group& group) {
    if (index_of(group.id()) >= slots_.size()) slots_.resize(index_of(group.id()) + 1);
    slots_[index_of(group.id())] = &group;
    ++size_;
  }
  void remove(group_id id) noexcept {
    slots_[index_of(id)] = nullptr;
    --size_;
  }

  /// The group is about to be used, and is settled at the end of this turn or of the next.
  Group& touch(Group& group) {
    group.review_at = {};
    return touch_for_entries(group, 0);
  }
  /// Only to replicate so many bytes of entries, so its accounts may wait; see `group_host`.
  Group& touch_for_entries(Group& group, std::size_t bytes) {
    group.unreviewed_bytes += bytes;
    if (!std::exchange(group.is_touched, true)) touched_.push_back(group.id());
    environment_.request_turn();
    return group;
  }
  bool has_touched() const noexcept { return !touched_.empty(); }
  /// `settle` may touch and remove groups.
  void take_touched(auto const& settle) {
    for (std::size_t next = 0; next < touched_.size(); ++next) {
      Group* const group = find(touched_[next]);
      if (group != nullptr && std::exchange(group->is_touched, false)) settle(*group);
    }
    touched_.clear();
  }

 private:
  host_environment& environment_;
  std::vector<Group*> slots_;
  std::vector<group_id> touched_;
  std::size_t size_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
