// SPDX-License-Identifier: BSL-1.0
// Locks, elections, counters and the registry on Consul.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "synod/adapters/consul/detail/catalog.hpp"
#include "synod/adapters/consul/detail/consul_options.hpp"
#include "synod/adapters/consul/detail/lock.hpp"
#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/utf8.hpp"
#include "synod/coordination/detail/follower_states.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class consul_server final : public server_api {
 public:
  consul_server(environment& in, consul_options const& options)
      : api_(in, {options.endpoints, options.tls, options.token, options.token_file,
                  options.response_timeout, options.max_watches}) {}

  void close() override { api_.close(); }
  task<reply<duration>> negotiate_ttl(call_scope&, duration requested) override {
    co_return std::min(requested, consul_lock::max_ttl);
  }

  reply<claim_ptr> make_lock(lock_request const& request) override {
    if (!is_name(request.name)) return reject_name();
    return claim_ptr{std::make_shared<consul_lock>(store_, request)};
  }
  task<reply<std::optional<leader_info>>> get_holder(call_scope& scope,
                                                     lock_calls::get_holder const& call) override {
    if (!is_name(call.name)) co_return reject_name();
    for (std::uint64_t after = 0;;) {
      auto const found = co_await store_.read(scope, consul_lock_key(call.name), after);
      if (!found) co_return found.status();
      std::optional<leader_info> holder;
      if (!found->session.empty()) holder = {{call.name, found->token}, found->value};
      if (!call.waits || holder != call.known) co_return holder;
      if (std::exchange(after, found->query_index) != 0) co_await scope.sleep(query_pause);
    }
  }

  reply<claim_ptr> make_registration(registry_calls::add const& call, duration ttl) override {
    if (!is_name(call.service) || !synod::detail::is_utf8(call.details.address) ||
        !synod::detail::is_utf8(call.details.zone))
      return reject_name();
    if (call.details.zone.size() > consul_registration::max_meta_bytes)
      return call_status::name_too_long;
    return claim_ptr{std::make_shared<consul_registration>(api_, call, ttl)};
  }
  task<reply<instance_list>> list(call_scope& scope, registry_calls::list const& call) override {
    if (!is_name(call.service)) co_return reject_name();
    std::string const target = "/v1/health/service/" + percent_encoded(call.service) + "?passing";
    auto const known =
        call.known_version ? indexes_.take(call.service, *call.known_version) : nullptr;
    for (std::uint64_t after = known ? *known : 0;;) {
      auto const response = co_await store_.query(scope, target, after);
      if (!response) co_return response.status();
      json const entries = parse_json(response->body);
      if (!entries.is_array()) co_return api_.reject(*response);
      if (entries.empty() && response->is_filtered)
        co_return api_.in.fail(call_status::permission_denied,
                               "the token may not read the service " + call.service +
                                   ", or its nodes; grant `read` on both");
      instance_list all = read_consul_instances(entries);
      bool const has_blocked =
          std::exchange(after, std::max(*response->index, std::uint64_t{1})) != 0;
      if (all.version != call.known_version) {
        if (call.known_version)
          indexes_.park(api_.in.clock, call.service, all.version,
                        std::make_shared<std::uint64_t>(after));
        co_return all;
      }
      if (has_blocked) co_await scope.sleep(query_pause);
    }
  }

  task<reply<versioned_text>> read_counter(call_scope& scope, std::string const& name) override {
    if (!is_name(name)) co_return reject_name();
    auto const found = co_await store_.read(scope, name + counter);
    if (!found) co_return found.status();
    if (found->modify_index == 0) co_return versioned_text{};
    co_return versioned_text{found->value, found->modify_index};
  }
  task<reply<swap_outcome>> swap_counter(call_scope& scope, std::string const& name,
                                         versioned_text const& next) override {
    http_request const request{"PUT",
                               "/v1/kv/" + percent_encoded(name + counter) +
                                   "?cas=" + std::to_string(next.version.value_or(0)),
                               next.text};
    bool was_sent = false;
    auto const response = co_await api_.send(scope, request, &was_sent);
    if (!response) co_return was_sent ? call_status::unknown : response.status();
    if (response->body.starts_with("true")) co_return swap_outcome::written;
    if (!response->body.starts_with("false"))
      co_return api_.reject(*response, call_status::unknown);
    co_return response->was_repeated ? swap_outcome::uncertain : swap_outcome::rejected;
  }

 private:
  static constexpr char const* counter = ".synod/counter";
  /// After a blocking query that has found no change.
  static constexpr duration query_pause = milliseconds(100);

  static bool is_name(std::string const& name) {
    return is_path(name) && synod::detail::is_utf8(name);
  }
  call_status reject_name() {
    return api_.in.fail(call_status::invalid_argument,
                        "a name must be a relative path in UTF-8, without control characters");
  }

  http_api api_;
  consul_store store_{api_};
  coordination::detail::follower_states<std::uint64_t> indexes_;  // of the lists last returned
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
