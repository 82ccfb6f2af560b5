// SPDX-License-Identifier: BSL-1.0
// Locks, elections, counters and the registry on ZooKeeper.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/zookeeper/detail/claims.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/follower_states.hpp"
#include "synod/coordination/detail/stored_instance.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class zookeeper_server final : public server_api {
 public:
  zookeeper_server(environment& in, zookeeper_options const& options) : servers_(in, options) {}

  void close() override { servers_.close(); }
  bool has_queue() const override { return true; }

  task<reply<duration>> negotiate_ttl(call_scope& scope, duration requested) override {
    return servers_.negotiate_ttl(scope, requested);
  }

  reply<claim_ptr> make_lock(lock_request const& request) override {
    std::string const path = servers_.path_of(request.name);
    if (path.empty()) return reject_name();
    return claim_ptr{std::make_shared<zookeeper_lock>(servers_, path, request)};
  }
  task<reply<std::optional<leader_info>>> get_holder(call_scope& scope,
                                                     lock_calls::get_holder const& call) override {
    std::string const path = servers_.path_of(call.name);
    if (path.empty()) co_return reject_name();
    for (;;) {
      auto const session = co_await synced_session(scope);
      if (!session) co_return session.status();
      zookeeper_reader reader(servers_, **session, call.waits);
      auto const holder = co_await read_holder(scope, reader, call.name, path);
      if (holder.status() == call_status::lease_expired) continue;
      if (!holder.done() || !call.waits || *holder != call.known) co_return holder;
      co_await reader.await_change(scope);
    }
  }

  reply<claim_ptr> make_registration(registry_calls::add const& call, duration ttl) override {
    std::string const path = servers_.path_of(call.service);
    if (path.empty()) return reject_name();
    return claim_ptr{std::make_shared<zookeeper_node>(
        servers_, path + instances, "-", coordination::detail::format_instance(call.details), ttl)};
  }
  task<reply<instance_list>> list(call_scope& scope, registry_calls::list const& call) override {
    std::string const path = servers_.path_of(call.service);
    if (path.empty()) co_return reject_name();
    auto known = call.known_version ? followers_.take(call.service, *call.known_version) : nullptr;
    if (!known) known = std::make_shared<registrations>();
    for (;;) {
      auto const session = co_await synced_session(scope);
      if (!session) co_return session.status();
      zookeeper_reader reader(servers_, **session, call.known_version.has_value());
      auto const names = co_await reader.children(scope, path + instances);
      if (names.status() == call_status::lease_expired) continue;
      if (!names) co_return names.status();
      if (version_of(*names) == call.known_version) {
        co_await reader.await_change(scope);
        continue;
      }
      auto const all =
          co_await read_instances(scope, **session, call.service, path + instances, *names, *known);
      if (all && call.known_version)
        followers_.park(servers_.in.clock, call.service, all->version, known);
      if (!all.unknown()) co_return all;
    }
  }

  task<reply<versioned_text>> read_counter(call_scope& scope, std::string const& name) override {
    std::string const path = servers_.path_of(name);
    if (path.empty()) co_return reject_name();
    for (;;) {
      auto const session = co_await synced_session(scope);
      if (!session) co_return session.status();
      auto const found = co_await servers_.call(scope, **session, verb::get, path + counter);
      if (found.status() == call_status::lease_expired) continue;
      if (!found) co_return found.status();
      if (found->code == ZNONODE) co_return versioned_text{};
      co_return versioned_text{found->data, static_cast<std::uint32_t>(found->stat.version)};
    }
  }
  task<reply<swap_outcome>> swap_counter(call_scope& scope, std::string const& name,
                                         versioned_text const& next) override {
    zookeeper_request const request{
        next.version ? verb::set : verb::create, servers_.path_of(name) + counter, next.text,
        next.version ? static_cast<int>(*next.version) : ZOO_PERSISTENT};
    subscription unused;
    for (bool was_lost = false;;) {
      auto const session = co_await servers_.connect(scope);
      if (!session) co_return was_lost ? call_status::unknown : session.status();
      auto const written = co_await servers_.attempt(scope, **session, request, unused);
      was_lost = was_lost || written.unknown();
      call_status status = written.status();
      if (written && written->code == ZOK) co_return swap_outcome::written;
      if (written && (written->code != ZNONODE || next.version))
        co_return was_lost ? swap_outcome::uncertain : swap_outcome::rejected;
      if (written) status = co_await servers_.create_parents(scope, **session, request.path);
      if (status != call_status::done && status != call_status::unknown &&
          status != call_status::lease_expired)
        co_return was_lost ? call_status::unknown : status;
    }
  }

 private:
  using verb = zookeeper_request::verb;
  /// By the node's name: when it was created, and its contents if they are valid.
  using registrations = std::map<std::string, std::pair<std::int64_t, std::optional<instance>>>;
  static constexpr char const* instances = ".synod/instances";
  static constexpr char const* counter = ".synod/counter";

  call_status reject_name() {
    return servers_.in.fail(call_status::invalid_argument,
                            "a name must be a path without control characters, whose segments are "
                            "not empty or relative, "
                            "do not end in .synod, and do not look like a lock request");
  }
  task<reply<zookeeper_session_ptr>> synced_session(call_scope& scope) {
    for (;;) {
      auto const session = co_await servers_.connect(scope);
      if (!session) co_return session;
      auto const synced = co_await servers_.call(scope, **session, verb::sync, "/");
      if (synced) co_return session;
      if (synced.status() != call_status::lease_expired) co_return synced.status();
    }
  }

  /// `lease_expired` if it must be read again.
  static task<reply<std::optional<leader_info>>> read_holder(call_scope& scope,
                                                             zookeeper_reader& reader,
                                                             std::string name, std::string path) {
    auto const children = co_await reader.children(scope, path);
    if (!children) co_return children.status();
    std::vector<std::string> const queue = queue_of(*children);
    if (queue.empty()) co_return std::optional<leader_info>{};
    auto const values = co_await reader.children(scope, proclaimed_values(path));
    if (!values) co_return values.status();
    std::optional<std::string> proclaimed;
    if (std::find(values->begin(), values->end(), queue.front()) != values->end()) {
      auto const found =
          co_await reader.read(scope, verb::get, proclaimed_values(path) + "/" + queue.front());
      if (!found) co_return found.status();
      proclaimed = found->data;
    }
    // Last, because a leader that resigns deletes its node before its value.
    auto const node = co_await reader.read(scope, verb::get, path + "/" + queue.front());
    if (!node) co_return node.status();
    if (node->code != ZOK) co_return call_status::lease_expired;
    leader_info const leader{{name, static_cast<std::uint64_t>(node->stat.czxid)},
                             proclaimed.value_or(node->data)};
    co_return std::optional(leader);
  }

  /// Registrations never change, and their names are unique.
  static std::uint64_t version_of(std::vector<std::string> const& names) {
    std::uint64_t version = 0;
    for (std::string const& each : names) version += hash_with(0, each);
    return version;
  }
  /// `unknown` if it must be read again.
  task<reply<instance_list>> read_instances(call_scope& scope, zookeeper_session& session,
                                            std::string service, std::string parent,
                                            std::vector<std::string> names, registrations& known) {
    if (!session.timeout()) co_return call_status::unknown;
    std::sort(names.begin(), names.end());
    std::erase_if(known, [&](auto const& each) {
      return !std::binary_search(names.begin(), names.end(), each.first);
    });
    std::erase_if(names, [&](std::string const& each) { return known.contains(each); });
    std::vector<std::shared_ptr<zookeeper_exchange>> reads;
    subscription unused;
    reads.reserve(names.size());
    parent += '/';
    for (std::string const& each : names)
      reads.push_back(session.send({verb::get, parent + each}, unused));
    std::map<std::string, std::pair<std::int64_t, instance>> newest;
    std::vector<std::string> present;
    for (std::size_t i = 0; i < reads.size(); ++i) {
      auto const found = co_await servers_.outcome_of(scope, session, *reads[i]);
      if (!found) co_return found.status();
      if (found->code != ZOK) continue;
      known[names[i]] = {found->stat.czxid,
                         coordination::detail::parse_instance(service, found->data)};
    }
    for (auto const& [name, node] : known) {
      present.push_back(name);
      std::optional<instance> const& details = node.second;
      if (!details) continue;
      auto& listed = newest[details->address];
      if (node.first > listed.first) listed = {node.first, *details};
    }
    instance_list all{.version = version_of(present)};
    for (auto& each : newest) all.instances.push_back(std::move(each.second.second));
    co_return all;
  }

  zookeeper_ensemble servers_;
  coordination::detail::follower_states<registrations> followers_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
