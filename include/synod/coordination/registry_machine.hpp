// SPDX-License-Identifier: BSL-1.0
// The live instances of named services, as a state machine.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/name_rule.hpp"
#include "synod/machine/blocking.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/lease_table.hpp"

namespace synod::inline SYNOD_ABI::coordination {

struct instance {
  std::string address{};  ///< identifies it within its service
  double weight = 1.0;    ///< from 0.001 to `max_weight`
  std::string zone{};
  std::string metadata{};

  friend bool operator==(instance const&, instance const&) = default;
};
struct instance_list {
  std::vector<instance> instances{};  ///< sorted by address
  std::uint64_t version = 0;          ///< equal versions have equal instances
};

namespace registry_calls {

/// Of several registrations of one address the newest is listed, so a restarted process need not
/// wait for its old lease. `already_exists` if the lease has a registration with this `request`.
struct add {
  lease_id lease{};
  std::uint64_t request = 0;
  std::string service{};
  instance details{};
};
/// Does nothing if the registration is absent.
struct remove {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
};
/// Blocks while the version is `known_version`.
struct list {
  std::string service{};
  std::optional<std::uint64_t> known_version{};
};

}  // namespace registry_calls

namespace detail {
struct service_summary {
  std::uint64_t version = 0;
  std::uint64_t bytes = 0;
};
}  // namespace detail

/// Needs a `lease_table`.
struct registry_machine {
  using calls = synod::calls<registry_calls::add, registry_calls::remove, registry_calls::list>;
  using entry_key = std::pair<std::string, std::uint64_t>;  ///< service, and version when added
  static constexpr bool snapshot_by_copy = true;

  std::uint64_t max_names = 100'000;    ///< registrations of all services
  std::uint64_t max_name_bytes = 1024;  ///< of a service, address or zone
  std::uint64_t max_value_bytes = 4096;
  std::uint64_t max_result_bytes = 1'000'000;  ///< of a service's list; enforced by `add`
  std::uint32_t max_weight = 100;

  std::uint64_t last_version = 0;
  cow_map<std::string, detail::service_summary> services{};
  cow_map<entry_key, instance> entries{};
  cow_map<std::pair<std::uint64_t, std::uint64_t>, entry_key> by_request{};  ///< lease, request

  fallible<> apply(context const& in, registry_calls::add const& call) {
    if (auto const valid = validate(call); !valid) return valid;
    if (by_request.contains({call.lease.value, call.request})) return call_status::already_exists;
    if (entries.size() >= max_names) return call_status::too_many_names;
    std::uint64_t const bytes = summary_of(call.service).bytes + size_of(call.details);
    if (bytes > max_result_bytes) return call_status::result_too_large;
    record_change(in, call.service, bytes);
    entry_key const key{call.service, last_version};
    entries[key] = call.details;
    by_request[{call.lease.value, call.request}] = key;
    return {};
  }
  void apply(context const& in, registry_calls::remove const& call) {
    auto const found = by_request.find({call.lease.value, call.request});
    if (found == by_request.end()) return;
    entry_key const& key = found->second;
    record_change(in, key.first, summary_of(key.first).bytes - size_of(entries[key]));
    entries.erase(key);
    by_request.erase(found);
  }
  blocking<fallible<instance_list>> query(registry_calls::list const& call) const {
    if (auto const valid = detail::accept_name(call.service, max_name_bytes); !valid)
      return valid.status();
    instance_list all{.version = summary_of(call.service).version};
    if (call.known_version == all.version) return wait_on(observers, call.service);
    std::map<std::string_view, instance const*> newest;
    auto const end = entries.upper_bound({call.service, UINT64_MAX});
    for (auto at = entries.lower_bound({call.service, 0}); at != end; ++at)
      newest[at->second.address] = &at->second;
    for (auto const& each : newest) all.instances.push_back(*each.second);
    return all;
  }
  void lease_ended(context const& in, lease_id ended) {
    if (SYNOD_MUTANT(instance_outlives_lease, false, true)) return;
    for (;;) {
      auto const next = by_request.lower_bound({ended.value, 0});
      if (next == by_request.end() || next->first.first != ended.value) return;
      apply(in, registry_calls::remove{ended, next->first.second});
    }
  }
  /// Checks the arguments against the limits, regardless of the state.
  fallible<> validate(registry_calls::add const& call) const {
    instance const& one = call.details;
    if (auto const valid = detail::accept_name(call.service, max_name_bytes); !valid) return valid;
    if (auto const valid = detail::accept_name(one.address, max_name_bytes); !valid) return valid;
    if (one.zone.size() > max_name_bytes) return call_status::name_too_long;
    if (one.metadata.size() > max_value_bytes) return call_status::value_too_large;
    constexpr double min_weight = 0.001;
    if (!(one.weight >= min_weight && one.weight <= max_weight))
      return call_status::invalid_argument;
    return {};
  }

 private:
  static constexpr wake_key observers{"synod.registry"};

  /// At least the encoded size.
  static std::uint64_t size_of(instance const& one) {
    return std::uint64_t{48} + one.address.size() + one.zone.size() + one.metadata.size();
  }
  detail::service_summary summary_of(std::string const& service) const {
    auto const found = services.find(service);
    return found != services.end() ? found->second : detail::service_summary{};
  }
  void record_change(context const& in, std::string const& service, std::uint64_t bytes) {
    services[service] = {++last_version, bytes};
    if (bytes == 0) services.erase(service);
    in.wake(observers, service);
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination
