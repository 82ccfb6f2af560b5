// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/instance_feed.hpp.
#pragma once

#include <algorithm>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/instance_feed.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE reply<void> instance_feed::publish(std::vector<instance> instances) const {
  registry_machine const limits;
  for (instance const& each : instances) {
    auto const valid = limits.validate({.service = "feed", .details = each});
    if (!valid) return valid.status();
  }
  std::sort(instances.begin(), instances.end(),
            [](instance const& a, instance const& b) { return a.address < b.address; });
  auto const repeats = [](instance const& a, instance const& b) { return a.address == b.address; };
  if (std::adjacent_find(instances.begin(), instances.end(), repeats) != instances.end())
    return call_status::already_exists;
  service_view::state& shared = *view_.state_;
  std::lock_guard const lock(shared.mutex);
  if (shared.latest->instances != instances) {
    shared.latest = std::make_shared<instance_list>(
        instance_list{std::move(instances), shared.latest->version + 1});
  }
  return call_status::done;
}

}  // namespace synod::inline SYNOD_ABI::coordination
