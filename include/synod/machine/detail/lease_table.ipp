// SPDX-License-Identifier: BSL-1.0
// The definitions of machine/lease_table.hpp.
#pragma once

#include "synod/machine/lease_table.hpp"

namespace synod::inline SYNOD_ABI {

SYNOD_LAZY_INLINE bool lease_table::contains(lease_id id) const { return live.contains(id); }

SYNOD_LAZY_INLINE std::uint64_t lease_table::owner_of(lease_id id) const {
  auto const found = owners.find(id);
  return found != owners.end() ? found->second : 0;
}

SYNOD_LAZY_INLINE duration lease_table::ttl_of(lease_id id) const {
  auto const found = live.find(id);
  return found != live.end() ? found->second.ttl : duration{};
}

SYNOD_LAZY_INLINE instant lease_table::stop_renewals(lease_id id) {
  instant const deadline = live.find(id)->second.deadline;
  by_deadline[{deadline.ns, id.value}] = false;
  return deadline;
}

SYNOD_LAZY_INLINE fallible<lease_id> lease_table::apply(context const& in,
                                                        grant_lease const& request) {
  if (request.ttl == duration{} || request.ttl > max_ttl) return call_status::invalid_ttl;
  if (contains(request.id)) return call_status::already_exists;
  if (live.size() >= max_leases) return call_status::too_many_leases;
  // Not a counter, which a restored backup would repeat while the old holders still run.
  splitmix64 ids{splitmix64{in.now.ns}() ^ in.index.value};
  lease_id id = request.id;
  while (id == lease_id{} || contains(id)) id = {ids() >> 1};
  start(id, request.ttl, in.now);
  if (auto const* const entry = detail::current_command; entry != nullptr && entry->caller.id != 0)
    owners[id] = entry->caller.id;
  return id;
}

SYNOD_LAZY_INLINE fallible<duration> lease_table::apply(context const& in,
                                                        renew_lease const& request) {
  if (!contains(request.id)) return call_status::lease_expired;
  lease_info const old = live[request.id];
  auto const scheduled = by_deadline.find({old.deadline.ns, request.id.value});
  if (scheduled != by_deadline.end()) {
    if (!scheduled->second) return call_status::lease_expired;
    by_deadline.erase(scheduled);
  }
  start(request.id, old.ttl, in.now);
  return old.ttl;
}

SYNOD_LAZY_INLINE fallible<> lease_table::apply(context const& in, revoke_lease const& request) {
  if (!contains(request.id)) return call_status::lease_expired;
  end(in, request.id);
  return {};
}

SYNOD_LAZY_INLINE fallible<lease_info> lease_table::query(describe_lease const& request) const {
  auto const found = live.find(request.id);
  if (found == live.end()) return call_status::lease_expired;
  return found->second;
}

SYNOD_LAZY_INLINE page<std::pair<lease_id, lease_info>, lease_id> lease_table::query(
    list_leases const& request) const {
  return page_of(live, request.cursor);
}

SYNOD_LAZY_INLINE fallible<duration> lease_table::apply(context const& in,
                                                        remaining_ttl const& request) {
  auto const found = query(describe_lease{request.id});
  if (!found.done()) return found.status();
  return duration{found->deadline > in.now ? found->deadline.ns - in.now.ns : 0};
}

SYNOD_LAZY_INLINE std::optional<instant> lease_table::next_deadline() const {
  if (by_deadline.empty()) return std::nullopt;
  return instant{by_deadline.begin()->first.first};
}

SYNOD_LAZY_INLINE void lease_table::expire(context const& in) {
  while (!by_deadline.empty() && *next_deadline() <= in.now)
    end(in, {by_deadline.begin()->first.second});
}

SYNOD_LAZY_INLINE void lease_table::start(lease_id id, duration ttl, instant now) {
  live[id] = {ttl, now + ttl};
  by_deadline[{(now + ttl).ns, id.value}] = true;
}

SYNOD_LAZY_INLINE void lease_table::end(context const& in, lease_id id) {
  by_deadline.erase({live[id].deadline.ns, id.value});
  live.erase(id);
  owners.erase(id);
  ended.push_back(id);
  in.wake(detail::ended_leases, id);
}

SYNOD_LAZY_INLINE void lease_table::visit_limits(limit_visitor const& visit) {
  visit("leases.max_leases", max_leases);
  visit("leases.max_ttl_ms", max_ttl);
}

SYNOD_LAZY_INLINE void lease_table::era_began(context const& in, era const&) {
  by_deadline = {};
  for (auto const& [id, info] : std::exchange(live, {})) {
    start(id, info.ttl, in.now);
    by_deadline[{(in.now + info.ttl).ns, id.value}] = false;
  }
}

}  // namespace synod::inline SYNOD_ABI
