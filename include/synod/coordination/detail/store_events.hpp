// SPDX-License-Identifier: BSL-1.0
// Finds one page of a watch's events in the history.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_versions.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

struct event_reader {
  static constexpr std::int64_t max_index_steps = 4096;
  static constexpr std::size_t max_log_steps = 65536;

  versions const& data;
  api::watch const& request;
  std::int64_t oldest;  // its events have no previous values
  page_budget budget;
  api::watch_page found{};
  std::size_t examined = 0;  // log entries

  SYNOD_LAZY void read(store_position from) {
    found.revision = data.revision();
    found.previous_after = std::max(oldest, request.previous_after);
    found.next = std::max(from, data.next);
    if (from >= data.next || read_by_key(from)) return;
    for (auto at = data.log.lower_bound(from); at != data.log.end() && add(at->first, at->second);)
      ++at;
  }

 private:
  /// Skips unrelated history. Gives up if reading the log in order is likely to be cheaper.
  SYNOD_LAZY bool read_by_key(store_position from) {
    std::int64_t steps = std::min(4 + (data.next.revision - from.revision) / 8, max_index_steps);
    std::vector<store_position> changes;
    auto at = data.seek_undo(request.keys.key, from);
    while (at != data.undo.end() && request.keys.ends_after(key_text(at->first))) {
      if (steps-- == 0) return false;
      if (at->first.second < from) {
        at = data.seek_undo(key_text(at->first), from);
      } else {
        changes.push_back((at++)->first.second);
      }
    }
    std::sort(changes.begin(), changes.end());
    for (store_position const each : changes) {
      auto const change = data.log.find(each);
      if (change != data.log.end() && !add(each, change->second)) break;
    }
    return true;
  }
  /// Returns false if the page ends before this change.
  SYNOD_LAZY bool add(store_position at, logged_change const& change) {
    if (++examined > max_log_steps) return end_at(at);
    std::string_view const key = change.key.view();
    if (!request.keys.contains(key) || (change.growth < 0 ? request.no_delete : request.no_put))
      return true;
    auto event = data.event_at(at, change, request.prev_kv && at.revision > found.previous_after);
    if (!budget.take(encoded_size(event))) return end_at(at);
    found.events.push_back(std::move(event));
    return true;
  }
  SYNOD_LAZY bool end_at(store_position at) noexcept {
    found.next = at;
    return false;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
