// SPDX-License-Identifier: BSL-1.0
// Follows the events of a machine: each once, in order.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <source_location>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/event_history.hpp"

namespace synod::inline SYNOD_ABI {

/// What a watch gives.
template <class Event>
struct watched_event {
  std::uint64_t index = 0;
  std::uint64_t missed = 0;  ///< so many right before it were no longer kept
  Event event;
};

/// A place in an `event_history`, for one thread at a time. No node knows of it: it goes on at any
/// of them, and a program that has kept `index()` goes on there after its own restart.
template <class Event>
class event_watch {
 public:
  /// Begins behind that index.
  explicit event_watch(std::uint64_t after = 0) : index_(after) {}

  /// Waits for the next event, as long as a call to `machine` may take: a service, a client or a
  /// `local_cluster`. Where the reply has no value, nothing is lost: ask again. Only an event that
  /// is longer than an answer may be stays `response_too_large`; go on behind `index() + 1` then.
  template <class Replicated>
  reply<watched_event<Event>> next(Replicated&& machine,
                                   std::source_location by = std::source_location::current()) {
    for (events_after<Event> asked{index_, batch_size}; fetched_.events.empty(); asked.limit /= 4) {
      auto said = ask(machine, asked, by);
      if (said) {
        fetched_ = *std::move(said);
      } else if (said.status() != call_status::response_too_large || asked.limit <= 1) {
        return said.status();
      }
    }
    watched_event<Event> one{fetched_.first, fetched_.first - index_ - 1,
                             std::move(fetched_.events.front())};
    fetched_.events.pop_front();
    index_ = fetched_.first++;
    return one;
  }

  /// Of the last event that `next` gave.
  std::uint64_t index() const noexcept { return index_; }

 private:
  static constexpr std::uint32_t batch_size = 64;

  template <class Replicated>
  static auto ask(Replicated& machine, events_after<Event> const& asked, std::source_location by) {
    if constexpr (requires { machine.call(asked, by); }) {
      return machine.call(asked, by);
    } else {
      return machine.call(asked, 0, by);  // any node of a local_cluster
    }
  }

  std::uint64_t index_;
  event_batch<Event> fetched_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
