// SPDX-License-Identifier: BSL-1.0
// Finds out when all survivors have stored the same plan.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/recovery/recovery_state.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Exists while a recovery is pending.
class recovery_agreement {
 public:
  /// The state outlives this object.
  recovery_agreement(recovery_state& state, node_id self) : state_(state), self_(self) {}

  void receive(node_id from, recovery_notice const& theirs) {
    stored_by_[from] = theirs.pending_plan != 0 ? theirs.pending_plan : theirs.progress.plan;
    is_executed_ =
        is_executed_ || (theirs.progress.plan != 0 && theirs.progress.plan == state_.pending_id());
  }
  bool is_agreed() const {
    return state_.plan() != nullptr &&
           (is_executed_ || state_.history().has_plan(state_.pending_id()) || awaited().empty());
  }
  bool has_stored_the_plan(node_id peer) const {
    auto const found = stored_by_.find(peer);
    return found != stored_by_.end() && found->second == state_.pending_id();
  }

  std::string obstacle() const {
    if (state_.plan() == nullptr) {
      return "`synod-log alone` has prepared this directory without a plan, so it could miss a "
             "survivor with newer data. No log has changed: stop all survivors, and run `synodctl "
             "recover collect`, `plan` and `apply`";
    }
    std::string list;
    for (node_id const each : awaited())
      list += (list.empty() ? "node " : ", ") + std::to_string(each.value);
    return "the forced recovery waits for " + list +
           ": run `synodctl recover apply` there and start it, or repeat the recovery with it in "
           "--lost";
  }

 private:
  std::vector<node_id> awaited() const {
    std::vector<node_id> missing;
    for (auto const& each : state_.plan()->nodes) {
      if (each.first != self_ && !has_stored_the_plan(each.first)) missing.push_back(each.first);
    }
    return missing;
  }

  recovery_state& state_;
  node_id self_;
  std::map<node_id, std::uint64_t> stored_by_;
  bool is_executed_ = false;  // by a peer
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
