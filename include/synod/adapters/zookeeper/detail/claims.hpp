// SPDX-License-Identifier: BSL-1.0
// Lock requests and registrations as ephemeral nodes, named as Curator names them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/contenders.hpp"
#include "synod/adapters/zookeeper/detail/ensemble.hpp"
#include "synod/adapters/zookeeper/detail/reader.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// An ephemeral sequential node under `parent`. Alone, it is a registration.
class zookeeper_node : public claim {
 public:
  using verb = zookeeper_request::verb;

  zookeeper_node(zookeeper_ensemble& servers, std::string parent, std::string mark,
                 std::string data, duration ttl)
      : servers_(servers),
        parent_(std::move(parent)),
        ttl_(ttl),
        mark_(std::move(mark)),
        data_(std::move(data)) {}

  task<call_status> take(call_scope& scope) override {
    for (;;) {
      auto const connected = co_await servers_.connect(scope, ttl_);
      if (!connected) co_return connected.status();
      if (std::exchange(session_, *connected) != *connected) forget_node();
      if (zookeeper_ensemble::ttl_within(session_->timeout().value_or(no_timeout)) < ttl_)
        co_return call_status::lease_expired;
      call_status status = co_await create(scope);
      if (status == call_status::done) status = co_await await_turn(scope);
      if (!scope.is_active() || status != call_status::lease_expired) co_return status;
      forget_node();
    }
  }
  task<call_status> renew(call_scope& scope) override {
    instant const sent = scope.now();
    auto const found = co_await servers_.call(scope, *session_, verb::confirm, path());
    if (!found) co_return found.status();
    if (found->code != ZOK) co_return call_status::lease_expired;
    renewed_at = std::max(renewed_at, sent);
    co_return call_status::done;
  }
  task<call_status> await_loss(call_scope& scope) override {
    for (;;) {
      zookeeper_reader reader(servers_, *session_, true);
      auto const found = co_await reader.read(scope, verb::get, path());
      if (!found) co_return found.status();
      if (found->code != ZOK) co_return call_status::lease_expired;
      co_await reader.await_change(scope);
    }
  }
  task<call_status> give_back(call_scope& scope) override {
    call_status status = co_await resolve(scope);
    if (status == call_status::done && !child_.empty()) status = co_await erase(scope, path());
    if (status == call_status::done && !companion_.empty())
      status = co_await erase(scope, companion_);
    co_return status == call_status::lease_expired ? call_status::done : status;
  }

 protected:
  /// `lease_expired` makes `take` start over.
  virtual task<call_status> await_turn(call_scope&) { co_return call_status::done; }

  zookeeper_ensemble& servers_;
  zookeeper_session_ptr session_;
  std::string parent_;
  std::string child_;
  std::string companion_;  ///< a node that goes with this one
  duration ttl_;

 private:
  std::string path() const { return parent_ + "/" + child_; }
  /// A node of an earlier session must never be taken for this one's.
  void forget_node() {
    child_.clear();
    is_in_doubt_ = false;
    stem_ = "_c_" + random_uuid() + mark_;
  }
  task<call_status> erase(call_scope& scope, std::string node) {
    auto const erased = co_await servers_.call(scope, *session_, verb::erase, std::move(node));
    co_return erased.status();
  }
  task<call_status> create(call_scope& scope) {
    // An earlier `take` may have created it.
    call_status const earlier = co_await resolve(scope);
    if (earlier != call_status::done || !child_.empty()) co_return earlier;
    zookeeper_request const request{verb::create, parent_ + "/" + stem_, data_,
                                    ZOO_EPHEMERAL_SEQUENTIAL};
    std::int64_t const known = servers_.highest_zxid();
    subscription unused;
    call_status status = call_status::done;
    while (status == call_status::done && child_.empty()) {
      renewed_at = scope.now();
      auto const created = co_await servers_.attempt(scope, *session_, request, unused);
      is_in_doubt_ = created.unknown();
      if (is_in_doubt_) {
        status = co_await resolve(scope);
      } else if (!created) {
        status = created.status();
      } else if (created->code == ZNONODE) {
        status = co_await servers_.create_parents(scope, *session_, request.path);
      } else if (created->code == ZOK) {
        child_ = created->data.substr(parent_.size() + 1);
        token = static_cast<std::uint64_t>(created->stat.czxid);
      } else {
        status = call_status::conflict;
      }
    }
    if (status == call_status::done) servers_.note_write(known, static_cast<std::int64_t>(token));
    co_return status;
  }
  /// Looks for the node after a lost response. The server rejects requests from a session's earlier
  /// connections, so it cannot appear later.
  task<call_status> resolve(call_scope& scope) {
    if (!is_in_doubt_) co_return call_status::done;
    auto const synced = co_await servers_.call(scope, *session_, verb::sync, parent_);
    if (!synced) co_return synced.status();
    auto const listed = co_await servers_.call(scope, *session_, verb::children, parent_);
    if (!listed) co_return listed.status();
    for (std::string const& each : listed->children) {
      if (!each.starts_with(stem_)) continue;
      auto const found = co_await servers_.call(scope, *session_, verb::get, parent_ + "/" + each);
      if (!found) co_return found.status();
      if (found->code == ZOK) child_ = each;
      token = static_cast<std::uint64_t>(found->stat.czxid);
    }
    is_in_doubt_ = false;
    co_return call_status::done;
  }

  std::string mark_;
  std::string data_;
  std::string stem_;
  bool is_in_doubt_ = false;
};

/// Where a leader's later values are. Changing its own node would use up the watch of the next
/// `LeaderLatch`, which would then never lead.
inline std::string proclaimed_values(std::string const& lock_path) {
  return lock_path + ".synod/values";
}

class zookeeper_lock final : public zookeeper_node {
 public:
  zookeeper_lock(zookeeper_ensemble& servers, std::string const& lock_path,
                 lock_request const& request)
      : zookeeper_node(servers, lock_path, request.is_election ? "-latch-" : "-lock-",
                       request.value, request.ttl),
        waits_(request.waits) {}

  task<call_status> proclaim(call_scope& scope, std::string const& value) override {
    companion_ = proclaimed_values(parent_) + "/" + child_;
    zookeeper_request const creation{verb::create, companion_, value, ZOO_EPHEMERAL};
    zookeeper_request const change{verb::set, companion_, value};
    subscription unused;
    for (;;) {
      auto written = co_await servers_.call(scope, *session_, change, unused);
      if (written && written->code == ZNONODE)
        written = co_await servers_.call(scope, *session_, creation, unused);
      if (!written) co_return written.status();
      if (written->code == ZOK) break;
      call_status const status = co_await servers_.create_parents(scope, *session_, companion_);
      if (status != call_status::done) co_return status;
    }
    call_status const status = co_await renew(scope);
    // A concurrent resignation may have missed the new node.
    if (status == call_status::lease_expired) co_await give_back(scope);
    co_return status;
  }

 private:
  task<call_status> await_turn(call_scope& scope) override {
    if (contender_sequence(child_).value_or(INT32_MAX) >= INT32_MAX || mentions(child_, "--")) {
      co_return servers_.in.fail(call_status::overflow,
                                 "a lock's sequence numbers are used up; delete its node");
    }
    for (;;) {
      auto const listed = co_await servers_.call(scope, *session_, verb::children, parent_);
      if (!listed) co_return listed.status();
      std::vector<std::string> const queue = queue_of(listed->children);
      auto const mine = std::find(queue.begin(), queue.end(), child_);
      if (mine == queue.end()) co_return call_status::lease_expired;
      auto const recovery = co_await servers_.recovery_left(scope);
      if (!recovery) co_return recovery.status();
      if (mine == queue.begin() && *recovery == duration{}) co_return call_status::done;
      if (!waits_) co_return call_status::busy;
      has_waited = true;
      if (mine == queue.begin()) {
        co_await scope.sleep(*recovery);
        continue;
      }
      zookeeper_reader reader(servers_, *session_, true);
      auto const ahead = co_await reader.read(scope, verb::get, parent_ + "/" + *(mine - 1));
      if (!ahead) co_return ahead.status();
      if (ahead->code == ZOK) co_await reader.await_change(scope);
    }
  }

  bool waits_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
