// SPDX-License-Identifier: BSL-1.0
// Prepares the directory of a stopped node for a forced recovery.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"
#include "synod/runtime/shard/recovery/collect_report.hpp"
#include "synod/runtime/shard/recovery/execute_plan.hpp"
#include "synod/runtime/shard/recovery/plan_recovery.hpp"
#include "synod/service/detail/era_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Repeating an operation is safe, also after an interruption. After any error but a failure of
/// the disk, the directory is unchanged.
class recovery_directory {
 public:
  recovery_directory(group_storage& storage, std::string cluster, node_id self)
      : storage_(storage), cluster_(std::move(cluster)), self_(self) {}

  /// The plan is valid.
  maybe_error apply(recovery_plan const& plan) {
    if (auto wrong = load()) return wrong;
    if (plan.cluster != cluster_ ||
        are_other_clusters(plan.origin, report_.identity.settings.origin) ||
        are_other_clusters(plan.cluster_id, report_.cluster_id))
      return service_error{"the plan is for another cluster"};
    std::uint64_t const id = plan.id();
    if (state_.pending_id() == id) return commit();
    if (state_.history().last_plan() == id && !state_.is_pending()) return std::nullopt;
    auto const own = plan.nodes.find(self_);
    if (own == plan.nodes.end()) {
      if (report_.map.empty() && !plan.history.lost.contains(self_)) return std::nullopt;
      return service_error{"the plan does not keep " + node_text(self_) +
                           "; leave it stopped, and see `synodctl members replace`"};
    }
    if (own->second.fingerprint != report_.fingerprint()) {
      return service_error{"the directory of " + node_text(self_) +
                           " has changed since its report; stop all survivors, and start over "
                           "with `synodctl recover collect`"};
    }
    state_.set_pending({{.plan = plan}});
    return commit();
  }

  /// Possible until the node may have told a peer that it has a plan.
  maybe_error cancel() {
    if (auto wrong = load()) return wrong;
    if (!state_.is_pending()) return service_error{"no recovery is pending"};
    node_report before = report_;
    before.pending.reset();
    recovery_plan const* const plan = state_.plan();
    auto const asked = decode<recovery_request>(state_.pending()->request);
    if (plan != nullptr ? plan->nodes.at(self_).fingerprint != before.fingerprint()
                        : !asked || asked->report.pending) {
      return service_error{
          "other survivors may have acted on the plan; stop them all, and start over with "
          "`synodctl recover collect`"};
    }
    state_.set_pending({});
    return commit();
  }

 private:
  maybe_error load() {
    auto found = collect_report(storage_, cluster_, self_, 0);
    if (!found) return service_error{found.error().what};
    report_ = *std::move(found);
    state_.load();
    return std::nullopt;
  }
  maybe_error commit() {
    storage_.put_record("protocol", to_bytes(stored_protocol));
    if (storage_.sync().code == errc::ok) return std::nullopt;
    return service_error{storage_.failure_text(), failure_kind::disk};
  }

  group_storage& storage_;
  std::string cluster_;
  node_id self_;
  recovery_state state_{storage_};
  node_report report_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
