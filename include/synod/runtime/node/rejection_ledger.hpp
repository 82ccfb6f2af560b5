// SPDX-License-Identifier: BSL-1.0
// A running node's requests to reject commands, and its final rejections, for all of its groups.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"
#include "synod/runtime/node/divergence_guard.hpp"
#include "synod/service/detail/rejected_commands.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A change is durable when it returns true. After false the node's log has failed, and nothing has
/// changed here.
class rejection_ledger {
 public:
  using command_id = synod::detail::command_id;
  using request = synod::detail::rejection_request;
  using stage = synod::detail::rejection_stage;

  /// After all log indexes.
  static constexpr log_index no_hold{max_index + 1};

  /// The stores of the `rejected_note` and the `rejecting_note`.
  rejection_ledger(verdict_store rejected, verdict_store requests)
      : rejected_store_(std::move(rejected)),
        request_store_(std::move(requests)),
        rejected_(synod::detail::rejected_in(rejected_store_.read())),
        requests_(synod::detail::requests_in(request_store_.read())) {
    std::erase_if(requests_, [this](request const& each) { return is_rejected(each.id); });
  }
  rejection_ledger(rejection_ledger const&) = delete;
  rejection_ledger& operator=(rejection_ledger const&) = delete;

  /// For `command_scope::rejected`. It grows only while the machine is held before that command, so
  /// a database's thread may read it.
  std::vector<command_id> const* for_machine() const noexcept {
    return rejected_.empty() && requests_.empty() ? nullptr : &rejected_;
  }
  bool is_rejected(command_id const& id) const noexcept {
    for (command_id const& each : rejected_) {
      if (each == id) return true;
    }
    return false;
  }
  request const* find(command_id const& id) const noexcept {
    for (request const& each : requests_) {
      if (each.id == id) return &each;
    }
    return nullptr;
  }
  request const* find(std::uint32_t shard, log_index at, stage wanted) const noexcept {
    for (request const& each : requests_) {
      if (each.id.shard == shard && each.id.index == at.value && each.stage == wanted) return &each;
    }
    return nullptr;
  }
  /// The first entry after `passed` that the replica must not simply execute.
  log_index first_hold(std::uint32_t shard, log_index passed) const noexcept {
    log_index first = no_hold;
    for (request const& each : requests_) {
      log_index const at{each.id.index};
      if (each.id.shard == shard && each.stage != stage::cancelled && passed < at && at < first)
        first = at;
    }
    return first;
  }

  bool set_stage(command_id id, stage next) {
    std::vector<request> all = requests_;
    if (find(id) == nullptr) all.push_back({id});
    for (request& each : all) {
      if (each.id == id) each.stage = next;
    }
    return store(std::move(all));
  }
  bool erase(command_id id) {
    std::vector<request> all = requests_;
    std::erase_if(all, [&](request const& each) { return each.id == id; });
    return store(std::move(all));
  }
  bool reject(command_id id) {
    std::vector<command_id> all = rejected_;
    all.push_back(id);
    if (rejected_store_.write(synod::detail::rejected_text(all))) return false;
    rejected_.push_back(id);
    return erase(id);
  }

 private:
  bool store(std::vector<request> all) {
    if (request_store_.write(synod::detail::requests_text(all))) return false;
    requests_ = std::move(all);
    return true;
  }

  verdict_store rejected_store_;
  verdict_store request_store_;
  std::vector<command_id> rejected_;
  std::vector<request> requests_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
