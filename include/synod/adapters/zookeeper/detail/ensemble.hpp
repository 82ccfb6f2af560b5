// SPDX-License-Identifier: BSL-1.0
// A client's sessions, and requests that are repeated after a lost connection.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/contenders.hpp"
#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/zookeeper/detail/session.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Claims with the same TTL share a session. For the client's thread.
class zookeeper_ensemble {
 public:
  using verb = zookeeper_request::verb;
  /// Of operations that hold nothing.
  static constexpr duration default_ttl = seconds(10);

  zookeeper_ensemble(environment& surroundings, zookeeper_options options)
      : in(surroundings), options_(std::move(options)) {
    std::size_t const slash = std::min(options_.endpoints.find('/'), options_.endpoints.size());
    root_ = options_.endpoints.substr(slash);
    if (root_ == "/") root_.clear();
    bool is_valid = root_.empty() || is_path(root_.substr(1));
    for (std::string const& each : split(options_.endpoints.substr(0, slash), ',')) {
      auto const address = parse_peer_address(each);
      is_valid = is_valid && address && address->port != 0 && each.find_first_of("@ ") == each.npos;
      // The C client takes IPv6 addresses without brackets.
      if (is_valid)
        hosts_.append(hosts_.empty() ? "" : ",")
            .append(address->host)
            .append(":")
            .append(std::to_string(address->port));
    }
    // The text is not repeated: a URL may contain a password.
    if (!is_valid) throw service_error("endpoints: expected HOST:PORT[,HOST:PORT...][/PATH]");
    if (options_.user.empty() && !options_.password.empty())
      throw service_error("user: must be set if password is");
    if (mentions(options_.user, ":")) throw service_error("user: must not contain ':'");
  }

  environment& in;

  void close() {
    for (auto const& each : sessions_) each.second.session->close();
    sessions_.clear();
    retired_.clear();
  }

  /// Empty if ZooKeeper cannot store the name, or it would be taken for a lock request.
  std::string path_of(std::string_view name) const {
    if (name.starts_with('/')) name.remove_prefix(1);
    if (!is_path(name) || !queue_of(split(name, '/')).empty()) return {};
    return root_ + "/" + std::string(name);
  }

  /// A session lasts half as long again as its claims' TTL: the leader learns of a follower's
  /// contacts only with a delay, or never.
  static duration ttl_within(duration timeout) { return {timeout.ns / 3 * 2}; }

  /// A connected session that was requested for this TTL.
  task<reply<zookeeper_session_ptr>> connect(call_scope& scope, duration ttl = default_ttl) {
    while (scope.is_active()) {
      zookeeper_session_ptr const session = session_for(ttl);
      call_status const status = co_await await_connection(scope, *session);
      if (status == call_status::done) co_return session;
      if (status != call_status::lease_expired) co_return status;
      co_await scope.sleep(milliseconds(100));
    }
    co_return scope.status();
  }

  task<reply<duration>> negotiate_ttl(call_scope& scope, duration requested) {
    // A shortened TTL has a session of its own, to which the server may grant something else again.
    for (duration ttl = requested;;) {
      auto const session = co_await connect(scope, ttl);
      if (!session) co_return session.status();
      auto const timeout = (*session)->timeout();
      if (!timeout) continue;
      if (ttl_within(*timeout) >= ttl) co_return ttl;
      ttl = ttl_within(*timeout);
    }
  }
  /// How long a holder may still rely on a lock that a restore has removed.
  task<reply<duration>> recovery_left(call_scope& scope) {
    if (in.has_seen_restore() && longest_ttl_ == duration{}) {
      auto const longest = co_await negotiate_ttl(scope, hours(24));
      if (!longest) co_return longest;
      longest_ttl_ = *longest;
    }
    co_return in.recovery_left(longest_ttl_);
  }

  /// One attempt. `lease_expired` if the session has ended; `unknown` if the response was lost, or
  /// the scope has ended while the request was in flight.
  task<reply<zookeeper_response>> attempt(call_scope& scope, zookeeper_session& session,
                                          zookeeper_request const& request, subscription& link) {
    call_status const status = co_await await_connection(scope, session);
    if (status != call_status::done) co_return status;
    auto const exchange = session.send(request, link);
    co_return co_await outcome_of(scope, session, *exchange);
  }
  task<reply<zookeeper_response>> outcome_of(call_scope& scope, zookeeper_session& session,
                                             zookeeper_exchange& exchange) {
    // The C client keeps a request that it could not send until it has reconnected.
    while (scope.is_active() && !session.has_ended() && !exchange.finished.is_cancelled())
      co_await scope.wait(exchange.finished, milliseconds(250));
    if (!exchange.finished.is_cancelled()) co_return call_status::unknown;
    call_status const status = status_of(exchange.response.code);
    if (status == call_status::done) co_return std::move(exchange.response);
    in.errors.report(text_of(exchange.response.code));
    if (status == call_status::unknown) co_await scope.sleep(milliseconds(20));
    co_return status;
  }
  /// For a request that may be repeated. Never `unknown`.
  task<reply<zookeeper_response>> call(call_scope& scope, zookeeper_session& session,
                                       zookeeper_request const& request, subscription& link) {
    for (;;) {
      auto response = co_await attempt(scope, session, request, link);
      if (!response.unknown()) co_return response;
    }
  }
  task<reply<zookeeper_response>> call(call_scope& scope, zookeeper_session& session, verb what,
                                       std::string path) {
    zookeeper_request const request{what, std::move(path)};
    subscription unused;
    co_return co_await call(scope, session, request, unused);
  }

  /// Creates the parents of `path` as containers, which the server removes once they are empty.
  task<call_status> create_parents(call_scope& scope, zookeeper_session& session,
                                   std::string path) {
    zookeeper_request const request{verb::create, path.substr(0, path.rfind('/')), "",
                                    ZOO_CONTAINER};
    subscription unused;
    while (!request.path.empty()) {
      auto const created = co_await call(scope, session, request, unused);
      if (!created || created->code != ZNONODE) co_return created.status();
      call_status const status = co_await create_parents(scope, session, request.path);
      if (status != call_status::done) co_return status;
    }
    co_return call_status::done;
  }

  std::int64_t highest_zxid() const noexcept { return highest_zxid_; }
  /// `known`: `highest_zxid` before the write was sent.
  void note_write(std::int64_t known, std::int64_t zxid) {
    if (zxid <= known) in.note_restore();
    highest_zxid_ = zxid <= known ? zxid : std::max(highest_zxid_, zxid);
  }

 private:
  struct used_session {
    zookeeper_session_ptr session;
    instant last_use;
  };

  static char const* text_of(int code) {
    if (code == ZBADARGUMENTS)
      return "the server cannot store this name; it must be UTF-8 below U+D800";
    if (code != ZNOAUTH) return ::zerror(code);
    return "not authenticated: the ACL of a node or of its parent excludes this user; create "
           "parents that several users share beforehand";
  }
  static call_status status_of(int code) {
    switch (code) {
      case ZOK:
      case ZNONODE:
      case ZNODEEXISTS:
      case ZBADVERSION: return call_status::done;
      case ZNOAUTH:
      case ZAUTHFAILED:
      case ZINVALIDACL:
      case ZSESSIONCLOSEDREQUIRESASLAUTH: return call_status::permission_denied;
      case ZBADARGUMENTS:
      case ZNOCHILDRENFOREPHEMERALS: return call_status::invalid_argument;
      case ZUNIMPLEMENTED:
      case ZEPHEMERALONLOCALSESSION: return call_status::not_supported;
      case quota_exceeded: return call_status::over_quota;
      default: return call_status::unknown;
    }
  }
  static constexpr int quota_exceeded = -125;  // the C client has no name for it

  zookeeper_session_ptr session_for(duration ttl) {
    instant const now = in.clock.now();
    std::uint64_t timeout = whole_seconds({std::min(ttl, hours(24)).ns / 2 * 3});
    // Each session has three threads, so further TTLs share longer ones.
    if (sessions_.size() >= 4 && !sessions_.contains(timeout)) timeout = std::bit_ceil(timeout);
    std::erase_if(retired_, [](auto const& each) { return each->is_closed(); });
    std::erase_if(sessions_, [&](auto const& each) {
      auto const& [session, last_use] = each.second;
      bool const is_idle =
          each.first != timeout && session.use_count() == 1 && now - last_use > seconds(60);
      if (!is_idle && !session->has_ended()) return false;
      session->close();
      retired_.push_back(session);
      return true;
    });
    used_session& found = sessions_[timeout];
    if (!found.session)
      found.session =
          std::make_shared<zookeeper_session>(in.clock, hosts_, options_, seconds(timeout));
    found.last_use = now;
    return found.session;
  }
  bool has_connected_session() const {
    return std::ranges::any_of(
        sessions_, [](auto const& each) { return each.second.session->timeout().has_value(); });
  }
  /// `lease_expired` if the session has ended.
  task<call_status> await_connection(call_scope& scope, zookeeper_session& session) {
    for (bool is_slow = false; scope.is_active();) {
      cancellation const change = session.next_state_change();
      if (session.is_rejected())
        co_return in.fail(call_status::permission_denied, "authentication failed");
      bool const has_ended = session.has_ended();
      bool const is_connected = !has_ended && session.timeout();
      // A session can expire while the others work.
      in.is_cut_off = !is_connected && !(has_ended && has_connected_session());
      if (is_connected) co_return call_status::done;
      if (has_ended || is_slow)
        in.errors.report(
            (session.is_unresolved() ? "cannot resolve a name in " : "no session with any of ") +
            hosts_);
      if (has_ended) {
        session.close();
        co_return call_status::lease_expired;
      }
      bool const has_changed = co_await scope.wait(change, milliseconds(250));
      is_slow = !has_changed;
    }
    co_return scope.status();
  }

  zookeeper_options options_;
  std::string hosts_;
  std::string root_;
  std::map<std::uint64_t, used_session> sessions_;  // by the timeout requested, in seconds
  std::vector<zookeeper_session_ptr> retired_;      // until they have closed
  std::int64_t highest_zxid_ = 0;
  duration longest_ttl_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
