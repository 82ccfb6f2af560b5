// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/registry_machine.hpp.
#pragma once

#include "synod/coordination/registry_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<> registry_machine::apply(context const& in,
                                                     registry_calls::add const& call) {
  if (auto const valid = validate(call); !valid) return valid;
  if (by_request.contains({call.lease.value, call.request})) return call_status::already_exists;
  if (!detail::lease_has_room(in, entries.size(), max_names, by_request, call.lease))
    return call_status::too_many_names;
  std::uint64_t const bytes = summary_of(call.service).bytes + size_of(call.details);
  if (bytes > max_result_bytes) return call_status::result_too_large;
  record_change(in, call.service, bytes);
  entry_key const key{call.service, last_version};
  entries[key] = call.details;
  by_request[{call.lease.value, call.request}] = key;
  return {};
}

SYNOD_LAZY_INLINE void registry_machine::apply(context const& in,
                                               registry_calls::remove const& call) {
  auto const found = by_request.find({call.lease.value, call.request});
  if (found == by_request.end()) return;
  entry_key const& key = found->second;
  record_change(in, key.first, summary_of(key.first).bytes - size_of(entries[key]));
  entries.erase(key);
  by_request.erase(found);
}

SYNOD_LAZY_INLINE blocking<fallible<instance_list>> registry_machine::query(
    registry_calls::list const& call) const {
  if (auto const valid = detail::accept_name(call.service, max_name_bytes);
      !valid && !services.contains(call.service))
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

SYNOD_LAZY_INLINE void registry_machine::lease_ended(context const& in, lease_id ended) {
  for (;;) {
    auto const next = by_request.lower_bound({ended.value, 0});
    if (next == by_request.end() || next->first.first != ended.value) return;
    apply(in, registry_calls::remove{ended, next->first.second});
  }
}

SYNOD_LAZY_INLINE fallible<> registry_machine::validate(registry_calls::add const& call) const {
  instance const& one = call.details;
  if (auto const valid = detail::accept_name(call.service, max_name_bytes); !valid) return valid;
  if (auto const valid = detail::accept_name(one.address, max_name_bytes); !valid) return valid;
  if (one.zone.size() > max_name_bytes) return call_status::name_too_long;
  if (one.metadata.size() > max_value_bytes) return call_status::value_too_large;
  constexpr double min_weight = 0.001;
  if (!(one.weight >= min_weight && one.weight <= max_weight)) return call_status::invalid_argument;
  return {};
}

SYNOD_LAZY_INLINE std::uint64_t registry_machine::size_of(instance const& one) {
  return std::uint64_t{48} + one.address.size() + one.zone.size() + one.metadata.size();
}

SYNOD_LAZY_INLINE detail::service_summary registry_machine::summary_of(
    std::string const& service) const {
  auto const found = services.find(service);
  return found != services.end() ? found->second : detail::service_summary{};
}

SYNOD_LAZY_INLINE void registry_machine::record_change(context const& in,
                                                       std::string const& service,
                                                       std::uint64_t bytes) {
  services[service] = {++last_version, bytes};
  if (bytes == 0) services.erase(service);
  in.wake(observers, service);
}

SYNOD_LAZY_INLINE void registry_machine::visit_limits(limit_visitor const& visit) {
  visit("services.max_names", max_names);
  visit("services.max_name_bytes", max_name_bytes, 1, 16'384);
  visit("services.max_value_bytes", max_value_bytes, 0, 900'000);
  visit("services.max_result_bytes", max_result_bytes, 1, 1'000'000);
  visit("services.max_weight", max_weight, 1, 10'000);
}

SYNOD_LAZY_INLINE void registry_machine::era_began(context const&, era const& begun) {
  last_version = begun.advance(last_version);
}

}  // namespace synod::inline SYNOD_ABI::coordination
