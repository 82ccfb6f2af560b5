// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/lock_machine.hpp.
#pragma once

#include <algorithm>
#include <vector>

#include "synod/coordination/lock_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE bool lock_machine::is_current(fencing_token const& token) const {
  auto const found = claims.find({token.name, token.value});
  return found != claims.end() && found->second.phase == phase::holding;
}

SYNOD_LAZY_INLINE fallible<std::optional<std::uint64_t>> lock_machine::apply(
    context const& in, lock_calls::acquire const& call) {
  if (auto const valid = validate(call); !valid) return valid.status();
  auto const earlier = by_request.find({call.lease.value, call.request});
  if (earlier != by_request.end()) {
    claim_key const& key = earlier->second;
    if (key.first != call.name || claim_at(key).permits != call.permits)
      return call_status::already_exists;
    return token_if_granted(key);
  }
  if (in.version >= 2 && synod::detail::ttl_of(call.lease) > max_ttl)
    return call_status::invalid_ttl;
  bool const waits = is_paused() || must_wait(call);
  if (waits && call.max_wait == duration{}) return call_status::busy;
  if (!detail::lease_has_room(in, claims.size(), max_waiters, by_request, call.lease))
    return call_status::too_many_waiters;
  claim_key const key = enqueue(in, call);
  if (!waits) {
    grant(in, key);
  } else if (call.max_wait.has_value()) {
    set_deadline(key, in.now + *call.max_wait);
  }
  return token_if_granted(key);
}

SYNOD_LAZY_INLINE void lock_machine::apply(context const& in, lock_calls::withdraw const& call) {
  auto const found = by_request.find({call.lease.value, call.request});
  if (found != by_request.end()) remove(in, claim_key{found->second});
}

SYNOD_LAZY_INLINE fallible<> lock_machine::apply(context const& in,
                                                 lock_calls::release const& call) {
  if (!holds(call.lease, call.token)) return call_status::stale_token;
  remove(in, {call.token.name, call.token.value});
  return {};
}

SYNOD_LAZY_INLINE fallible<> lock_machine::apply(context const& in,
                                                 lock_calls::proclaim const& call) {
  if (call.value.size() > max_value_bytes) return call_status::value_too_large;
  if (!holds(call.lease, call.token)) return call_status::stale_token;
  claims[{call.token.name, call.token.value}].value = call.value;
  in.wake(observers, call.token.name);
  return {};
}

SYNOD_LAZY_INLINE fallible<duration> lock_machine::apply(context const& in,
                                                         lock_calls::force_release const& call) {
  claim_key const key{call.token.name, call.token.value};
  if (!claims.contains(key) || claim_at(key).phase == phase::waiting)
    return call_status::stale_token;
  if (claim_at(key).phase == phase::holding) {
    auto const* const leases = synod::detail::current_leases;
    bool const notifies = leases != nullptr;
    delay(in, key, notifies ? leases->stop_renewals(leases->table, claim_at(key).lease) : in.now);
  }
  if (!call.hands_over_now) return *claim_at(key).deadline - in.now;
  remove(in, key);
  return duration{};
}

SYNOD_LAZY_INLINE page<claim_info, fencing_token> lock_machine::query(
    lock_calls::list_claims const& call) const {
  page<claim_info, fencing_token> found;
  page_budget budget;
  fencing_token const first = call.cursor.value_or(fencing_token{call.prefix, 0});
  for (auto at = claims.lower_bound({first.name, first.value});
       !found.next && at != claims.end() && at->first.first.starts_with(call.prefix); ++at) {
    auto const& [key, claim] = *at;
    claim_info one{
        {key.first, key.second}, claim.phase, claim.permits, owner_of(key.second), claim.value};
    if (budget.take(synod::encoded_size(one))) {
      found.items.push_back(std::move(one));
    } else {
      found.next = one.token;
    }
  }
  return found;
}

SYNOD_LAZY_INLINE blocking<fallible<std::uint64_t>> lock_machine::query(
    lock_calls::await_grant const& call) const {
  auto const found = by_request.find({call.lease.value, call.request});
  if (found == by_request.end()) return call_status::not_found;
  if (auto const token = token_if_granted(found->second)) return *token;
  return wait_on(waiters, found->second.second);
}

SYNOD_LAZY_INLINE blocking<fallible<std::optional<leader_info>>> lock_machine::query(
    lock_calls::get_holder const& call) const {
  if (auto const valid = detail::accept_name(call.name, max_name_bytes);
      !valid && !locks.contains(call.name))
    return valid.status();
  std::optional<leader_info> holder = oldest_holder(call.name);
  if (call.waits && holder == call.known) return wait_on(observers, call.name);
  return holder;
}

SYNOD_LAZY_INLINE fallible<> lock_machine::query(lock_calls::check_token const& call) const {
  return is_current(call.token) ? call_status::done : call_status::stale_token;
}

SYNOD_LAZY_INLINE void lock_machine::lease_ended(context const& in, lease_id ended) {
  for (;;) {
    auto const next = by_request.lower_bound({ended.value, 0});
    if (next == by_request.end() || next->first.first != ended.value) return;
    claim_key const key = next->second;
    detail::lock_claim const& claim = claim_at(key);
    bool const has_delay = claim.phase == phase::holding && claim.lock_delay != duration{};
    has_delay ? delay(in, key, in.now) : remove(in, key);
  }
}

SYNOD_LAZY_INLINE std::optional<instant> lock_machine::next_deadline() const {
  std::optional<instant> first;
  if (!by_deadline.empty()) first = instant{by_deadline.begin()->first.first};
  if (recovery.began && (!first || end_of_pause() < *first)) first = end_of_pause();
  return first;
}

SYNOD_LAZY_INLINE void lock_machine::expire(context const& in) {
  while (!by_deadline.empty() && by_deadline.begin()->first.first <= in.now.ns)
    remove(in, claim_key{by_deadline.begin()->second});
  if (recovery.began && end_of_pause() <= in.now) resume(in);
}

SYNOD_LAZY_INLINE void lock_machine::pause(context const& in, era const& begun) {
  duration length = is_paused() ? std::max(max_ttl, recovery.length) : max_ttl;
  // These may date from a higher `max_ttl`, or from version 1.
  for (auto const& [key, claim] : claims) {
    instant const end = in.now + synod::detail::ttl_of(claim.lease) + claim.lock_delay;
    length = std::max(length, end - in.now);
  }
  awaits_holders = 1;
  recovery = {begun.floor, in.now, length};
}

SYNOD_LAZY_INLINE instant lock_machine::end_of_pause() const {
  return *recovery.began + (is_paused() ? std::max(max_ttl, recovery.length) : duration{});
}

SYNOD_LAZY_INLINE void lock_machine::resume(context const& in) {
  awaits_holders = 0;
  recovery.began.reset();
  std::vector<std::string> names;  // a grant changes `locks`
  for (auto const& each : locks) names.push_back(each.first);
  for (std::string const& name : names) grant_waiters(in, name);
}

SYNOD_LAZY_INLINE fallible<> lock_machine::validate(lock_calls::acquire const& call) const {
  if (auto const valid = detail::accept_name(call.name, max_name_bytes); !valid) return valid;
  if (call.value.size() > max_value_bytes) return call_status::value_too_large;
  if (call.permits == 0 || call.permits > call.capacity || call.lock_delay > max_lock_delay)
    return call_status::invalid_argument;
  auto const lock = locks.find(call.name);
  if (lock != locks.end() && lock->second.capacity != call.capacity)
    return call_status::already_exists;
  return {};
}

SYNOD_LAZY_INLINE detail::lock_claim const& lock_machine::claim_at(claim_key const& key) const {
  return claims.find(key)->second;
}

SYNOD_LAZY_INLINE auto lock_machine::claim_after(std::string const& name, std::uint64_t token) const
    -> std::pair<claim_key, detail::lock_claim> const* {
  auto const next = claims.upper_bound({name, token});
  return next != claims.end() && next->first.first == name ? &*next : nullptr;
}

SYNOD_LAZY_INLINE std::optional<std::uint64_t> lock_machine::token_if_granted(
    claim_key const& key) const {
  if (claim_at(key).phase != phase::holding) return std::nullopt;
  return key.second;
}

SYNOD_LAZY_INLINE bool lock_machine::holds(lease_id owner, fencing_token const& token) const {
  return is_current(token) && claim_at({token.name, token.value}).lease == owner;
}

SYNOD_LAZY_INLINE bool lock_machine::must_wait(lock_calls::acquire const& call) const {
  auto const lock = locks.find(call.name);
  if (lock == locks.end()) return false;
  bool const has_waiters = claim_after(call.name, lock->second.last_granted) != nullptr;
  return call.permits > lock->second.available || has_waiters;
}

SYNOD_LAZY_INLINE std::optional<leader_info> lock_machine::oldest_holder(
    std::string const& name) const {
  auto const* first = claim_after(name, 0);
  while (first != nullptr && first->second.phase == phase::delayed)
    first = claim_after(name, first->first.second);
  if (first == nullptr || first->second.phase != phase::holding) return std::nullopt;
  return leader_info{{name, first->first.second}, first->second.value};
}

SYNOD_LAZY_INLINE lock_owner lock_machine::owner_of(std::uint64_t token) const {
  auto const found = notes.find(token);
  return found != notes.end() ? found->second.owner : lock_owner{};
}

SYNOD_LAZY_INLINE auto lock_machine::enqueue(context const& in, lock_calls::acquire const& call)
    -> claim_key {
  claim_key key{call.name, ++last_token};
  locks.insert({call.name, {call.capacity, call.capacity}});
  claims[key] = {call.lease, call.request, call.permits, call.lock_delay, call.value};
  by_request[{call.lease.value, call.request}] = key;
  if (auto const& [host, process, since] = call.owner; since != 0) {
    notes[key.second] = {
        {host.substr(0, max_owner_bytes), process.substr(0, max_owner_bytes), since}, in.now};
  }
  return key;
}

SYNOD_LAZY_INLINE void lock_machine::set_deadline(claim_key const& key,
                                                  std::optional<instant> due) {
  if (auto const old = std::exchange(claims[key].deadline, due))
    by_deadline.erase({old->ns, key.second});
  if (due) by_deadline[{due->ns, key.second}] = key;
}

SYNOD_LAZY_INLINE void lock_machine::grant(context const& in, claim_key const& key) {
  set_deadline(key, std::nullopt);
  detail::lock_claim& claim = claims[key];
  detail::lock_usage& lock = locks[key.first];
  claim.phase = phase::holding;
  lock.available -= claim.permits;
  lock.last_granted = key.second;
  if (auto const found = notes.find(key.second); found != notes.end()) {
    detail::claim_note& note = notes.value_at(found);
    note.owner.since_unix_ms += (in.now - note.requested_at).ns / 1'000'000;
  }
  in.wake(waiters, key.second);
  in.wake(observers, key.first);
}

SYNOD_LAZY_INLINE void lock_machine::grant_waiters(context const& in, std::string const& name) {
  if (is_paused()) return;
  while (auto const* next = claim_after(name, locks[name].last_granted)) {
    detail::lock_claim const& claim = next->second;
    bool const is_live = in.has_lease(claim.lease) && (!claim.deadline || in.now < *claim.deadline);
    if (!is_live || claim.permits > locks[name].available) return;
    grant(in, claim_key{next->first});
  }
}

SYNOD_LAZY_INLINE void lock_machine::delay(context const& in, claim_key const& key, instant from) {
  detail::lock_claim& claim = claims[key];
  claim.phase = phase::delayed;
  by_request.erase({claim.lease.value, claim.request});
  set_deadline(key, from + claim.lock_delay);
  in.wake(observers, key.first);
}

SYNOD_LAZY_INLINE void lock_machine::remove(context const& in, claim_key const& key) {
  auto const& [name, token] = key;
  set_deadline(key, std::nullopt);
  detail::lock_claim const& claim = claim_at(key);
  if (claim.phase != phase::delayed) by_request.erase({claim.lease.value, claim.request});
  if (claim.phase == phase::waiting) {
    in.wake(waiters, token);
  } else {
    locks[name].available += claim.permits;
    in.wake(observers, name);
  }
  claims.erase(key);
  notes.erase(token);
  grant_waiters(in, name);
  if (claim_after(name, 0) == nullptr) locks.erase(name);
}

SYNOD_LAZY_INLINE void lock_machine::visit_limits(limit_visitor const& visit) {
  visit("locks.max_waiters", max_waiters);
  visit("locks.max_name_bytes", max_name_bytes, 1, 16'384);
  visit("locks.max_value_bytes", max_value_bytes, 0, 1'000'000);
  visit("locks.max_lock_delay_ms", max_lock_delay, 0);
  visit("locks.max_ttl_ms", max_ttl);
  visit("locks.awaits_holders", awaits_holders, 0, awaits_holders);
}

SYNOD_LAZY_INLINE void lock_machine::era_began(context const& in, era const& begun) {
  last_token = begun.advance(last_token);
  if (in.version >= 2) pause(in, begun);
}

SYNOD_LAZY_INLINE void lock_machine::synod_catch_up(context const& in, era const& current) {
  bool const is_due = recovery.era_floor != current.floor && last_token == current.floor;
  if (in.version >= 2 && is_due) pause(in, current);
}

}  // namespace synod::inline SYNOD_ABI::coordination
