// SPDX-License-Identifier: BSL-1.0
// The service registry on a store. Each registration is a leased key, whose value is a format
// version and the encoded instance.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/coordination/detail/follower_states.hpp"
#include "synod/coordination/detail/registry_backend.hpp"
#include "synod/coordination/detail/store_claim.hpp"
#include "synod/coordination/detail/stored_instance.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class store_registry final : public registry_backend {
 public:
  store_registry(mvcc::backend_ptr store, std::shared_ptr<lease_backend const> table,
                 granted_claims_ptr granted)
      : registry_backend(std::move(table)),
        store_(std::move(store)),
        granted_(std::move(granted)) {}

  void add(lease const& owner, registry_calls::add const& call, call_options const& options,
           completion<void> then) const override {
    if (!store_steps{store_, options, then}.accepts(limits_.validate(call))) return;
    auto const claim = std::make_shared<store_claim>(
        granted_, owner, call.service,
        store_calls::put{key_of(call), format_instance(call.details), call.lease}, options,
        [then](reply<std::uint64_t> const& created) { then(created.status()); });
    claim->create([claim, request = call.request] { claim->grant(request); });
  }
  void remove(registry_calls::add const& added, call_options const& options,
              completion<void> then) const override {
    granted_->remove({.owner = added.lease.value, .request = added.request});
    store_steps const steps{store_, options, std::move(then)};
    steps.write(store_calls::erase{{key_of(added)}}, steps.succeed());
  }
  void list(registry_calls::list const& call, call_options const& options,
            completion<instance_list> then) const override {
    store_steps const steps{store_, options, then};
    if (!steps.accepts(accept_name(call.service, limits_.max_name_bytes))) return;
    follower const one{steps, call, then, followers_};
    auto const known =
        call.known_version ? followers_.take(call.service, *call.known_version) : nullptr;
    known ? one.follow(known) : one.read();
  }

 private:
  static key_range keys_of(std::string const& service) {
    return prefix(reserved_key(service, "instances/"));
  }
  static std::string key_of(registry_calls::add const& call) {
    return keys_of(call.service).key + claim_suffix(call.lease, call.request);
  }

  struct registrations {
    std::map<std::string, key_value> by_key;
    store_position next;
    instant reread_at;  // since older etcd versions can lose a compacted deletion
  };
  /// Reads all registrations once, and then applies their changes.
  struct follower {
    store_steps steps;
    registry_calls::list call;
    completion<instance_list> then;
    follower_states<registrations> states;

    void read() const {
      steps.send(store_calls::range{keys_of(call.service)},
                 [self = *this](store_result const& found) {
                   auto const known = std::make_shared<registrations>();
                   for (key_value const& each : found.items) known->by_key[each.key] = each;
                   known->next = {found.revision + 1};
                   known->reread_at = self.steps.store->clock().now() + seconds(60);
                   self.compare(known);
                 });
    }
    void compare(std::shared_ptr<registrations> const& known) const {
      instance_list all = list_of(call.service, *known);
      if (call.known_version == all.version) return follow(known);
      if (call.known_version) states.park(steps.store->clock(), call.service, all.version, known);
      then(std::move(all));
    }
    void follow(std::shared_ptr<registrations> const& known) const {
      steps.await_events(
          keys_of(call.service), known->next,
          [self = *this, known](store_calls::watch_page const* page) {
            if (page == nullptr || self.steps.store->clock().now() > known->reread_at)
              return self.read();
            for (watch_event const& each : page->events) {
              known->by_key[each.item.key] = each.item;
              if (each.is_delete()) known->by_key.erase(each.item.key);
            }
            known->next = page->next;
            self.compare(known);
          });
    }
  };
  /// The version is a hash of the registrations' revisions and keys: a restore repeats revisions.
  static instance_list list_of(std::string const& service, registrations const& found) {
    instance_list all;
    std::size_t const suffix = keys_of(service).key.size();
    std::map<std::string, std::pair<std::int64_t, instance>> newest;
    for (auto const& [key, each] : found.by_key) {
      auto const details = parse_instance(service, each.value);
      if (!details || each.key.find('/', suffix) != std::string::npos) continue;
      auto hash = static_cast<std::uint64_t>(each.mod_revision);
      for (char const c : each.key) hash = mix64(hash) + static_cast<unsigned char>(c);
      all.version += mix64(hash);
      auto& listed = newest[details->address];
      if (each.mod_revision > listed.first) listed = {each.mod_revision, *details};
    }
    for (auto& each : newest) all.instances.push_back(std::move(each.second.second));
    return all;
  }

  mvcc::backend_ptr store_;
  granted_claims_ptr granted_;
  registry_machine limits_;
  follower_states<registrations> followers_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
