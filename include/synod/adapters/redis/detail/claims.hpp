// SPDX-License-Identifier: BSL-1.0
// A client's leases and locks. Each new connection makes Redis agree with these tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/redis/detail/session.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/lock_calls.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Used in the loop's thread.
class redis_claims {
 public:
  template <class T>
  using completion = synod::detail::completion<T>;

  redis_claims(runtime::client_loop& loop, redis_session& session)
      : loop_(loop), session_(session) {
    session.before_hello = [this](redis_command& hello) { list_leases(hello); };
    session.after_hello = [this](redis_response const& hello) { on_connected(hello); };
  }
  /// After the session has stopped.
  void stop() {
    unsubscribe();
    for (auto const& id : claim_ids()) give_up(id, call_status::not_running);
    claims_.clear();
  }

  void grant(duration ttl, call_options const& options, completion<lease_id> const& then) {
    if (ttl == duration{} || session_.is_too_long(ttl)) return then(call_status::invalid_ttl);
    if (session_.is_full() || session_.is_full(leases_.size()))
      return then(call_status::overloaded);
    lease_id const id{first_lease_ + lease_count_++};
    session_.send(redis_effect::none, {"grant", redis_id(id.value), redis_time(ttl)}, options,
                  [=, this, sent = now()](response const& granted) {
                    if (!granted) return then(granted.status());
                    leases_[redis_id(id.value)] = {ttl, sent + ttl};
                    schedule_heartbeat();
                    then(id);
                  });
  }
  void renew(lease_id id, call_options const& options, completion<void> const& then) {
    std::string const key = redis_id(id.value);
    if (!leases_.contains(key)) return then(call_status::lease_expired);
    duration const ttl = leases_[key].ttl;
    session_.send(redis_effect::repeatable, {"renew", key, redis_time(ttl)}, options,
                  [=, this, sent = now()](response const& renewed) {
                    if (renewed.status() == call_status::lease_expired) forget(key);
                    if (!leases_.contains(key)) return then(call_status::lease_expired);
                    if (renewed) leases_[key].end = sent + ttl;
                    then(renewed.status());
                  });
  }
  void revoke(lease_id id, call_options const& options, completion<void> const& then) {
    forget(redis_id(id.value));
    session_.send(redis_effect::recorded, {"revoke", redis_id(id.value)}, options,
                  [then](response const& revoked) { then(revoked.status()); });
  }

  void acquire(lease const& owner, coordination::lock_calls::acquire const& call,
               call_options const& options, completion<std::uint64_t> const& then) {
    std::string const key = redis_id(owner.id().value);
    bool const is_ours = owner.id().value - first_lease_ < lease_count_;
    if (!is_ours) return then(call_status::invalid_argument);
    if (!leases_.contains(key)) owner.abandon();
    if (!owner.is_held()) return then(call_status::lease_expired);
    if (options.cancel && options.cancel->is_cancelled()) return then(call_status::cancelled);
    bool const waits = call.max_wait != duration{};
    duration const timeout = options.timeout.value_or(
        waits ? clamped_duration{synod::detail::no_timeout} : session_.options.call_timeout);
    if (timeout == duration{}) return then(call_status::timed_out);
    if (session_.is_full(claims_.size())) return then(call_status::overloaded);
    std::string const id = key + redis_id(call.request);
    claim& added =
        claims_.emplace(id, claim{owner, call.name, waits, then, call.request}).first->second;
    added.deadline = after(timeout, [this, id] { give_up(id, call_status::timed_out); });
    if (options.cancel) {
      added.on_cancel = options.cancel->subscribe(
          [this, id] { after({}, [this, id] { give_up(id, call_status::cancelled); }); });
    }
    poll(id);
  }
  void release(coordination::lock_calls::release const& call, call_options const& options,
               completion<void> const& then) {
    auto const held = held_.find(call.token.value);
    if (held == held_.end()) return then(call_status::stale_token);
    std::string const id = held->second;
    claims_.at(id).is_released = true;
    session_.send(redis_effect::repeatable, {"release", id}, options,
                  [this, id, then](response const& released) {
                    // Otherwise the guard tries again.
                    if (released || released.status() >= call_status::lease_expired) erase(id);
                    then(released.status());
                  });
  }

 private:
  using response = reply<redis_response>;
  using timer = synod::detail::scheduler::timer;
  static constexpr duration heartbeat_interval = milliseconds(200);
  static constexpr duration max_recovery_wait = seconds(2);  // of `try_lock`
  static constexpr duration max_withdrawal_wait = milliseconds(250);

  struct lease_term {
    duration ttl;
    instant end;
  };
  struct claim {
    lease owner;
    std::string name;
    bool waits;
    completion<std::uint64_t> then;  // empty once it is granted
    std::uint64_t request = 0;
    std::uint64_t token = 0;
    timer deadline{};
    subscription on_cancel{};
    std::uint64_t polling = 0;  // the request in flight
    bool polls_again = false;
    bool is_released = false;
  };

  instant now() const { return loop_.clock().now(); }
  timer after(duration delay, std::function<void()> task) {
    return loop_.clock().start_timer(now() + delay, [run = std::move(task)](bool is_due) {
      if (is_due) run();
    });
  }
  std::vector<std::string> claim_ids(std::string const& of_lease = {}) const {
    std::vector<std::string> ids;
    for (auto at = claims_.lower_bound(of_lease);
         at != claims_.end() && at->first.starts_with(of_lease); ++at)
      ids.push_back(at->first);
    return ids;
  }
  claim* find_waiter(std::string const& id) {
    auto const found = claims_.find(id);
    return found != claims_.end() && found->second.then ? &found->second : nullptr;
  }
  completion<std::uint64_t> end_wait(claim& waiter) {
    loop_.clock().cancel_timer(waiter.deadline);
    waiter.on_cancel.reset();
    session_.discard(waiter.polling);
    return std::exchange(waiter.then, nullptr);
  }
  void erase(std::string const& id) {
    if (auto const erased = claims_.extract(id)) held_.erase(erased.mapped().token);
  }
  void forget(std::string const& lease_key) {
    leases_.erase(lease_key);
    for (auto const& id : claim_ids(lease_key)) {
      claims_.at(id).owner.abandon();
      give_up(id, call_status::lease_expired);
      erase(id);
    }
  }

  /// Enqueues the claim if necessary, and takes the lock if it is first.
  void poll(std::string const& id) {
    claim* const waiter = find_waiter(id);
    if (waiter == nullptr) return;
    waiter->polls_again = waiter->polling != 0;
    if (waiter->polls_again) return;
    waiter->polling = session_.next_sequence();
    session_.send(redis_effect::none, {"acquire", id, waiter->name, waiter->waits ? "wait" : "try"},
                  {synod::detail::no_timeout}, std::bind_front(&redis_claims::on_poll, this, id));
  }
  void on_poll(std::string const& id, response const& polled) {
    claim& waiter = claims_.at(id);
    waiter.polling = 0;
    if (!polled && polled.status() != call_status::lease_expired)
      return give_up(id, polled.status());
    if (!polled || !waiter.owner.is_held()) return forget(id.substr(0, 16));
    waiter.token = polled->number(1);
    if (waiter.token != 0) {
      held_[waiter.token] = id;
      session_.observe(waiter.token);
      end_wait(waiter)(waiter.token);
    } else if (waiter.waits) {
      synod::detail::lease_access::keeper_of(waiter.owner).note_queued(waiter.request);
      subscribe();
      if (waiter.polls_again) poll(id);
    } else if (duration const recovery = microseconds(polled->number(2));
               recovery <= max_recovery_wait) {
      after(recovery, [this, id] { poll(id); });
    } else {
      give_up(id, call_status::busy);
    }
  }
  void give_up(std::string const& id, call_status why) {
    claim* const waiter = find_waiter(id);
    if (waiter == nullptr) return;
    auto const then = end_wait(*waiter);
    erase(id);
    bool const is_gone = why == call_status::busy || why == call_status::lease_expired;
    // Without a connection, the next handshake withdraws the claim.
    if (is_gone || !session_.has_said_hello()) return then(why);
    session_.send(redis_effect::none, {"release", id}, {synod::detail::no_timeout},
                  [](response const&) {});
    // The withdrawal has no timeout, so the caller waits for the request behind it.
    session_.send(redis_effect::none, {"heartbeat"}, {max_withdrawal_wait},
                  [then, why](response const&) { then(why); });
  }

  /// Heartbeats expire dead holders, replace lost notifications and detect lost data.
  void schedule_heartbeat() {
    if (leases_.empty() || std::exchange(has_heartbeat_, true)) return;
    after(heartbeat_interval, [this] {
      has_heartbeat_ = false;
      std::erase_if(leases_, [at = now()](auto const& each) { return each.second.end < at; });
      send_heartbeat();
      schedule_heartbeat();
    });
  }
  void send_heartbeat() {
    if (!session_.is_ready()) return;
    session_.send(redis_effect::none, {"heartbeat"}, {session_.options.response_timeout},
                  [this](response const& due) {
                    for (std::size_t i = 1; due && i < due->items.size(); ++i) poll(due->items[i]);
                  });
  }
  void subscribe() {
    if (subscriber_) return;
    subscriber_ = session_.subscribe([this](std::string const&) { unsubscribe(); },
                                     [this](redis_response const& pushed) {
                                       if (pushed.text(0) == "subscribe") send_heartbeat();
                                       if (pushed.text(0) == "message") poll(pushed.text(2));
                                     });
  }
  void unsubscribe() {
    if (auto const closing = std::exchange(subscriber_, {})) closing->close();
  }

  void list_leases(redis_command& hello) const {
    for (auto const& [key, term] : leases_) {
      auto ids = claim_ids(key);
      std::erase_if(ids, [this](std::string const& id) { return claims_.at(id).is_released; });
      hello.insert(hello.end(), {key, redis_time(term.end - now()), std::to_string(ids.size())});
      for (auto const& id : ids)
        hello.insert(hello.end(), {id, claims_.at(id).name, std::to_string(claims_.at(id).token)});
    }
  }
  void on_connected(redis_response const& hello) {
    unsubscribe();
    for (std::size_t i = 4; i < hello.items.size(); ++i) forget(hello.items[i]);
    for (auto const& id : claim_ids()) poll(id);
  }

  runtime::client_loop& loop_;
  redis_session& session_;
  std::shared_ptr<redis_connection> subscriber_;
  std::map<std::string, lease_term> leases_;
  std::map<std::string, claim> claims_;
  std::map<std::uint64_t, std::string> held_;  // by token
  std::uint64_t first_lease_ = (random_bits() >> 2) + 1;
  std::uint64_t lease_count_ = 0;
  bool has_heartbeat_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
