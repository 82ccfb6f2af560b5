// SPDX-License-Identifier: BSL-1.0
// The services Lock and Election. They use the keys of clientv3's recipes: each request is a leased
// key NAME/LEASE, and the one with the lowest create revision wins.
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/key_values.hpp"
#include "synod/coordination/detail/store_claim.hpp"

namespace synod_etcd {

namespace {

using synod::call_status;
using stored = synod::reply<mvcc::store_result>;

synod::lease_id lease_of(std::int64_t id) { return {static_cast<std::uint64_t>(id)}; }

store_calls::compare was_created_at(std::string const& key, std::int64_t revision) {
  store_calls::compare condition = store_calls::is_missing(key);
  condition.target = store_calls::compare_target::create_revision;
  condition.number = revision;
  return condition;
}

store_calls::range queue_of(std::string const& name, std::int64_t limit) {
  return {.keys = synod::coordination::prefix(name + "/"),
          .limit = limit,
          .sort_by = store_calls::sort_target::create_revision};
}

template <class Response = pb::HeaderResponse>
void respond_at(member const& node, rpc& call, std::int64_t revision, Response response = {}) {
  node.fill(*response.mutable_header(), revision);
  call.respond(response);
}

/// Reads the store and waits for its changes while a call is open, also across elections.
class key_follower : public std::enable_shared_from_this<key_follower> {
 public:
  key_follower(member& node, rpc_ptr call) : node_(node), call_(std::move(call)) {}
  key_follower(key_follower const&) = delete;
  key_follower& operator=(key_follower const&) = delete;
  virtual ~key_follower() = default;

 protected:
  virtual void read() = 0;

  /// Calls `read` again after a failure that may pass.
  void query(store_calls::range const& range, std::function<void(mvcc::store_result&)> then) {
    node_.calls().submit(range, [self = shared_from_this(), next = std::move(then)](stored found) {
      if (!self->call_->is_open()) return;
      if (!found) return self->retry(found.status());
      auto result = *std::move(found);
      next(result);
    });
  }
  void await_change(mvcc::key_range keys, std::int64_t revision) {
    node_.calls().submit(
        store_calls::watch{std::move(keys), {revision + 1}, store_calls::watch_mode::wait},
        [self = shared_from_this()](synod::reply<store_calls::watch_page> const& page) {
          if (self->call_->is_open()) page ? self->read() : self->retry(page.status());
        });
  }

  member& node_;
  rpc_ptr call_;

 private:
  void retry(call_status why) {
    if (!synod::detail::is_transient(why)) return call_->finish(status_of(why));
    node_.after(std::chrono::milliseconds{50}, [self = shared_from_this()] { self->read(); });
  }
};

/// A call of Lock or Campaign. Its key is removed if the call ends before its turn.
class contender final : public key_follower {
 public:
  using winner = std::function<void(pb::LeaderKey const&, std::int64_t revision)>;

  contender(member& node, rpc_ptr call, std::string name, std::optional<std::string> value,
            winner then)
      : key_follower(node, std::move(call)), value_(std::move(value)), then_(std::move(then)) {
    mine_.set_name(std::move(name));
  }

  /// As in etcd, a request without a lease gets one of 60 s that nobody renews.
  void start(std::int64_t lease) {
    if (lease != 0) return enqueue(lease);
    node_.submit(*call_, lease_calls::grant{{}, synod::seconds(60)},
                 [self = me()](auto const& granted) {
                   granted ? self->enqueue(static_cast<std::int64_t>(granted->id.value))
                           : self->call_->finish(status_of(granted.status()));
                 });
  }

 private:
  std::shared_ptr<contender> me() {
    return std::static_pointer_cast<contender>(shared_from_this());
  }

  void enqueue(std::int64_t lease) {
    mine_.set_lease(lease);
    mine_.set_key(mine_.name() + "/" + synod::coordination::detail::lease_in_hex(lease_of(lease)));
    store_calls::put const put{mine_.key(), value_.value_or(""), lease_of(lease)};
    store_calls::txn request{
        {store_calls::is_missing(mine_.key())}, {put}, {store_calls::range{{mine_.key()}}}};
    if (value_) request.otherwise.emplace_back(put);
    node_.submit(*call_, request,
                 [self = me()](stored const& outcome) { self->on_enqueued(outcome); });
  }
  void on_enqueued(stored const& outcome) {
    if (!outcome) {
      if (!outcome.not_done()) withdraw();
      return call_->finish(status_of(outcome.status()));
    }
    is_new_ = outcome->succeeded;
    if (is_new_) mine_.set_rev(outcome->revision);
    if (!call_->is_open()) return withdraw();
    call_->on_close([weak = weak_from_this(), &node = node_] {
      if (auto const self = std::static_pointer_cast<contender>(weak.lock());
          self && !self->has_won_)
        node.after({}, [self] { self->withdraw(); });
    });
    if (is_new_) return read();
    query({{mine_.key()}}, [self = me()](mvcc::store_result& found) {
      if (!found.items.empty()) self->mine_.set_rev(found.items.front().create_revision);
      self->read();
    });
  }
  // Reads its own key and the one before it.
  void read() override {
    if (mine_.rev() == 0) return enqueue(mine_.lease());
    store_calls::range queue = queue_of(mine_.name(), 2);
    queue.descending = true;
    queue.max_create_revision = mine_.rev();
    query(queue, [self = me()](mvcc::store_result& found) { self->advance(found); });
  }
  void advance(mvcc::store_result const& found) {
    if (found.items.empty() || found.items.front().key != mine_.key())
      return call_->finish({status_code::unknown, "mutex: session is expired"});
    if (found.items.size() > 1) return await_change({found.items[1].key}, found.revision);
    if (found.more || found.rest)
      return await_change(queue_of(mine_.name(), 0).keys, found.revision);
    has_won_ = true;
    then_(mine_, found.revision);
  }
  // A key from an earlier call stays, since that call may hold the lock.
  void withdraw() {
    if (!is_new_) return;
    store_calls::txn request{.then = {store_calls::erase{{mine_.key()}}}};
    if (mine_.rev() != 0) request.compares = {was_created_at(mine_.key(), mine_.rev())};
    node_.calls().submit(store_calls::erase_txn{request}, [self = me()](stored const& outcome) {
      if (self->mine_.rev() != 0 && synod::detail::is_transient(outcome.status()))
        self->node_.after(std::chrono::milliseconds{500}, [self] { self->withdraw(); });
    });
  }

  pb::LeaderKey mine_;
  std::optional<std::string> value_;
  winner then_;
  bool is_new_ = false;
  bool has_won_ = false;
};

/// Reports the leader, and each change of it or its value. Short-lived states may be skipped.
class leader_observer final : public key_follower, public stream_handler {
 public:
  using key_follower::key_follower;

  void on_request(message& request) override {
    if (name_) return;
    name_ = static_cast<pb::LeaderRequest&>(request).name();
    read();
  }
  void on_writable() override {
    if (std::exchange(is_blocked_, false)) read();
  }

 private:
  void read() override {
    is_blocked_ = !call_->is_writable();
    if (is_blocked_) return;
    query(queue_of(*name_, 1), [self = shared_from_this(), this](mvcc::store_result& found) {
      if (found.items.empty()) return await_change(queue_of(*name_, 0).keys, found.revision);
      std::string const key = found.items.front().key;
      if (std::exchange(reported_, found.items.front().mod_revision) !=
          found.items.front().mod_revision) {
        pb::LeaderResponse response;
        node_.fill(*response.mutable_header(), found.revision);
        move_item(found.items.front(), *response.mutable_kv());
        call_->write(response);
      }
      await_change({key}, found.revision);
    });
  }

  std::optional<std::string> name_;
  std::int64_t reported_ = 0;
  bool is_blocked_ = false;
};

void serve_lock(member& node, pb::LockRequest const& request, rpc_ptr const& call) {
  auto const won = [&node, call](pb::LeaderKey const& key, std::int64_t revision) {
    pb::LockResponse response;
    response.set_key(key.key());
    respond_at(node, *call, revision, std::move(response));
  };
  std::make_shared<contender>(node, call, request.name(), std::nullopt, won)
      ->start(request.lease());
}

void serve_campaign(member& node, pb::CampaignRequest const& request, rpc_ptr const& call) {
  if (request.ByteSizeLong() > node.settings().max_request_bytes)
    return call->finish(errors::request_too_large);
  auto const won = [&node, call](pb::LeaderKey const& key, std::int64_t revision) {
    pb::CampaignResponse response;
    *response.mutable_leader() = key;
    respond_at(node, *call, revision, std::move(response));
  };
  std::make_shared<contender>(node, call, request.name(), request.value(), won)
      ->start(request.lease());
}

auto responds_with_header(member& node, rpc_ptr const& call,
                          char const* if_not_succeeded = nullptr) {
  return [&node, call, if_not_succeeded](stored const& outcome) {
    if (!outcome) return call->finish(status_of(outcome.status()));
    if (if_not_succeeded != nullptr && !outcome->succeeded)
      return call->finish({status_code::unknown, if_not_succeeded});
    respond_at(node, *call, outcome->revision);
  };
}

void serve_unlock(member& node, pb::UnlockRequest const& request, rpc_ptr const& call) {
  if (request.key().empty()) return call->finish(errors::empty_key);
  node.submit(*call, store_calls::erase{{request.key()}}, responds_with_header(node, call));
}

bool lacks_leader(pb::LeaderKey const& leader, rpc& call) {
  if (leader.key().empty())
    call.finish({status_code::unknown, R"("leader" field must be provided)"});
  return leader.key().empty();
}

void serve_proclaim(member& node, pb::ProclaimRequest const& request, rpc_ptr const& call) {
  pb::LeaderKey const& leader = request.leader();
  if (lacks_leader(leader, *call)) return;
  if (request.ByteSizeLong() > node.settings().max_request_bytes)
    return call->finish(errors::request_too_large);
  if (leader.rev() == 0) return call->finish({status_code::unknown, "election: not leader"});
  node.submit(
      *call,
      store_calls::txn{{was_created_at(leader.key(), leader.rev())},
                       {store_calls::put{leader.key(), request.value(), lease_of(leader.lease())}}},
      responds_with_header(node, call, "election: not leader"));
}

void serve_resign(member& node, pb::ResignRequest const& request, rpc_ptr const& call) {
  pb::LeaderKey const& leader = request.leader();
  if (lacks_leader(leader, *call)) return;
  store_calls::txn const removal{{was_created_at(leader.key(), leader.rev())},
                                 {store_calls::erase{{leader.key()}}}};
  node.submit(*call, store_calls::erase_txn{removal}, responds_with_header(node, call));
}

void serve_leader(member& node, pb::LeaderRequest const& request, rpc_ptr const& call) {
  node.submit(*call, queue_of(request.name(), 1), [&node, call](stored found) {
    if (!found) return call->finish(status_of(found.status()));
    auto result = *std::move(found);
    if (result.items.empty()) return call->finish({status_code::unknown, "election: no leader"});
    pb::LeaderResponse response;
    move_item(result.items.front(), *response.mutable_kv());
    respond_at(node, *call, result.revision, std::move(response));
  });
}

}  // namespace

void add_concurrency(routes& to, member& node) {
  auto const bound = [&](auto handler) { return std::bind_front(handler, std::ref(node)); };
  std::string const election = "/v3electionpb.Election/";
  to.add_unary<pb::LockRequest>("/v3lockpb.Lock/Lock", {"/lock/lock"}, bound(serve_lock));
  to.methods.back().may_wait = true;
  to.add_unary<pb::UnlockRequest>("/v3lockpb.Lock/Unlock", {"/lock/unlock"}, bound(serve_unlock));
  to.add_unary<pb::CampaignRequest>(election + "Campaign", {"/election/campaign"},
                                    bound(serve_campaign));
  to.methods.back().may_wait = true;
  to.add_unary<pb::ProclaimRequest>(election + "Proclaim", {"/election/proclaim"},
                                    bound(serve_proclaim));
  to.add_unary<pb::ResignRequest>(election + "Resign", {"/election/resign"}, bound(serve_resign));
  to.add_unary<pb::LeaderRequest>(election + "Leader", {"/election/leader"}, bound(serve_leader));
  to.methods.push_back({.path = election + "Observe",
                        .json_paths = {"/election/observe"},
                        .request_type = &pb::LeaderRequest::default_instance(),
                        .open_stream = [&node](rpc_ptr const& call) {
                          return std::make_shared<leader_observer>(node, call);
                        }});
}

}  // namespace synod_etcd
