// SPDX-License-Identifier: BSL-1.0
// The requests in flight, by their tickets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/calls/outstanding/slot_table.hpp"
#include "synod/runtime/calls/parked_queries.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: a slot in flight has one open attempt, either recent or parked. Numbers are
/// consecutive and never reused, so a late or repeated answer matches nothing.
class attempt_table {
 public:
  std::uint64_t oldest_number() const noexcept { return front_; }
  std::uint64_t next_number() const noexcept { return front_ + recent_.size(); }
  parked_queries const& parked() const noexcept { return parked_; }

  /// `offset`: the entries before it in its proposal, whose ticket is the number of the first.
  void open(std::size_t which, slot& one, std::uint32_t offset) {
    one.number = next_number();
    one.is_in_flight = true;
    recent_.push_back({one.number - offset, which, true});
  }
  void close(std::size_t which, slot_table& slots) {
    slot& one = slots[which];
    one.is_in_flight = false;
    if (one.is_parked()) {
      parked_.remove(which, one.number, one.call);
      slots.activate(which);
    } else {
      recent_[static_cast<std::size_t>(one.number - front_)].is_open = false;
    }
  }

  /// Both call `each(slot)`, which must `close` its attempt. Returns false for a parked query.
  bool match(ticket id, answer const& what, auto const& each) {
    if (auto const which = id.value < front_ ? parked_.find(id.value) : std::nullopt) {
      each(*which);
      return false;
    }
    bool const ends_all = what.what == outcome::refused || what.what == outcome::unknown;
    std::uint64_t number = ends_all ? id.value : id.value + what.offset;
    if (number < front_) number = ends_all ? front_ : next_number();
    for (; number < next_number(); ++number) {
      attempt const& one = recent_[static_cast<std::size_t>(number - front_)];
      if (one.id != id.value) break;
      if (one.is_open) each(one.which);
      if (!ends_all) break;
    }
    return true;
  }
  void match_all(auto const& each) {
    while (parked_.size() != 0) each(parked_.oldest());
    for (std::size_t i = 0; i < recent_.size(); ++i) {
      if (recent_[i].is_open) each(recent_[i].which);
    }
  }

  /// Drops closed attempts from the front. A query in the way is parked if its number is below
  /// `park_below`, or if most later attempts are closed.
  void trim(slot_table& slots, std::uint64_t park_below, auto const& on_parked) {
    std::size_t done = 0;
    for (; done < recent_.size(); ++done) {
      if (!recent_[done].is_open) continue;
      std::size_t const which = recent_[done].which;
      bool const is_old = front_ + done < park_below ||
                          recent_.size() - done > 2 * slots.active().size() + batch_entries;
      if (!is_old || slots[which].what != slot_kind::query) break;
      parked_.add(which, slots[which].number, slots[which].call);
      slots.deactivate(which);
      on_parked(which);
    }
    if (done == 0) return;
    recent_.drop_front(done);
    front_ += done;
  }

  /// If it is a query, the node is asked to hold it no longer.
  void cancel(slot const& one) {
    if (one.what == slot_kind::query) cancelled_.push_back({one.number});
  }
  template <class To>
  void send_cancellations([[maybe_unused]] To& to) {
    if constexpr (requires { to.cancel_query(ticket{}); }) {
      while (!cancelled_.empty() && to.cancel_query(cancelled_.back())) cancelled_.pop_back();
    } else {
      cancelled_.clear();
    }
  }

 private:
  struct attempt {
    std::uint64_t id = 0;
    std::size_t which = 0;
    bool is_open = false;
  };

  array_queue<attempt> recent_;
  std::uint64_t front_ = 0;  // the number of the first in `recent_`
  parked_queries parked_;
  std::vector<ticket> cancelled_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
