// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/machine.hpp"

#include <iterator>
#include <set>
#include <string_view>

#include "synod/coordination/detail/store_range.hpp"
#include "synod/runtime/plain/service_tuning.hpp"

namespace synod_etcd {

using synod::call_status;

namespace {

bool is_current_import(machine const& state, std::uint64_t token) {
  return state.store->is_importing && token == state.incoming.token;
}

bool can_exist_at(synod::coordination::key_value const& item, std::int64_t revision) {
  return 1 < item.create_revision && item.create_revision <= item.mod_revision &&
         item.mod_revision <= revision && 0 < item.version && item.version <= max_imported_revision;
}

synod::fallible<> validate_import(machine const& state, import_calls::add const& call) {
  if (!is_current_import(state, call.token)) return call_status::stale_token;
  std::set<synod::lease_id> added{synod::lease_id{}};
  for (auto const& [id, ttl] : call.leases) {
    if (ttl == synod::duration{} || ttl > state.leases->max_ttl) return call_status::invalid_ttl;
    if (state.incoming.leases.contains(id) || !added.insert(id).second)
      return call_status::invalid_argument;
  }
  auto const& present = state.store->data.live;
  std::string_view last = present.empty() ? "" : std::prev(present.end())->first.view();
  for (auto const& item : call.items) {
    if (item.key <= last || !can_exist_at(item, state.incoming.revision))
      return call_status::invalid_argument;
    if (item.key.size() + item.value.size() > max_item_bytes) return call_status::value_too_large;
    if (!added.contains(item.lease) && !state.incoming.leases.contains(item.lease))
      return call_status::lease_expired;
    last = item.key;
  }
  return {};
}

}  // namespace

machine initial_state() {
  machine initial;
  initial.leases.state.max_leases = UINT64_MAX;
  initial.store.state = {.max_value_bytes = max_item_bytes,
                         .max_operations = max_txn_operations,
                         .max_depth = max_txn_operations,
                         .max_keys_per_command = UINT32_MAX,
                         .retained_revisions = 0,
                         .retained_bytes = 0};
  return initial;
}

void raise_limits(synod::service_tuning& tuning) {
  tuning.max_call_bytes = std::size_t{2} << 20;
  tuning.limits.max_reply_bytes = 2 * max_item_bytes + 100'000;
}

machine::lease_outcome machine::apply(context const& in, lease_calls::grant const& call) {
  if (store->is_importing) return call_status::busy;
  auto const id = leases.apply(in, synod::grant_lease{call.ttl, call.id});
  if (!id.done()) return id.status();
  return apply(in, lease_calls::inspect{*id});
}

machine::lease_outcome machine::apply(context const& in, lease_calls::renew const& call) {
  if (store->is_importing) return call_status::busy;
  auto const renewed = leases.apply(in, synod::renew_lease{call.id});
  synod::duration const ttl = renewed.done() ? *renewed : synod::duration{};
  return lease_calls::outcome{store->data.revision(), call.id, ttl, ttl};
}

machine::lease_outcome machine::apply(context const& in, lease_calls::revoke const& call) {
  if (store->is_importing) return call_status::busy;
  auto const revoked = leases.apply(in, synod::revoke_lease{call.id});
  if (!revoked.done()) return revoked.status();
  store.state.lease_ended(in, call.id);  // ahead of the hooks, to learn the revision
  return lease_calls::outcome{store->data.revision(), call.id};
}

machine::lease_outcome machine::apply(context const& in, lease_calls::inspect const& call) {
  if (store->is_importing) return call_status::busy;
  lease_calls::outcome found{store->data.revision(), call.id};
  if (auto const info = leases->query(synod::describe_lease{call.id}); info.done()) {
    found.ttl = info->ttl;
    found.remaining = *leases.apply(in, synod::remaining_ttl{call.id});
  }
  return found;
}

synod::lease_id machine::apply(context const& in, lease_calls::renew_from const& call) {
  constexpr std::size_t per_command = 1024;
  std::vector<synod::lease_id> batch;
  auto at = leases->live.lower_bound(call.first);
  for (; at != leases->live.end() && batch.size() < per_command; ++at) batch.push_back(at->first);
  synod::lease_id const next = at == leases->live.end() ? synod::lease_id{} : at->first;
  for (synod::lease_id const id : batch) (void)leases.apply(in, synod::renew_lease{id});
  return next;
}

synod::fallible<std::uint64_t> machine::apply(context const& in, import_calls::begin const& call) {
  if (call.revision < 1 || call.revision > max_imported_revision)
    return call_status::invalid_argument;
  // The revision stays 1 until an import finishes.
  if (store->data.revision() != 1 || !leases->live.empty()) return call_status::already_exists;
  store.state.data = {};
  store.state.is_importing = true;
  incoming = {in.index.value, call.revision};
  return incoming.token;
}

synod::fallible<> machine::apply(import_calls::add const& call) {
  if (auto const valid = validate_import(*this, call); !valid.done()) return valid;
  for (auto const& [id, ttl] : call.leases) incoming.leases[id] = ttl;
  for (auto const& item : call.items) store.state.data.adopt(item);
  return {};
}

synod::fallible<synod::coordination::store_result> machine::query(
    import_calls::read const& call) const {
  if (!is_current_import(*this, call.token)) return call_status::stale_token;
  synod::coordination::store_calls::range const rest{synod::coordination::keys_from(call.first)};
  synod::page_budget budget;
  return synod::detail::mvcc::range_reader{store->data, rest, store->data.next, budget}.read();
}

synod::fallible<> machine::apply(context const& in, import_calls::finish const& call) {
  if (!is_current_import(*this, call.token)) return call_status::stale_token;
  if (call.keys != store->data.live.size() || call.leases != incoming.leases.size())
    return call_status::conflict;
  if (!leases->live.empty()) return call_status::already_exists;
  // `add` has excluded every other reason to reject a grant.
  for (auto const& [id, ttl] : incoming.leases) (void)leases.apply(in, synod::grant_lease{ttl, id});
  store.state.finish_import(in, incoming.revision);
  incoming = {};
  return {};
}

}  // namespace synod_etcd
