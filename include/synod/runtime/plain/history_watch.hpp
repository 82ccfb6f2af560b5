// SPDX-License-Identifier: BSL-1.0
// A member's part in the logged initial state and in eras.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/runtime/node/initial_state_check.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/plain/plain_ports.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/era_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Notes each era, and warns once about an initial state that the cluster does not use.
class history_watch {
 public:
  void start(plain_state const& initial) { initial_.emplace(initial); }

  void turn(plain_state const& state, std::function<bool()> const& is_ready, any_log& log,
            node_reports const& reports) {
    using history = plain_state::history_access;
    std::uint64_t const floor = history::of(state).era_floor;
    if (std::exchange(era_floor_, floor) != floor) {
      synod::detail::note_era(log, floor);
      reports.info("the era floor is " + std::to_string(floor));
    }
    if (!initial_ || history::awaits_initial_state(state) || history::awaits_settings(state) ||
        !is_ready())
      return;
    // During an upgrade, the leader's limits are still to come.
    bool const is_final = history::of(state).has_limits;
    if (!is_final && std::exchange(has_compared_, true)) return;
    for (std::string const& each : initial_->differences(state)) reports.warn(each);
    if (is_final) initial_.reset();
  }

 private:
  std::optional<initial_state_check> initial_;
  std::uint64_t era_floor_ = 0;
  bool has_compared_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
