// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/store_compaction.hpp.
#pragma once

#include "synod/coordination/detail/store_compaction.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY_INLINE void compaction::schedule(std::int64_t upto, instant due) {
  revision = upto;
  if (scheduled.size() == max_scheduled) scheduled.pop_back();
  scheduled.push_back({upto, due});
}

SYNOD_LAZY_INLINE std::optional<instant> compaction::next_deadline() const {
  if (next_step || scheduled.empty()) return next_step;
  return scheduled.front().due;
}

SYNOD_LAZY_INLINE void compaction::step(versions& data, instant now) {
  while (!scheduled.empty() && scheduled.front().due <= now) {
    retained = scheduled.front().revision;
    stripped = 0;
    scheduled.erase(scheduled.begin());
  }
  next_step = now + milliseconds(1);
  remove(data, events_per_step);
}

SYNOD_LAZY_INLINE void compaction::remove(versions& data, std::uint64_t events) {
  for (; next_step && events != 0; --events) {
    auto const oldest = data.log.begin();
    if (oldest != data.log.end() && oldest->first.revision < retained) {
      data.undo.erase({oldest->second.key, oldest->first});
      data.log.erase(oldest);
    } else if (auto const kept = data.log.find({retained, stripped++}); kept != data.log.end()) {
      record& replaced = data.undo[{kept->second.key, kept->first}];
      // If it was written in the same revision, it is an event itself.
      if (replaced.mod_revision < retained) replaced = {};
    } else {
      next_step.reset();
    }
  }
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
