// SPDX-License-Identifier: BSL-1.0
// Locks, elections and the registry on Kubernetes.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "synod/adapters/kubernetes/detail/endpoint_slices.hpp"
#include "synod/adapters/kubernetes/detail/lock.hpp"
#include "synod/adapters/kubernetes/detail/slice_feed.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/follower_states.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class kubernetes_server final : public server_api {
 public:
  kubernetes_server(environment& in, kubernetes_options const& options)
      : api_(in, kubernetes_settings(options)), namespace_(kubernetes_namespace(options)) {}

  void close() override { api_.close(); }
  task<reply<duration>> negotiate_ttl(call_scope&, duration requested) override {
    co_return std::min(requested, seconds(INT32_MAX));
  }

  reply<claim_ptr> make_lock(lock_request const& request) override {
    if (!is_object_name(request.name)) return reject_name(request.name);
    return claim_ptr{std::make_shared<kubernetes_lock>(leases_, request)};
  }
  task<reply<std::optional<leader_info>>> get_holder(call_scope& scope,
                                                     lock_calls::get_holder const& call) override {
    if (!is_object_name(call.name)) co_return reject_name(call.name);
    lease_watch changes = leases_.watch(call.name);
    for (;;) {
      auto const found = co_await leases_.read(scope, call.name);
      if (!found) co_return found.status();
      auto const seen = leases_.seen(call.name);
      duration const left = seen.expires - scope.now();
      std::optional<leader_info> holder;
      if (left != duration{} && !seen.is_alive && found->seems_expired()) {
        // Only time tells a dead holder from one whose clock is behind.
        scope.allow({left.ns + seconds(5).ns});
        co_await changes.await_change(scope, found->version(), left);
        continue;
      }
      if (left != duration{}) holder = {{call.name, found->token()}, found->value()};
      if (!call.waits || holder != call.known) co_return holder;
      co_await changes.await_change(scope, found->version(), holder ? left : no_timeout);
    }
  }

  /// The name is that of a Service, optionally with a colon and the name of a port.
  task<reply<instance_list>> list(call_scope& scope, registry_calls::list const& call) override {
    std::vector<std::string> parts = split(call.service, ':');
    if (parts.size() > 2 || !std::all_of(parts.begin(), parts.end(), is_object_name))
      co_return reject_name(call.service);
    parts.resize(2);
    auto feed = call.known_version ? feeds_.take(call.service, *call.known_version) : nullptr;
    if (!feed) {
      feed = std::make_shared<slice_feed>(
          api_, "/apis/discovery.k8s.io/v1/namespaces/" + namespace_ +
                    "/endpointslices?labelSelector=kubernetes.io/service-name%3D" + parts[0]);
    }
    for (;;) {
      call_status const status = co_await feed->update(scope);
      if (status != call_status::done) co_return status;
      auto const all = read_endpoint_slices(feed->slices(), parts[1]);
      if (!all)
        co_return api_.in.fail(all.status(),
                               "the Service has several ports; use SERVICE:PORT_NAME");
      if (!parts[1].empty() && has_only_other_ports(feed->slices(), parts[1]))
        co_return api_.in.fail(call_status::not_found,
                               "the Service " + parts[0] + " has no port named " + parts[1]);
      if (all->version == call.known_version) continue;
      if (call.known_version) feeds_.park(api_.in.clock, call.service, all->version, feed);
      co_return all;
    }
  }

 private:
  call_status reject_name(std::string const& name) {
    return api_.in.fail(
        name.size() > 253 ? call_status::name_too_long : call_status::invalid_argument,
        "a name must have at most 253 lower-case letters, digits, inner hyphens and dots");
  }

  http_api api_;
  std::string namespace_;
  lease_objects leases_{api_, namespace_};
  coordination::detail::follower_states<slice_feed> feeds_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
