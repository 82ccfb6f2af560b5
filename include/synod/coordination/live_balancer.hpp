// SPDX-License-Identifier: BSL-1.0
// A load balancer over a service's current instances.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/balance/load_balancer.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/coordination/detail/service_view.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// For one thread at a time, like `load_balancer`; give each thread one, made from the same view.
/// `pick` applies changes in the caller's thread. Instances that stay keep their statistics.
template <balancing_policy Policy>
class live_balancer {
 public:
  struct choice {
    using synod_is_guard = void;
    std::shared_ptr<instance const> target;
    typename load_balancer<Policy>::permit permit;  ///< `finish` it with the request's outcome
  };

  /// Instances in `own_zone`, unless that is empty, are preferred. Errors: as
  /// `load_balancer::make`.
  static result<live_balancer> make(service_view view, std::string own_zone = {},
                                    typename Policy::options const& policy = {},
                                    load_balancer_options const& options = {}) {
    auto made = load_balancer<Policy>::make({}, policy, options);
    if (!made) return made.error();
    return live_balancer{std::move(view), std::move(own_zone), std::move(made).value()};
  }

  /// `errc::empty` without instances.
  result<choice> pick(instant now, splitmix64& random) {
    if (auto latest = view_.current(); latest != applied_) {
      if (error const failed = update(*latest, now); failed.code != errc::ok) return failed;
      applied_ = std::move(latest);
    }
    auto permit = balancer_.pick(now, random);
    if (!permit) return error{errc::empty, "live_balancer: no instance is available", 0};
    return choice{targets_[permit.backend()], std::move(permit)};
  }

 private:
  live_balancer(service_view view, std::string own_zone, load_balancer<Policy> empty)
      : view_(std::move(view)), own_zone_(std::move(own_zone)), balancer_(std::move(empty)) {}

  error update(instance_list const& latest, instant now) {
    if (error const failed = balancer_.reserve(latest.instances.size()); failed.code != errc::ok)
      return failed;
    targets_.resize(balancer_.capacity());
    std::map<std::string_view, instance const*> missing;
    for (instance const& one : latest.instances) missing[one.address] = &one;
    for (std::uint32_t number = 0; number < targets_.size(); ++number) {
      if (!targets_[number]) continue;
      auto const listed = missing.find(targets_[number]->address);
      if (listed != missing.end() && update_in_place(number, *listed->second)) {
        missing.erase(listed);
      } else {
        (void)balancer_.remove(number);  // fails only for an unknown number
        targets_[number].reset();
      }
    }
    for (auto const& [address, one] : missing) {
      auto const number = balancer_.add({one->weight, distance_to(*one)}, now);
      if (!number) return number.error();
      targets_[*number] = std::make_shared<instance>(*one);
    }
    return {};
  }
  bool update_in_place(std::uint32_t number, instance const& next) {
    auto& target = targets_[number];
    if (*target == next) return true;
    if (distance_to(*target) != distance_to(next)) return false;
    target = std::make_shared<instance>(next);
    return balancer_.set_weight(number, next.weight).code == errc::ok;
  }
  std::uint32_t distance_to(instance const& one) const {
    return own_zone_.empty() || one.zone == own_zone_ ? 0 : 1;
  }

  service_view view_;
  std::string own_zone_;
  load_balancer<Policy> balancer_;
  std::shared_ptr<instance_list const> applied_;
  std::vector<std::shared_ptr<instance const>> targets_;  // by backend number
};

}  // namespace synod::inline SYNOD_ABI::coordination
