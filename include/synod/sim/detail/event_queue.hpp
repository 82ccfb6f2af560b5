// SPDX-License-Identifier: BSL-1.0
// What is due next, under virtual time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// What will happen, to which node, with what (a slot of a pool, a number of a client).
struct sim_event {
  instant at;
  std::uint64_t order = 0;  ///< sequence, kind and node in one number: the sequence is the highest
  std::uint64_t what = 0;

  std::uint8_t kind() const noexcept { return static_cast<std::uint8_t>(order >> 8); }
  std::size_t node() const noexcept { return static_cast<std::size_t>(order & 0xff); }
};

/// Ordered by (time, sequence): a total order, so that the same event is popped everywhere. A
/// sorted array, the next event last: a run has a few dozen events, and most are due soon.
/// Allocates nothing once it has been as large as it gets.
class event_queue {
 public:
  bool empty() const noexcept { return events_.empty(); }
  sim_event const& top() const noexcept { return events_.back(); }

  /// O(events that are due before it).
  void push(instant at, std::uint8_t kind, std::size_t node, std::uint64_t what) {
    std::size_t place = events_.size();
    events_.emplace_back();
    for (; place != 0 && events_[place - 1].at <= at; --place) events_[place] = events_[place - 1];
    events_[place] = {at, sequence_++ << 16 | std::uint64_t{kind} << 8 | node, what};
  }
  sim_event pop() noexcept {
    sim_event const due = events_.back();
    events_.pop_back();
    return due;
  }
  void clear() noexcept {
    events_.clear();
    sequence_ = 0;
  }

 private:
  std::vector<sim_event> events_;
  std::uint64_t sequence_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
