// SPDX-License-Identifier: BSL-1.0
// A member's part in the logged initial state and in eras.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/runtime/node/initial_state_check.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/era_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Notes each era, and warns once about an initial state that the cluster does not use.
template <class Machine>
class history_watch {
 public:
  void start([[maybe_unused]] Machine const& initial) {
    if constexpr (synod::detail::keeps_history<Machine>) initial_.emplace(initial);
  }
  /// `member` is a running `cluster_member`.
  void turn([[maybe_unused]] auto const& member, [[maybe_unused]] any_log& log,
            [[maybe_unused]] node_reports const& reports) {
    if constexpr (synod::detail::keeps_history<Machine>) {
      using history = typename Machine::history_access;
      Machine const& state = member->machine();
      std::uint64_t const floor = history::of(state).era_floor;
      if (std::exchange(era_floor_, floor) != floor) {
        synod::detail::note_era(log, floor);
        reports.info("the era floor is " + std::to_string(floor));
      }
      if (!initial_ || history::awaits_initial_state(state) || history::awaits_settings(state) ||
          !member.unready().empty())
        return;
      // During an upgrade, the leader's limits are still to come.
      bool const is_final = history::of(state).has_limits;
      if (!is_final && std::exchange(has_compared_, true)) return;
      for (std::string const& each : initial_->differences(state)) reports.warn(each);
      if (is_final) initial_.reset();
    }
  }

 private:
  std::optional<initial_state_check> initial_;
  std::uint64_t era_floor_ = 0;
  bool has_compared_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
