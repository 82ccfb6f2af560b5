// SPDX-License-Identifier: BSL-1.0
// The permissions that each call of `coordination::machine` requires. A call without an overload of
// `classify` does not compile.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>
#include "apps/coordinator/permissions.hpp"
#include "synod/coordination/machine.hpp"
#include "synod/runtime/node/access_rules.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod_coordinator {

namespace co = synod::coordination;

/// A claim on a lock, or a receive. Only the state has the name of its lock or topic.
struct earlier_request {
  kind what = kind::locks;
  synod::lease_id lease{};
  std::uint64_t number = 0;

  bool operator==(earlier_request const&) const = default;

  /// Null if the request has ended.
  std::string const* name_in(co::machine const& state) const {
    if (what == kind::locks) {
      auto const found = state.locks->by_request.find({lease.value, number});
      return found != state.locks->by_request.end() ? &found->second.first : nullptr;
    }
    auto const found = state.queues->receives.open.find({lease.value, number});
    return found != state.queues->receives.open.end() ? &found->second.topic : nullptr;
  }
};

/// What one call touches. It is allowed if the client has all `needs` and owns all `leases`.
struct call_class {
  std::vector<need> needs{};
  std::vector<synod::lease_id> leases{};
  std::vector<earlier_request> continued{};  ///< it needs `write` for these too
  std::string fields{};                      ///< further ones for an audit line

  call_class& on(level how, kind what, std::string const& name) {
    return needs.push_back({how, what, {name}}), *this;
  }
  call_class& on(level how, co::key_range const& keys) {
    return needs.push_back({how, kind::keys, keys}), *this;
  }
  call_class& below(level how, kind what, std::string const& prefix) {
    return needs.push_back({how, what, co::prefix(prefix)}), *this;
  }
  call_class& on_any(level how, kind what) { return needs.push_back({how, what, {}, true}), *this; }
  call_class& with(synod::lease_id lease) {
    if (lease != synod::lease_id{} && (leases.empty() || leases.back() != lease))
      leases.push_back(lease);
    return *this;
  }
  call_class& with(std::vector<co::receipt> const& receipts) {
    for (co::receipt const& each : receipts) continuing({kind::topics, each.holder, each.request});
    return *this;
  }
  call_class& continuing(earlier_request const& request) {
    if (continued.empty() || continued.back() != request) continued.push_back(request);
    return with(request.lease);
  }
  call_class& producing(std::vector<co::outgoing> const& messages) {
    for (co::outgoing const& each : messages) on(level::write, kind::topics, each.topic);
    return *this;
  }
  call_class& noting(char const* name, std::string const& text) {
    return fields += synod::runtime::audit_field(name, text), *this;
  }
  call_class& counting(char const* name, auto number) {
    return fields += std::string{" "} + name + "=" + std::to_string(number), *this;
  }
};

namespace classes {

using enum level;
using enum kind;
namespace store = co::store_calls;
namespace lock = co::lock_calls;
namespace queue = co::queue_calls;
namespace counter = co::counter_calls;
namespace registry = co::registry_calls;

// clang-format off
inline void classify(call_class& to, synod::grant_lease const&) { to.on_any(write, anything); }
inline void classify(call_class& to, synod::renew_lease const& c) { to.on_any(write, anything).with(c.id); }
inline void classify(call_class& to, synod::revoke_lease const& c) { to.on_any(write, anything).with(c.id); }
inline void classify(call_class& to, synod::describe_lease const& c) { to.on_any(write, anything).with(c.id); }
inline void classify(call_class& to, synod::remaining_ttl const& c) { to.on_any(write, anything).with(c.id); }
inline void classify(call_class& to, synod::list_leases const&) { to.on_any(administer, cluster); }

inline void classify(call_class& to, store::range const& c) { to.on(read, c.keys); }
inline void classify(call_class& to, store::next_page const& c) { to.on(read, c.request.keys); }
inline void classify(call_class& to, store::watch const& c) { to.on(read, c.keys); }
inline void classify(call_class& to, store::status const&) { to.on_any(read, keys); }
inline void classify(call_class& to, store::lease_keys const& c) { to.on_any(read, keys).with(c.lease); }
inline void classify(call_class& to, store::put const& c) { to.on(write, keys, c.key).with(c.lease.value_or(synod::lease_id{})); }
inline void classify(call_class& to, store::erase const& c) { to.on(write, c.keys); }
inline void classify(call_class& to, store::compact const& c) { to.below(administer, keys, "").counting("revision", c.revision); }
// clang-format on
inline void classify(call_class& to, store::changed_since const& c) {
  to.on_any(read, keys);
  for (std::string const& each : c.keys) to.on(read, keys, each);
}
inline void classify(call_class& to, store::txn const& c);
inline void classify(call_class& to, std::vector<store::compare> const& compares,
                     std::vector<store::operation> const& operations) {
  for (store::compare const& each : compares) to.on(read, each.keys);
  for (store::operation const& each : operations)
    std::visit([&](auto const& one) { classify(to, one); }, each);
}
inline void classify(call_class& to, store::txn const& c) {
  classify(to.on_any(read, keys), c.compares, c.then);
  classify(to, {}, c.otherwise);
}
inline void classify(call_class& to, co::atomic const& c) {
  to.on_any(write, anything).with(c.acknowledge).producing(c.produce);
  if (!c.acknowledge.empty()) to.on_any(write, topics);
  for (co::fencing_token const& each : c.holding) to.on(read, locks, each.name);
  classify(to, c.compares, c.writes);
}
inline void classify(call_class& to, queue::configure_topic const& c) {
  to.on(administer, topics, c.topic);
  auto const given = [&](int member, char const* name, auto value) {
    if ((c.unchanged >> member & 1) == 0) to.counting(name, value);
  };
  given(0, "max_messages", c.settings.max_messages);
  given(1, "max_bytes", c.settings.max_bytes);
  given(3, "max_deliveries", c.settings.max_deliveries);
  given(4, "drop_oldest", int{c.settings.drop_oldest});
  given(5, "min_age_ms", c.settings.min_age.count());
  given(6, "max_age_ms", c.settings.max_age.count());
}
inline void classify(call_class& to, queue::set_backoff const& c) {
  to.on(administer, topics, c.topic);
  if ((c.unchanged & 1) == 0) to.counting("initial_ms", c.backoff.initial.count());
  if ((c.unchanged & 2) == 0) to.counting("max_ms", c.backoff.max.count());
}
inline void classify(call_class& to, queue::resolve_dead_letters const& c) {
  to.on(administer, topics, c.topic).noting("group", c.group);
  to.counting(c.discard ? "discard" : "replay", c.offsets.size());
}
// clang-format off
inline void classify(call_class& to, store::read_txn const& c) { classify(to, c.request); }
inline void classify(call_class& to, store::erase_txn const& c) { classify(to, c.request); }

inline void classify(call_class& to, lock::acquire const& c) { to.on(write, locks, c.name).with(c.lease); }
inline void classify(call_class& to, lock::await_grant const& c) { to.on_any(write, locks).continuing({locks, c.lease, c.request}); }
inline void classify(call_class& to, lock::withdraw const& c) { to.on_any(write, locks).with(c.lease); }
inline void classify(call_class& to, lock::release const& c) { to.on(write, locks, c.token.name).with(c.lease); }
inline void classify(call_class& to, lock::proclaim const& c) { to.on(write, locks, c.token.name).with(c.lease); }
inline void classify(call_class& to, lock::get_holder const& c) { to.on(read, locks, c.name); }
inline void classify(call_class& to, lock::check_token const& c) { to.on(read, locks, c.token.name); }
inline void classify(call_class& to, lock::list_claims const& c) { to.below(read, locks, c.prefix); }
inline void classify(call_class& to, lock::force_release const& c) { to.on(administer, locks, c.token.name).counting("token", c.token.value); }

inline void classify(call_class& to, queue::settle const& c) { to.on_any(write, topics).with(c.acknowledge).producing(c.produce); }
inline void classify(call_class& to, queue::acknowledge const& c) { to.on_any(write, topics).with(c.receipts); }
inline void classify(call_class& to, queue::nack const& c) { to.on_any(write, topics).with(c.receipts); }
inline void classify(call_class& to, queue::extend const& c) { to.on_any(write, topics).with(c.receipts); }
inline void classify(call_class& to, queue::release const& c) { to.on_any(write, topics).with(c.receipts); }
inline void classify(call_class& to, queue::receive const& c) { to.on(write, topics, c.topic).with(c.lease).noting("group", c.group); }
inline void classify(call_class& to, queue::assigned const& c) { to.on_any(write, topics).continuing({topics, c.lease, c.request}); }
inline void classify(call_class& to, queue::withdraw const& c) { to.on_any(write, topics).with(c.lease); }
inline void classify(call_class& to, queue::is_receiving const& c) { to.on_any(write, topics).with(c.holder); }
inline void classify(call_class& to, queue::open_producer const& c) { to.on(write, producers, c.name); }
inline void classify(call_class& to, queue::produce_in_sequence const& c) { to.on(write, producers, c.producer).producing(c.messages); }
inline void classify(call_class& to, queue::delete_producer const& c) { to.on(write, producers, c.name); }
inline void classify(call_class& to, queue::create_group const& c) { to.on(write, topics, c.topic).noting("group", c.group); }
inline void classify(call_class& to, queue::list_dead_letters const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::describe_dead_letters const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::describe_topic const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::get_backoff const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::peek const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::measure_lag const& c) { to.on(read, topics, c.topic); }
inline void classify(call_class& to, queue::list_topics const&) { to.below(read, topics, ""); }
inline void classify(call_class& to, queue::delete_group const& c) { to.on(administer, topics, c.topic).noting("group", c.group); }
inline void classify(call_class& to, queue::delete_topic const& c) { to.on(administer, topics, c.topic); }
inline void classify(call_class& to, queue::purge const& c) { to.on(administer, topics, c.topic).noting("group", c.group); }

inline void classify(call_class& to, counter::add const& c) { to.on(write, counters, c.name); }
inline void classify(call_class& to, counter::get const& c) { to.on(read, counters, c.name); }
inline void classify(call_class& to, counter::erase const& c) { to.on(write, counters, c.name); }

inline void classify(call_class& to, registry::add const& c) { to.on(write, services, c.service).with(c.lease); }
inline void classify(call_class& to, registry::remove const& c) { to.on_any(write, services).with(c.lease); }
inline void classify(call_class& to, registry::list const& c) { to.on(read, services, c.service); }
inline void classify(call_class& to, registry::list_services const&) { to.below(read, services, ""); }
// clang-format on

}  // namespace classes

/// One type of call, for code that has its bytes.
struct classified_call {
  std::string name;                ///< such as "queue.purge"
  bool is_reserved = false;        ///< for administrators, even without permissions
  bool is_administrative = false;  ///< it needs the level `administer`
  bool ends_claims = false;        ///< of the lease that it names
  /// Empty if the bytes do not decode.
  std::optional<call_class> (*classify)(std::span<std::byte const>) = nullptr;
};

template <class Call>
classified_call classified() {
  std::string name{synod::detail::qualified_type_name<Call>()};
  if (std::size_t const at = name.rfind("_calls::"); at != std::string::npos)
    name.replace(at, 8, ".");
  call_class blank;
  classes::classify(blank, Call{});
  return {name.substr(name.rfind(':') + 1), synod::detail::is_administrative<Call>,
          blank.needs.at(0).how == level::administer,
          synod::detail::is_listed<Call, synod::calls<synod::revoke_lease, co::lock_calls::release,
                                                      co::lock_calls::withdraw>>,
          [](std::span<std::byte const> bytes) -> std::optional<call_class> {
            auto const call = synod::typed_machine<co::machine>::decode_call<Call>(bytes);
            if (!call) return std::nullopt;
            call_class found;
            classes::classify(found, *call);
            return found;
          }};
}

/// Null if the machine has no such call.
inline classified_call const* type_of_call(std::span<std::byte const> call) {
  static auto const table = []<class... Calls>(synod::calls<Calls...>) {
    using lists = synod::detail::routing<co::machine>::lists;
    return std::map<std::size_t, classified_call>{
        {synod::detail::number_in<Calls>(lists{}), classified<Calls>()}...};
  }(synod::detail::all_calls<co::machine>{});
  auto const found = table.find(synod::detail::number_of_call(call));
  return found != table.end() ? &found->second : nullptr;
}

}  // namespace synod_coordinator
