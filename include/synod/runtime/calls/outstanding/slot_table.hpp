// SPDX-License-Identifier: BSL-1.0
// The requests of `outstanding_calls` that are sent until they have a response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_orders.hpp"
#include "synod/runtime/calls/send_window.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

inline constexpr std::size_t none = call_orders::none;
inline constexpr std::size_t request_head = 64;  ///< more than a session adds to a command
inline constexpr std::uint32_t batch_entries = 2048;

enum class slot_kind : std::uint8_t { unused, first, command, query, open_session, close_session };

struct slot {
  slot_kind what = slot_kind::unused;
  bool is_in_flight = false;
  bool may_be_in_log = false;    // an earlier attempt may be
  bool is_numbered = false;      // a command that has its form for the log
  bool is_urgent = false;        // a renewal, or the opening of its session
  bool is_counted = false;       // in a `send_window`
  bool is_ending = false;        // it is about to be given up
  bool is_overtaken = false;     // a later command of its order may have been executed
  std::uint32_t session = 0;     // in the `session_pool`
  std::uint64_t number = 0;      // of its last attempt
  std::size_t command_size = 0;  // the end of `bytes` is the command itself
  std::size_t active_at = 0;     // in `slot_table::active`
  send_window::attempt attempt;
  outstanding_call call;
  std::vector<std::byte> bytes;  // the entry, or the query

  bool is_call() const noexcept { return what == slot_kind::command || what == slot_kind::query; }
  bool is_parked() const noexcept { return active_at == none; }
  bool may_be_executed() const noexcept {
    return what == slot_kind::command && (is_in_flight || may_be_in_log);
  }
  bool has_session() const noexcept { return is_numbered && call.how == delivery::exactly_once; }
  std::span<std::byte const> command() const noexcept {
    return std::span{bytes}.last(command_size);
  }
};

/// Invariant: a slot is free, active or parked. Scans visit only the active ones.
class slot_table {
 public:
  std::vector<std::byte> scratch;  ///< to encode into, and swap with a slot's bytes

  slot& operator[](std::size_t which) noexcept { return slots_[which]; }
  slot const& operator[](std::size_t which) const noexcept { return slots_[which]; }
  std::size_t size() const noexcept { return slots_.size(); }
  bool are_all_free() const noexcept { return free_.size() == slots_.size(); }
  std::vector<std::size_t> const& active() const noexcept { return active_; }

  /// Invalidates references to slots.
  std::size_t take(slot_kind what) {
    if (free_.empty()) {
      free_.push_back(slots_.size());
      slots_.emplace_back();
    }
    std::size_t const taken = free_.back();
    free_.pop_back();
    slot& one = slots_[taken];
    one.what = what;
    one.is_in_flight = one.may_be_in_log = one.is_numbered = one.is_overtaken = false;
    one.is_urgent = one.is_counted = one.is_ending = false;
    activate(taken);
    return taken;
  }
  /// The slot keeps a small buffer for its next use.
  void release(std::size_t which) {
    slot& one = slots_[which];
    one.what = slot_kind::unused;
    if (one.bytes.capacity() > 4096) {
      if (one.bytes.capacity() > scratch.capacity()) one.bytes.swap(scratch);
      std::vector<std::byte>{}.swap(one.bytes);
    }
    free_.push_back(which);
    deactivate(which);
  }
  void activate(std::size_t which) {
    slots_[which].active_at = active_.size();
    active_.push_back(which);
  }
  void deactivate(std::size_t which) noexcept {
    std::size_t const at = slots_[which].active_at;
    if (at == none) return;
    active_[at] = active_.back();
    slots_[active_[at]].active_at = at;
    slots_[which].active_at = none;
    active_.pop_back();
  }

 private:
  std::vector<slot> slots_;
  std::vector<std::size_t> free_;
  std::vector<std::size_t> active_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
