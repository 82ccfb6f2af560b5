// SPDX-License-Identifier: BSL-1.0
// Roles that print and continue the state of
// tests/packaging/compatibility/fixtures/write_coordination.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>
#include <thread>

#include "synod/client.hpp"
#include "synod/coordination/machine.hpp"

namespace stored_state {

namespace co = synod::coordination;
namespace locks = co::lock_calls;
namespace queues = co::queue_calls;
namespace store = co::store_calls;
using connection = synod::client<co::machine>;

inline constexpr char const* places[] = {"snapshot", "log"};

void print(auto const& first, auto const&... words) {
  std::cout << first;
  ((std::cout << ' ' << words), ...) << '\n';
}

/// Waits for the end of an upgrade.
inline void allow_long_ttls(connection& cluster) {
  while (!synod::set_limit(cluster, "locks.max_ttl_ms", synod::hours(2000).ns / 1'000'000))
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
}

inline synod::lease_id holder_of(connection& cluster, std::string const& place) {
  return cluster.call(store::range{{place + "/key"}}).value().items.at(0).lease;
}
inline synod::lease_id waiter_of(std::string const& place) { return {place == "log" ? 2U : 1U}; }

inline void print_item(char const* label, co::key_value const& item) {
  print(label, item.key, "'" + item.value + "'", "created", item.create_revision, "modified",
        item.mod_revision, "version", item.version, "lease", item.lease.value);
}
inline void print_message(char const* label, co::message const& one) {
  print(label, one.offset, one.key, one.body, "deliveries", one.deliveries);
}
inline void print_holder(connection& cluster, std::string const& name) {
  auto const holder = cluster.call(locks::get_holder{name}).value().value_or(co::leader_info{});
  print("lock", name, "token", holder.token.value, "'" + holder.value + "'");
}
inline void print_instances(connection& cluster, std::string const& name) {
  auto const found = cluster.call(co::registry_calls::list{name}).value();
  for (co::instance const& one : found.instances)
    print("service", name, one.address, one.weight, one.zone, one.metadata);
}
inline void print_topic(connection& cluster, std::string const& name) {
  auto const topic = cluster.call(queues::describe_topic{name}).value();
  print("topic", name, "messages", topic.messages, "of", topic.settings.max_messages, "visibility",
        topic.settings.visibility_timeout.count());
  for (auto const& [group, has] : topic.groups) {
    print("  group", group, "ready", has.ready, "blocked", has.blocked, "in-flight", has.in_flight,
          "delayed", has.delayed, "dead", has.dead_letters, "acknowledged", has.acknowledged,
          "waiters", has.waiters);
    auto const dead = cluster.call(queues::list_dead_letters{name, group}).value();
    for (co::message const& one : dead) print_message("  dead letter", one);
  }
}

/// What a backup keeps too.
inline void contents(connection& cluster) {
  auto const leases = cluster.call(synod::list_leases{}).value();
  for (auto const& [id, lease] : leases.items)
    print("lease", id.value, "hours", lease.ttl.ns / synod::hours(1).ns);
  auto const keys = cluster.call(store::range{co::prefix("")}).value();
  for (co::key_value const& item : keys.items) print_item("key", item);
  auto const topics = cluster.call(queues::list_topics{}).value();
  for (std::string const& name : topics) print_topic(cluster, name);
  for (std::string const place : places) {
    for (char const* name : {"", "/pool", "/free"}) print_holder(cluster, place + name);
    for (char const* name : {"", "/erased"}) {
      auto const counter = cluster.call(co::counter_calls::get{place + name}).value();
      print("counter", place + name, counter.value, "version", counter.version);
    }
    print_instances(cluster, place);
  }
}

inline void history(connection& cluster) {
  auto const status = cluster.call(store::status{}).value();
  print("revision", status.revision, "compacted", status.compact_revision);
  auto const page = cluster.call(store::watch{co::prefix(""), {status.compact_revision}}).value();
  for (co::watch_event const& event : page.events)
    print_item(event.is_delete() ? "delete" : "put", event.item);
}

/// Prints a new number of each kind. This fences a producer that `resume` needs.
inline void numbers(connection& cluster) {
  synod::lease_id const lease = cluster.call(synod::grant_lease{synod::seconds(60)}).value();
  cluster.call(co::registry_calls::add{lease, 1, "new", {"address"}}).value();
  if (!cluster.call(locks::acquire{lease, 1, "new"}).value()) {
    print("waited", 1);
    synod::set_limit(cluster, "locks.awaits_holders", 0).value();
  }
  print("token", cluster.call(locks::await_grant{lease, 1}).value());
  print("revision", cluster.call(store::put{"new", "", lease}).value().revision);
  print("offset", cluster.call(queues::settle{.produce = {{"log", "", "new"}}}).value().at(0));
  print("epoch", cluster.call(queues::open_producer{"log"}).value().epoch);
  print("counter", cluster.call(co::counter_calls::add{"new"}).value().version);
  print("registry", cluster.call(co::registry_calls::list{"new"}).value().version);
  cluster.call(synod::revoke_lease{lease}).value();
}

inline void resume_queues(connection& cluster, std::string const& place, std::uint64_t epoch) {
  queues::produce_in_sequence const retry{place, epoch, 5, {{place, "e", "ready"}}};
  print("retry has offset", cluster.call(retry).value().at(0));
  synod::lease_id const holder = holder_of(cluster, place);
  co::message const held = cluster.call(queues::assigned{holder, 4}).value().at(0);
  print_message("held", held);
  print("  ticket", held.receipt.ticket);
  cluster.call(queues::acknowledge{{held.receipt}}).value();
  cluster.call(queues::resolve_dead_letters{place, "workers", {2}}).value();
  for (std::uint64_t request = 5; char const* group : {"workers", "audit"}) {
    auto const rest = cluster.call(queues::receive{holder, request++, place, group, 10}).value();
    for (co::message const& one : rest.value()) print_message(group, one);
  }
  cluster.call(queues::settle{.produce = {{place + "/idle", "g", "awaited"}}}).value();
  print_message("waiter", cluster.call(queues::assigned{waiter_of(place), 1}).value().at(0));
}

/// Shows the state that no query returns: producers, waiters, permits and what leases own.
inline void resume(connection& cluster) {
  allow_long_ttls(cluster);
  for (std::uint64_t epoch = 0; std::string const place : places) {
    resume_queues(cluster, place, epoch += 2);
    for (std::uint32_t const permits : {2U, 1U}) {
      locks::acquire const more{waiter_of(place), 2, place + "/pool",
                                permits,          3, synod::duration{}};
      print("permits", permits, cluster.call(more).done() ? "granted" : "rejected");
    }
    cluster.call(synod::revoke_lease{holder_of(cluster, place)}).value();
    print_holder(cluster, place);
    print_instances(cluster, place);
    print("leased keys", cluster.call(store::range{{place + "/key"}}).value().count);
  }
}

}  // namespace stored_state
