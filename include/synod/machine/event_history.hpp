// SPDX-License-Identifier: BSL-1.0
// The events that a machine has published, for those who watch it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/era.hpp"

namespace synod::inline SYNOD_ABI {

/// A question that waits for events behind an index. `event_watch` asks it.
template <class Event>
struct events_after {
  std::uint64_t index = 0;
  std::uint32_t limit = 1;  ///< at most so many, but at least one
};

/// Its answer: events that follow each other.
template <class Event>
struct event_batch {
  using synod_has_lists = void;
  std::uint64_t first = 0;  ///< the index of the first of them
  std::deque<Event> events;
};

/// A member of a machine: its newest events, numbered from 1 on without a gap. They are replicated
/// state, so an index means the same at every node, under every leader and after a snapshot.
///
///     using calls = synod::calls<set, synod::events_after<change>>;
///     synod::event_history<change> changes;
///     void apply(set const& s) { changes.publish({s.name, s.value}); }
///     auto query(synod::events_after<change> const& e) const { return changes.query(e); }
template <class Event>
struct event_history {
  using event_history_tag = void;

  std::uint64_t capacity = 1000;  ///< so many are kept, but at least one
  std::uint64_t last = 0;         ///< the index of the newest; 0: there was none
  std::deque<Event> kept{};

  /// From `apply` or `expire`, any number of times.
  void publish(Event event) {
    kept.push_back(std::move(event));
    ++last;
    while (kept.size() > capacity && kept.size() > 1) kept.pop_front();
  }

  /// Renumbers the kept events, so that every watch reports a gap. It runs automatically for a
  /// direct member of a machine or part; call it from your own hook for any other history.
  void era_began(context const&, era const& begun) {
    if (last < begun.floor) last = begun.floor + kept.size();
  }

  /// Begins with the oldest that is kept, where those that were asked for are gone.
  blocking<event_batch<Event>> query(events_after<Event> const& asked) const {
    if (asked.index >= last || kept.empty()) return not_yet;
    std::uint64_t const dropped = last - kept.size();
    auto at = static_cast<std::size_t>(asked.index > dropped ? asked.index - dropped : 0);
    event_batch<Event> batch{dropped + at + 1, {}};
    do batch.events.push_back(kept[at]);
    while (++at < kept.size() && batch.events.size() < asked.limit);
    return batch;
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
