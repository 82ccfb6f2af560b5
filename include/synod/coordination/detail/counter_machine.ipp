// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/counter_machine.hpp.
#pragma once

#include "synod/coordination/counter_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<counter_change> counter_machine::apply(counter_calls::add const& call) {
  auto const old = query({call.name});
  if (!old) return old.status();
  if (call.expected_version.value_or(old->version) != old->version) return call_status::conflict;
  std::int64_t sum = 0;
  bool const overflows = SYNOD_ADD_OVERFLOW(old->value, call.amount, &sum);
  if (overflows) return call_status::overflow;
  if (old->version == 0 && counters.size() >= max_names) return call_status::too_many_names;
  counters[call.name] = {sum, ++last_version};
  return counter_change{old->value, sum, last_version};
}

SYNOD_LAZY_INLINE fallible<> counter_machine::apply(counter_calls::erase const& call) {
  if (counters.erase(call.name) != 0) return {};
  return detail::accept_name(call.name, max_name_bytes);
}

SYNOD_LAZY_INLINE fallible<counter_value> counter_machine::query(
    counter_calls::get const& call) const {
  if (auto const found = counters.find(call.name); found != counters.end()) return found->second;
  if (auto const valid = detail::accept_name(call.name, max_name_bytes); !valid)
    return valid.status();
  return counter_value{};
}

SYNOD_LAZY_INLINE bool counter_machine::allowed_when_full(counter_calls::add const& call) const {
  return counters.contains(call.name);
}

SYNOD_LAZY_INLINE void counter_machine::visit_limits(limit_visitor const& visit) {
  visit("counters.max_names", max_names);
  visit("counters.max_name_bytes", max_name_bytes, 1, 16'384);
}

SYNOD_LAZY_INLINE void counter_machine::era_began(context const&, era const& begun) {
  last_version = begun.advance(last_version);
}

}  // namespace synod::inline SYNOD_ABI::coordination
