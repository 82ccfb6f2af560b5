// SPDX-License-Identifier: BSL-1.0
// A lock as `consul lock` takes it: the key NAME/.lock, acquired by a session.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/adapters/consul/detail/store.hpp"
#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

inline std::string consul_lock_key(std::string const& name) { return name + "/.lock"; }

/// Each request has its own session, so destroying that also invalidates delayed requests.
class consul_lock final : public claim {
 public:
  /// The longest lock delay. It protects a holder whose session ends early, as when its agent
  /// leaves.
  static constexpr duration max_ttl = seconds(60);

  consul_lock(consul_store& store, lock_request request)
      : store_(store), request_(std::move(request)), key_(consul_lock_key(request_.name)) {}

  task<call_status> take(call_scope& scope) override {
    for (std::uint64_t after = 0;;) {
      auto const found = co_await store_.read(scope, key_, std::exchange(after, 0));
      if (!found) co_return found.status();
      token = found->token;
      if (is_ours(*found)) co_return call_status::done;
      if (found->modify_index != 0 && found->flags != lock_flags)
        co_return store_.api.in.fail(call_status::conflict,
                                     "a lock's key has other data or a semaphore");
      duration pause = store_.api.in.recovery_left(max_ttl);
      if (!found->session.empty()) {
        after = found->query_index;
      } else if (pause == duration{}) {
        call_status const status = co_await acquire(scope, *found);
        if (status == call_status::conflict) continue;
        if (status != call_status::busy) co_return status;
        pause = milliseconds(500);  // nothing announces the end of a lock delay
      }
      if (!request_.waits) co_return call_status::busy;
      if (!has_waited && !found->session.empty()) {
        call_status const rights = co_await check_rights(scope);
        if (rights == call_status::permission_denied) co_return rights;
      }
      has_waited = true;
      co_await scope.sleep(pause);
    }
  }
  task<call_status> renew(call_scope& scope) override {
    call_status const status = co_await renew_session(scope);
    if (status != call_status::done || is_watched_) co_return status;
    auto const found = co_await store_.read(scope, key_);
    if (!found) co_return found.status();
    co_return is_ours(*found) ? call_status::done : call_status::lease_expired;
  }
  task<call_status> await_loss(call_scope& scope) override {
    for (std::uint64_t after = token; scope.is_active();) {
      if (!store_.api.has_spare_watch()) {
        co_await scope.sleep(request_.ttl);
        continue;
      }
      is_watched_ = true;
      auto const found = co_await store_.read(scope, key_, after);
      is_watched_ = false;
      if (!found) co_return found.status();
      if (!is_ours(*found)) co_return call_status::lease_expired;
      after = found->query_index;
    }
    co_return scope.status();
  }
  task<call_status> proclaim(call_scope& scope, std::string const& value) override {
    for (;;) {
      auto const found = co_await store_.read(scope, key_);
      if (!found) co_return found.status();
      if (!is_ours(*found)) co_return call_status::lease_expired;
      if (found->value == value) co_return call_status::done;
      json const operations = locking("check-index", found->modify_index, value);
      auto const written = co_await store_.transact(scope, operations);
      if (!written || written->is_ok()) co_return written.status();
      co_await scope.sleep(milliseconds(20));
    }
  }
  task<call_status> give_back(call_scope& scope) override {
    if (session_.empty()) co_return call_status::done;
    json const operations = unlocking();
    auto const erased = co_await store_.transact(scope, operations);
    http_request const request{"PUT", "/v1/session/destroy/" + session_};
    auto const destroyed = co_await store_.api.send(scope, request);
    co_return erased ? call_status::done : destroyed.status();
  }

 private:
  static constexpr std::uint64_t lock_flags = 0x2ddccbc058a50c18;

  bool is_ours(consul_entry const& entry) const {
    return !session_.empty() && entry.session == session_;
  }
  json locking(char const* condition, std::uint64_t index, std::string const& value) const {
    json const details{{"Session", session_}, {"Flags", lock_flags}, {"Value", to_base64(value)}};
    return json::array({consul_store::operation(condition, key_, json{{"Index", index}}),
                        consul_store::operation("lock", key_, details)});
  }
  json unlocking() const {
    return json::array({consul_store::operation("check-session", key_, json{{"Session", session_}}),
                        consul_store::operation("delete", key_)});
  }
  /// Without checks, since a failed one would end the session before its TTL.
  std::string session_settings() const {
    auto const ttl = whole_seconds(request_.ttl);
    return to_text(json{{"Name", "synod lock"},
                        {"TTL", std::to_string(std::max(ttl, std::uint64_t{10})) + "s"},
                        {"LockDelay", std::to_string(ttl) + "s"},
                        {"Behavior", "delete"},
                        {"Checks", json::array()},
                        {"NodeChecks", json::array()}});
  }

  /// A waiter outlasts denials, so one that could never get the lock must fail before it waits.
  task<call_status> check_rights(call_scope& scope) {
    // No lock has the first index of the log, so this writes nothing.
    http_request const request{"PUT", "/v1/kv/" + percent_encoded(key_) + "?cas=1"};
    auto const written = co_await store_.api.send(scope, request);
    if (!written) co_return written.status();
    co_return co_await prepare_session(scope);
  }
  /// `conflict` if the key must be read again, `busy` during a lock delay.
  task<call_status> acquire(call_scope& scope, consul_entry const& vacant) {
    call_status const status = co_await prepare_session(scope);
    if (status != call_status::done) co_return status;
    json const operations = locking(vacant.modify_index == 0 ? "check-not-exists" : "delete-cas",
                                    vacant.modify_index, request_.value);
    auto const response = co_await store_.transact(scope, operations);
    if (!response) co_return response.status();
    if (mentions(response->body, "lock delay") && !response->is_ok()) co_return call_status::busy;
    if (!response->is_ok()) {
      if (mentions(response->body, "invalid session")) session_.clear();
      co_return call_status::conflict;
    }
    json const outcome = parse_json(response->body);
    token = read_consul_entry(member(first_of(member(outcome, "Results")), "KV")).token;
    store_.note_index(token);
    co_return token != 0 ? call_status::done : store_.api.reject(*response);
  }
  task<call_status> prepare_session(call_scope& scope) {
    if (!session_.empty()) {
      call_status const status = co_await renew_session(scope);
      if (status != call_status::lease_expired || !scope.is_active()) co_return status;
    }
    renewed_at = scope.now();
    http_request const request{"PUT", "/v1/session/create", session_settings()};
    auto const created = co_await store_.api.send(scope, request);
    if (!created) co_return created.status();
    session_ = percent_encoded(text_at(parse_json(created->body), "ID"));
    co_return session_.empty() ? store_.api.reject(*created) : call_status::done;
  }
  task<call_status> renew_session(call_scope& scope) {
    instant const sent = scope.now();
    http_request const request{"PUT", "/v1/session/renew/" + session_};
    auto const renewed = co_await store_.api.send(scope, request);
    if (!renewed) co_return renewed.status();
    if (!renewed->is_ok()) co_return call_status::lease_expired;
    renewed_at = std::max(renewed_at, sent);
    co_return call_status::done;
  }

  consul_store& store_;
  lock_request request_;
  std::string key_;
  std::string session_;
  bool is_watched_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
