// SPDX-License-Identifier: BSL-1.0
// Instances in Consul's service catalog.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/http/detail/api.hpp"
#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// An instance with a TTL check, on the agent that accepted it.
class consul_registration final : public claim {
 public:
  static constexpr std::size_t max_meta_bytes = 512;

  consul_registration(http_api& api, registry_calls::add call, duration ttl)
      : api_(api), call_(std::move(call)), ttl_(ttl) {}

  /// It is registered as critical, so that a delayed request lists nothing.
  task<call_status> take(call_scope& scope) override {
    for (;;) {
      id_ = "synod-" + random_uuid();
      agent_.reset();
      call_status const status = co_await register_and_pass(scope);
      if (status != call_status::lease_expired || !scope.is_active()) co_return status;
      co_await scope.sleep(milliseconds(100));
    }
  }
  /// The agent updates the catalog with the token of the registration, which may soon be revoked.
  task<call_status> renew(call_scope& scope) override {
    call_status const status = co_await pass(scope);
    if (status != call_status::done || token_number_ == api_.token_number()) co_return status;
    co_return co_await register_and_pass(scope);
  }
  task<call_status> give_back(call_scope& scope) override {
    if (!agent_) co_return call_status::done;
    if (token_number_ != api_.token_number()) {
      // A removal under a revoked token would never reach the catalog, and cannot be repeated.
      call_status const status = co_await register_instance(scope);
      if (status != call_status::done) co_return status;
    }
    http_request const request{
        .method = "PUT", .target = "/v1/agent/service/deregister/" + id_, .endpoint = agent_};
    auto const removed = co_await api_.send(scope, request);
    co_return removed.status();
  }

 private:
  task<call_status> register_and_pass(call_scope& scope) {
    call_status const status = co_await register_instance(scope);
    if (status != call_status::done) co_return status;
    co_return co_await pass(scope);
  }
  task<call_status> register_instance(call_scope& scope) {
    std::uint64_t const used = api_.token_number();
    http_request const request{.method = "PUT",
                               .target = "/v1/agent/service/register",
                               .body = definition(),
                               .endpoint = agent_};
    auto const registered = co_await api_.send(scope, request);
    if (!registered) co_return registered.status();
    if (!registered->is_ok()) co_return api_.reject(*registered);
    agent_ = registered->endpoint;
    token_number_ = used;
    co_return call_status::done;
  }
  task<call_status> pass(call_scope& scope) {
    instant const sent = scope.now();
    http_request const request{
        .method = "PUT", .target = "/v1/agent/check/pass/" + id_, .endpoint = agent_};
    auto const passed = co_await api_.send(scope, request);
    if (!passed) co_return passed.status();
    if (!passed->is_ok()) co_return call_status::lease_expired;
    renewed_at = std::max(renewed_at, sent);
    co_return call_status::done;
  }
  std::string definition() const {
    instance const& one = call_.details;
    json meta{{"synod-weight", to_text(json(one.weight))}};
    if (!one.zone.empty()) meta["zone"] = one.zone;
    std::string const metadata = percent_encoded(one.metadata);
    for (std::size_t part = 0; part * max_meta_bytes < metadata.size(); ++part)
      meta["synod-metadata-" + std::to_string(part)] =
          metadata.substr(part * max_meta_bytes, max_meta_bytes);
    peer_address at{one.address};
    auto const parsed = parse_peer_address(one.address);
    if (parsed && parsed->port != 0 && adapters::to_text(*parsed) == one.address) at = *parsed;
    return to_text(
        json{{"ID", id_},
             {"Name", call_.service},
             {"Address", at.host},
             {"Port", at.port},
             {"Meta", meta},
             {"Weights", {{"Passing", std::max(std::lround(one.weight), 1L)}, {"Warning", 1}}},
             {"Check",
              {{"CheckID", id_},
               {"TTL", std::to_string(whole_seconds(ttl_)) + "s"},
               {"DeregisterCriticalServiceAfter", "1m"}}}});
  }

  http_api& api_;
  registry_calls::add call_;
  duration ttl_;
  std::string id_;
  std::optional<std::size_t> agent_;
  std::uint64_t token_number_ = 0;
};

/// From an element of /v1/health/service.
inline instance read_consul_instance(json const& entry) {
  json const& service = member(entry, "Service");
  json const& meta = member(service, "Meta");
  instance one{text_at(service, "Address"), 1, text_at(meta, "zone")};
  if (one.address.empty()) one.address = text_at(member(entry, "Node"), "Address");
  if (auto const port = static_cast<std::uint16_t>(number_at(service, "Port")); port != 0)
    one.address = adapters::to_text(peer_address{one.address, port});
  json const exact = parse_json(text_at(meta, "synod-weight"));
  if (exact.is_number() && exact.get<double>() > 0) {
    one.weight = exact.get<double>();
  } else {
    one.weight = static_cast<double>(
        std::max(number_at(member(service, "Weights"), "Passing"), std::uint64_t{1}));
    if (one.zone.empty()) one.zone = text_at(member(member(entry, "Node"), "Meta"), "zone");
  }
  for (int part = 0;; ++part) {
    std::string const text = text_at(meta, "synod-metadata-" + std::to_string(part));
    if (text.empty()) break;
    one.metadata += text;
  }
  one.metadata = percent_decoded(one.metadata);
  return one;
}

/// Consul's weights go up to 65,535. If one exceeds ours, all are scaled down.
inline instance_list read_consul_instances(json const& entries) {
  std::map<std::string, std::pair<std::uint64_t, instance>> newest;
  for (json const& each : entries) {
    instance const one = read_consul_instance(each);
    std::uint64_t const created = number_at(member(each, "Service"), "CreateIndex");
    if (one.address.empty()) continue;
    if (auto& listed = newest[one.address]; created >= listed.first) listed = {created, one};
  }
  double const limit = coordination::registry_machine{}.max_weight;
  double heaviest = limit;
  for (auto const& each : newest) heaviest = std::max(heaviest, each.second.second.weight);
  std::vector<instance> all;
  for (auto& each : newest) {
    instance& one = all.emplace_back(std::move(each.second.second));
    one.weight = std::clamp(one.weight * (limit / heaviest), 0.001, limit);
  }
  return with_version(std::move(all));
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
