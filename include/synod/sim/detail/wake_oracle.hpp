// SPDX-License-Identifier: BSL-1.0
// O-WAKE: an entry that unblocks a query wakes one of the keys that the query waits on.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/detail/wake_scopes.hpp"
#include "synod/sim/detail/typed_model.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Executes the log on its own copy of the machine, and keeps the latest blocked queries even after
/// their clients have given up.
template <class Machine>
class wake_oracle {
 public:
  void requested(sim_call const& call) {
    if (!call.is_question || std::ranges::count(blocked_, call.bytes, &waiter::query) != 0) return;
    hold_if_keyed(call.bytes);
    if (blocked_.size() > max_waiters) blocked_.erase(blocked_.begin());
  }
  /// Called once for each committed command, in log order. Returns the violation, if any.
  std::string applied(log_index index, std::span<std::byte const> entry) {
    wake_relay relay{*this};
    machine_.apply(index, entry, buffer_);
    for (waiter& one : std::exchange(blocked_, {})) {
      if (one.is_woken) {
        hold_if_keyed(one.query);
      } else if (machine_.query(one.query, buffer_) == no_answer_yet) {
        blocked_.push_back(std::move(one));
      } else {
        return "missing wake(): " + describe(entry) + " (entry " + std::to_string(index.value) +
               ") unblocks " + text_of_call<Machine>(one.query) +
               ", but does not call context::wake with a key that this query waits on";
      }
    }
    return {};
  }

  // For `wake_relay`.
  bool empty() const noexcept { return blocked_.empty(); }
  void wake(std::string const& key) {
    for (waiter& one : blocked_) {
      for (wake_range const& range : one.ranges)
        one.is_woken |= range.first <= key && key < range.end;
    }
  }

 private:
  struct waiter {
    std::vector<std::byte> query;
    std::vector<wake_range> ranges;
    bool is_woken = false;
  };
  static constexpr std::size_t max_waiters = 32;

  void hold_if_keyed(std::vector<std::byte> const& query) {
    wait_recorder waits;
    if (machine_.query(query, buffer_) != no_answer_yet || !waits.is_keyed) return;
    blocked_.push_back({query, std::move(waits.ranges)});
  }
  static std::string describe(std::span<std::byte const> entry) {
    switch (static_cast<machine::session_verb>(entry.front())) {
      case machine::session_verb::request: return command_in<machine::session_request>(entry);
      case machine::session_verb::direct: return command_in<machine::session_direct>(entry);
      default: return "expire or lease_ended";
    }
  }
  template <class Envelope>
  static std::string command_in(std::span<std::byte const> entry) {
    return text_of_call<Machine>(decode<Envelope>(entry.subspan(1)).value().command);
  }

  machine::sessions<typed_machine<Machine>> machine_;
  std::vector<std::byte> buffer_ = std::vector<std::byte>(sim_response_bytes);
  std::vector<waiter> blocked_;
};

}  // namespace synod::inline SYNOD_ABI::detail
