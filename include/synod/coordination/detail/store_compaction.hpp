// SPDX-License-Identifier: BSL-1.0
// Removes compacted history after a grace period, in bounded steps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/store_versions.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

struct scheduled_removal {
  std::int64_t revision = 0;
  instant due{};
};

struct compaction {
  static constexpr std::size_t max_scheduled = 16;  // further ones merge into the last
  static constexpr std::uint64_t events_per_step = 4096;

  std::int64_t revision = -1;  // the oldest for new reads and watches
  std::int64_t retained = 0;   // the oldest for those in progress
  std::vector<scheduled_removal> scheduled{};
  std::optional<instant> next_step{};
  std::uint32_t stripped = 0;  // events of `retained` whose previous values are gone
  // The next automatic compaction's revision, and `versions::logged_bytes` at that revision.
  std::int64_t checkpoint = 1;
  std::uint64_t checkpoint_bytes = 0;

  void schedule(std::int64_t upto, instant due) {
    revision = upto;
    if (scheduled.size() == max_scheduled) scheduled.pop_back();
    scheduled.push_back({upto, due});
  }
  std::optional<instant> next_deadline() const {
    if (next_step || scheduled.empty()) return next_step;
    return scheduled.front().due;
  }
  void step(versions& data, instant now) {
    while (!scheduled.empty() && scheduled.front().due <= now) {
      retained = scheduled.front().revision;
      stripped = 0;
      scheduled.erase(scheduled.begin());
    }
    next_step = now + milliseconds(1);
    remove(data, events_per_step);
  }
  /// The events of `retained` itself stay, for watches that start there.
  void remove(versions& data, std::uint64_t events) {
    for (; next_step && events != 0; --events) {
      auto const oldest = data.log.begin();
      if (oldest != data.log.end() &&
          oldest->first.revision < SYNOD_MUTANT(store_compacts_boundary, retained, retained + 1)) {
        data.undo.erase({oldest->second.key, oldest->first});
        data.log.erase(oldest);
      } else if (auto const kept = data.log.find({retained, stripped++}); kept != data.log.end()) {
        record& replaced = data.undo[{kept->second.key, kept->first}];
        // If it was written in the same revision, it is an event itself.
        if (SYNOD_MUTANT(store_strips_boundary_event, replaced.mod_revision < retained, true))
          replaced = {};
      } else {
        next_step.reset();
      }
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#include "synod/base/detail/restore_macros.inc"
