// SPDX-License-Identifier: BSL-1.0
// Lease objects, and when their holders must be considered gone.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <map>
#include <string>
#include <utility>

#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/adapters/kubernetes/detail/lease_watch.hpp"
#include "synod/adapters/kubernetes/detail/objects.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// 0 if it is not a time in UTC. Fractions of a second are dropped.
inline std::uint64_t unix_seconds(std::string const& text) {
  std::tm parts{};
  if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) == nullptr) return 0;
  return static_cast<std::uint64_t>(std::max(::timegm(&parts), std::time_t{0}));
}
inline std::string micro_time_now() {
  auto const since_epoch = std::chrono::system_clock::now().time_since_epoch();
  auto const whole = static_cast<std::time_t>(since_epoch / std::chrono::seconds(1));
  std::tm parts{};
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S.", ::gmtime_r(&whole, &parts));
  auto const micros = since_epoch / std::chrono::microseconds(1) % 1'000'000;
  return text.data() + std::to_string(1'000'000 + micros).substr(1) + "Z";
}

struct lease_object {
  static constexpr std::uint64_t max_transitions = INT32_MAX;
  /// Holds the holder's identity, a space, and its value, percent-encoded.
  static constexpr char const* value_annotation = "synod-value";

  json whole;  ///< null if it does not exist

  json const& spec() const { return member(whole, "spec"); }
  std::string holder() const { return text_at(spec(), "holderIdentity"); }
  std::string version() const { return resource_version(whole); }
  duration period() const {
    return seconds(std::min(number_at(spec(), "leaseDurationSeconds"), max_transitions));
  }
  /// The creation time keeps tokens growing if the object is deleted.
  std::uint64_t token() const {
    std::uint64_t const created =
        unix_seconds(text_at(member(whole, "metadata"), "creationTimestamp"));
    return (created << 31) + std::min(number_at(spec(), "leaseTransitions"), max_transitions);
  }
  /// A Lease that is deleted and created within one second keeps its creation time. The server's
  /// version, however, has grown with each acquisition.
  std::uint64_t transitions_floor() const {
    if (!text_at(spec(), "acquireTime").empty()) return 0;
    return to_number<std::uint64_t>(version()).value_or(0) % (max_transitions / 2);
  }
  /// Another client's value is its identity.
  std::string value() const {
    std::string const text =
        text_at(member(member(whole, "metadata"), "annotations"), value_annotation);
    return text.starts_with(holder() + " ") ? percent_decoded(text.substr(holder().size() + 1))
                                            : holder();
  }
  /// By wall clocks, which may differ. It never decides that a lock is free.
  bool seems_expired() const {
    return unix_seconds(text_at(spec(), "renewTime")) + whole_seconds(period()) + 1 <
           static_cast<std::uint64_t>(std::time(nullptr));
  }
};

/// The server expires nothing. As in client-go, a holder is gone once this client has seen the same
/// record for the lease's duration. For the client's thread.
class lease_objects {
 public:
  struct observation {
    std::string record{};
    std::string uid{};
    std::uint64_t token = 0;
    std::uint64_t highest_token = 0;
    duration period{};
    instant changed_at{};
    instant expires{};
    instant blocked_until{};  ///< after a deletion or restore, which the holder may not know of
    bool is_alive = false;    ///< the holder was seen to write
  };

  lease_objects(http_api& to, std::string const& name_of_namespace)
      : api(to),
        collection_("/apis/coordination.k8s.io/v1/namespaces/" + name_of_namespace + "/leases") {}

  http_api& api;

  observation const& seen(std::string const& name) { return seen_[name]; }

  task<reply<lease_object>> read(call_scope& scope, std::string const& name) {
    http_request const request{"GET", collection_ + "/" + name};
    auto const found = co_await exchange(scope, name, request);
    co_return found.status() == call_status::not_found ? lease_object{} : found;
  }
  /// `conflict` if it has changed, which a lost copy of this request may have done.
  task<reply<lease_object>> replace(call_scope& scope, std::string const& name, json const& whole) {
    http_request const request{"PUT", collection_ + "/" + name, to_text(whole)};
    co_return co_await exchange(scope, name, request);
  }
  /// Without a holder, so that a delayed request does no harm.
  task<reply<lease_object>> create(call_scope& scope, std::string const& name) {
    json whole;
    object_at(whole, "metadata")["name"] = name;
    http_request const request{"POST", collection_, to_text(whole)};
    co_return co_await exchange(scope, name, request);
  }
  /// Asks without changing anything. False only if the server denies it.
  task<bool> may_replace(call_scope& scope, std::string const& name, json const& whole) {
    http_request const request{"PUT", collection_ + "/" + name + "?dryRun=All", to_text(whole)};
    auto const response = co_await api.send(scope, request);
    co_return response.status() != call_status::permission_denied;
  }
  lease_watch watch(std::string const& name) const {
    return {api, collection_ + "?fieldSelector=metadata.name%3D" + name};
  }

 private:
  task<reply<lease_object>> exchange(call_scope& scope, std::string const& name,
                                     http_request const& request) {
    instant const sent = scope.now();
    auto const response = co_await api.send(scope, request);
    if (!response) co_return response.status();
    if (response->status == 409) co_return call_status::conflict;
    lease_object found{parse_json(response->body)};
    bool const is_missing = text_at(found.whole, "reason") == "NotFound";
    if (is_missing && request.method != "GET")
      co_return api.reject(*response, call_status::not_found);
    if (is_missing) found.whole = nullptr;
    if (!is_missing && (!response->is_ok() || found.version().empty()))
      co_return api.reject(*response);
    observe(name, found, sent, scope.now());
    if (is_missing) co_return call_status::not_found;
    co_return found;
  }
  void observe(std::string const& name, lease_object const& found, instant sent, instant now) {
    forget_old(now);
    observation& known = seen_[name];
    std::string const uid = text_at(member(found.whole, "metadata"), "uid");
    std::string const record = uid + to_text(found.spec());
    if (record == known.record) return;
    // Concurrent responses can arrive out of order.
    bool const is_later = sent >= known.changed_at;
    bool const is_replaced = found.token() < known.token || uid != known.uid;
    if (is_later && known.token != 0 && is_replaced) {
      api.in.errors.report(
          "a Lease was deleted or restored; this client waits for its last holder");
      known.blocked_until = now + known.period;
    }
    known.token = is_later ? found.token() : std::max(known.token, found.token());
    if (is_later || found.token() == known.token) known.uid = uid;
    known.highest_token = std::max(known.highest_token, found.token());
    known.is_alive = !known.record.empty();
    known.record = record;
    known.changed_at = now;
    known.expires = found.holder().empty() ? now : now + found.period();
    // A released Lease keeps the duration of its last holder, whom this client may not have seen.
    if (!found.holder().empty() || known.period == duration{}) known.period = found.period();
  }
  void forget_old(instant now) {
    if (seen_.size() < next_sweep_) return;
    std::erase_if(seen_, [now](auto const& each) {
      return std::max(each.second.expires, each.second.blocked_until) + seconds(60) < now;
    });
    next_sweep_ = 2 * seen_.size() + 1000;
  }

  std::string collection_;
  std::map<std::string, observation> seen_;
  std::size_t next_sweep_ = 1000;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
