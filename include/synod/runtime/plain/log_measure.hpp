// SPDX-License-Identifier: BSL-1.0
// How much of its volume the log of a plain node takes, and how much is left.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/space_rules.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class log_measure {
 public:
  struct position {
    log_index applied;
    log_index base;
    log_index saved;  ///< by the latest snapshot
  };

  /// Each sync starts a new disk block, and segments are reused but never deleted.
  std::uint64_t bytes(position const& now, auto const& replica, auto const& entry_bytes) noexcept {
    constexpr std::uint64_t padding = 4096;
    if (now.applied == last_.applied && now.base == last_.base) return bytes_;
    std::uint64_t const syncs = replica.counters().syncs;
    if (now.saved != last_.saved) syncs_at_snapshot_ = syncs;
    if (now.base != last_.base) syncs_at_base_ = syncs_at_snapshot_;
    last_ = now;
    std::uint64_t const entries = space_rules::minus(now.applied.value, now.base.value);
    return bytes_ = entry_bytes() + padding * std::min(syncs - syncs_at_base_, entries);
  }

  /// Empty if it is unknown.
  std::optional<std::uint64_t> available(any_log const& log) {
    auto const before = std::exchange(available_, log.available_bytes());
    // `required_bytes` covers a snapshot that is being written: do not count it twice.
    if (before && available_) {
      *available_ +=
          std::min(space_rules::minus(*before, *available_), log.unfinished_snapshot_bytes());
    }
    return available_;
  }

 private:
  position last_;
  std::uint64_t bytes_ = 0;  // at `last_`
  std::uint64_t syncs_at_snapshot_ = 0;
  std::uint64_t syncs_at_base_ = 0;  // at most `syncs_at_snapshot_`
  std::optional<std::uint64_t> available_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
