// SPDX-License-Identifier: BSL-1.0
// Whether a follower has caught up with its leader, for readiness.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <optional>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class catch_up_watch {
 public:
  /// Call this after the replica has handled the message.
  void received(auto const& node, [[maybe_unused]] auto const& message, instant) noexcept {
    if constexpr (requires { message.commit; }) {
      bool const is_news = !target_ && message.commit != log_index{};
      if (is_news && node.core().leadership().leader) target_ = message.commit;
    }
  }
  void turn(auto const& node, instant) noexcept {
    if (!node.core().leadership().leader) target_.reset();
  }
  /// Empty if the node is ready.
  std::string unready(auto const& node, instant) const {
    if (node.core().leadership().leads) return {};
    if (!node.core().leadership().leader || !target_) return "no leader";
    if (node.applied() >= *target_) return {};
    return "catches up: entry " + std::to_string(node.applied().value) + " of " +
           std::to_string(target_->value);
  }

 private:
  std::optional<log_index> target_;  // the leader's commit index when it was first heard
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
