// SPDX-License-Identifier: BSL-1.0
// A lock as client-go's leader election takes it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/adapters/kubernetes/detail/lease_objects.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class kubernetes_lock final : public claim {
 public:
  kubernetes_lock(lease_objects& leases, lock_request request)
      : leases_(leases),
        request_(std::move(request)),
        identity_(percent_encoded(leases.api.in.clock.identity().host) + "_" + random_uuid()) {}

  task<call_status> take(call_scope& scope) override {
    lease_watch changes = leases_.watch(request_.name);
    for (;;) {
      auto found = co_await leases_.read(scope, request_.name);
      if (!found) co_return found.status();
      if (found->holder() == identity_) co_return granted(*found);
      auto const seen = leases_.seen(request_.name);
      duration const left = std::max(seen.expires, seen.blocked_until) - scope.now();
      if (left != duration{}) {
        // A process that only tries once would otherwise never get the lock of a dead holder.
        bool const may_be_dead = !found->holder().empty() && found->seems_expired() &&
                                 observed_.value_or(seen.record) == seen.record;
        if (!request_.waits && !may_be_dead) co_return call_status::busy;
        observed_ = seen.record;
        // A waiter outlasts denials, so one that could never get the lock must fail now.
        if (request_.waits && !has_waited && !found->whole.is_null()) {
          bool const may_write = co_await leases_.may_replace(scope, request_.name, found->whole);
          if (!may_write) co_return call_status::permission_denied;
          has_waited = true;
          continue;
        }
        has_waited = request_.waits;
        warn_of_shorter_duration(*found);
        scope.allow({left.ns + seconds(5).ns});
        co_await changes.await_change(scope, found->version(), left);
        continue;
      }
      if (found->whole.is_null()) {
        found = co_await leases_.create(scope, request_.name);
      } else {
        found = co_await acquire(scope, *found, seen.highest_token);
        if (found) co_return granted(*found);
      }
      if (!found && found.status() != call_status::conflict) co_return found.status();
    }
  }
  task<call_status> renew(call_scope& scope) override { return update(scope, nullptr); }
  task<call_status> proclaim(call_scope& scope, std::string const& value) override {
    return update(scope, &value);
  }
  task<call_status> await_loss(call_scope& scope) override {
    lease_watch changes = leases_.watch(request_.name);
    while (scope.is_active()) {
      if (!changes.is_open() && !leases_.api.has_spare_watch()) {
        co_await scope.sleep(request_.ttl);
        continue;
      }
      auto const found = co_await leases_.read(scope, request_.name);
      if (!found) co_return found.status();
      if (found->holder() != identity_) co_return call_status::lease_expired;
      co_await changes.await_change(scope, found->version(), no_timeout);
    }
    co_return scope.status();
  }
  task<call_status> give_back(call_scope& scope) override {
    while (!attempted_version_.empty()) {
      auto const found = co_await leases_.read(scope, request_.name);
      if (!found) co_return found.status();
      json whole = found->whole;
      if (found->holder() == identity_) {
        whole["spec"]["holderIdentity"] = "";
        annotations(whole).erase(lease_object::value_annotation);
      } else if (found->version() == attempted_version_) {
        annotations(whole)["synod-withdrawn"] = identity_;  // so that a delayed request conflicts
      } else {
        break;
      }
      auto const written = co_await leases_.replace(scope, request_.name, whole);
      if (written.status() != call_status::conflict) co_return written.status();
    }
    co_return call_status::done;
  }

 private:
  static json& annotations(json& whole) {
    return object_at(object_at(whole, "metadata"), "annotations");
  }
  void set_value(json& whole, std::string const& value) const {
    annotations(whole)[lease_object::value_annotation] = identity_ + " " + percent_encoded(value);
  }
  void warn_of_shorter_duration(lease_object const& held) const {
    if (held.holder().empty() || held.value() != held.holder() || held.period() >= request_.ttl)
      return;
    leases_.api.in.errors.report(
        "the TTL of " + request_.name +
        " exceeds another client's lease duration; an old client-go would take over too early");
  }
  call_status granted(lease_object const& ours) {
    token = ours.token();
    latest_ = ours;
    return call_status::done;
  }
  task<reply<lease_object>> acquire(call_scope& scope, lease_object const& vacant,
                                    std::uint64_t highest_token) {
    std::uint64_t const last =
        highest_token >> 31 == vacant.token() >> 31 ? highest_token : vacant.token();
    std::uint64_t const transitions =
        std::max(last & lease_object::max_transitions, vacant.transitions_floor()) + 1;
    if (transitions > lease_object::max_transitions)
      co_return leases_.api.in.fail(call_status::overflow,
                                    "leaseTransitions is at its maximum; delete the Lease");
    json whole = vacant.whole;
    json& spec = object_at(whole, "spec");
    spec["holderIdentity"] = identity_;
    // client-go overlooks a second renewal within one second.
    spec["leaseDurationSeconds"] =
        std::min<std::uint64_t>(whole_seconds(request_.ttl) + 1, INT32_MAX);
    spec["leaseTransitions"] = transitions;
    spec["acquireTime"] = spec["renewTime"] = micro_time_now();
    set_value(whole, request_.value);
    attempted_version_ = vacant.version();
    renewed_at = scope.now();
    co_return co_await leases_.replace(scope, request_.name, whole);
  }
  task<call_status> update(call_scope& scope, std::string const* value) {
    for (;;) {
      instant const sent = scope.now();
      json whole = latest_.whole;
      std::string const stamp = micro_time_now();
      whole["spec"]["renewTime"] = stamp;
      if (value != nullptr) set_value(whole, *value);
      auto found = co_await leases_.replace(scope, request_.name, whole);
      bool const is_written = found.done();
      if (found.status() == call_status::conflict)
        found = co_await leases_.read(scope, request_.name);
      if (!found) co_return found.status();
      if (found->holder() != identity_) co_return call_status::lease_expired;
      latest_ = *found;
      // A conflict may be with an earlier copy of this request.
      bool const is_applied = text_at(found->spec(), "renewTime") == stamp &&
                              (value == nullptr || found->value() == *value);
      if (!is_written && !is_applied) continue;
      renewed_at = std::max(renewed_at, sent);
      co_return call_status::done;
    }
  }

  lease_objects& leases_;
  lock_request request_;
  std::string identity_;
  std::string attempted_version_;
  lease_object latest_;
  std::optional<std::string> observed_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
