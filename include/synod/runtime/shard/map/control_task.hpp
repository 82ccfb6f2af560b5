// SPDX-License-Identifier: BSL-1.0
// What the background tasks of the control plane have in common.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/map/metadata_calls.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct control_environment {
  node_id self;
  local_groups& groups;
  shard_calls& calls;
  /// A committed map, possibly stale. Null on a node that has not been added yet.
  std::function<shard_map const*()> map;
  /// Stores a committed map and passes it on to the other nodes.
  std::function<void(shard_map const&)> offer_map;
  std::function<bool(node_id)> is_up;
  std::function<void(std::string const&)> report;
  /// Whether a forced recovery has given the node up.
  std::function<bool(node_id)> is_lost = [](node_id) { return false; };
  /// This node's disk, while the metadata group has yet to assign the node's ID to it.
  std::function<std::optional<std::uint64_t>()> unclaimed_disk = [] { return std::nullopt; };
  std::function<void(bool is_granted)> on_claim = {};
  /// Of the map in the last plan of a forced recovery.
  std::function<std::uint64_t()> recovered_version = [] { return std::uint64_t{0}; };
  /// How many peers this node, or one that `is_up`, is connected to.
  std::function<std::size_t(node_id)> reach = [](node_id) { return std::size_t{0}; };

  /// Takes a node ID or a replica ID.
  bool reaches(node_id id) const { return node_of(id) == self || is_up(node_of(id)); }
};

/// Runs in the node's thread, and has a timer only while it has work. It may be destroyed while
/// timers and requests are outstanding.
class control_task {
 public:
  explicit control_task(control_environment const& node) : node_(node) {}
  control_task(control_task const&) = delete;
  control_task& operator=(control_task const&) = delete;

 protected:
  ~control_task() = default;

  static constexpr duration soon = milliseconds(1);

  virtual void run(shard_map const&) = 0;

  instant now() const { return node_.calls.clock().now(); }
  void run_within(duration delay) {
    detail::scheduler& clock = node_.calls.clock();
    instant const due = clock.now() + delay;
    if (timer_ && timer_->first <= due) return;
    if (timer_) clock.cancel_timer(*timer_);
    timer_ = clock.start_timer(due, [this, alive = std::weak_ptr{alive_}](bool is_due) {
      if (!is_due || alive.expired()) return;
      timer_.reset();
      if (shard_map const* const map = node_.map()) run(*map);
    });
  }
  void call_metadata(delivery how, byte_view request, std::function<void(call_status)> then) {
    node_.calls.send(metadata_group, how, request, {},
                     [alive = std::weak_ptr{alive_}, handler = std::move(then)](
                         call_status status, byte_view response) {
                       if (alive.expired() || status == call_status::not_running) return;
                       handler(metadata::outcome(status, response));
                     });
  }

  control_environment const& node_;

 private:
  std::optional<detail::scheduler::timer> timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
