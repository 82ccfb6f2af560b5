// SPDX-License-Identifier: BSL-1.0
// Implements `shard_calls` on nodes and clients. A group has a route only while it is in use.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_router.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/calls/shard_route.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Create it with `make_shared`. After `stop` it no longer uses `links`, and may outlive them.
class shard_router final : public shard_calls, public std::enable_shared_from_this<shard_router> {
 public:
  shard_router(runtime::alarm_queue& node, detail::scheduler& timers, router_links& links,
               runtime::call_limits const& limits)
      : node_(node),
        clock_(timers),
        links_(links),
        router_(limits, true,
                [this] {
                  clock_.start_timer(clock_.now(), [weak = weak_from_this()](bool is_due) {
                    if (auto const self = is_due ? weak.lock() : nullptr) self->turn();
                  });
                }),
        random_(node.driver().random_bits()),
        turn_(node, [this] { turn(); }) {}
  /// Without `stop`, as in a simulated crash, it drops the calls and runs no handler.
  ~shard_router() {
    if (std::exchange(is_stopped_, true)) return;
    auto const drop = [](outstanding_call const& call) { delete keyed_waiter_of(call); };
    router_.drop_submitted(drop);
    router_.end_calls();
    while (router_.is_delivering() || !ended_.empty())
      router_.deliver(ended_, [&](finished_call const& ended, byte_view) { drop(ended.what); });
  }

  detail::scheduler& clock() override { return clock_; }
  std::uint32_t shards() const override { return shards_; }
  duration default_timeout() const override { return router_.limits().timeout; }
  std::uint64_t random_bits() override { return random_(); }
  std::size_t waiting_calls() const noexcept { return router_.waiting_calls(); }
  std::uint64_t overload_rejections() const noexcept { return router_.overload_rejections(); }

  std::unique_ptr<keyed_waiter> submit(keyed_request const& request,
                                       std::unique_ptr<keyed_waiter> waiter) override {
    std::uint32_t const shards = shards_;
    if (shards == 0 || clock_.is_inherited()) return waiter;
    if (waiter->options.timeout) waiter->submitted_at = clock_.now();
    auto const encode = [&request, shards](std::span<std::byte> to) {
      write_keyed_head({.shards = shards,
                        .key = request.key,
                        .is_exclusive = request.is_command,
                        .call_bytes = static_cast<detail::length_field>(request.size)},
                       to.data());
      request.write(request.call, to.subspan(keyed_head_bytes));
    };
    outstanding_call const call{
        .how = request.is_command ? delivery::exactly_once : delivery::question,
        .until = {},
        .bytes = keyed_head_bytes + request.size,
        .listener = {waiter.get()}};
    if (!router_.submit(shard_of_lock(request.key, shards), call, encode)) return waiter;
    std::ignore = waiter.release();  // the call owns it until `deliver_keyed`
    return nullptr;
  }

  void post(call_options const& options, std::function<void(call_status)> then) override {
    if (clock_.is_inherited()) return then(call_status::not_running);
    std::list<posted_task> task;
    task.push_back({options, std::move(then), {}, {}});
    auto const push = [&] {
      task.front().earlier_submissions = router_.submissions();
      arriving_.splice(arriving_.end(), task);
    };
    if (!router_.to_inbox(push)) task.front().then(call_status::not_running);
  }

  void send(group_id group, delivery how, byte_view request, call_options const& options,
            response_handler then) override {
    send_ordered(group, how, request, options, 0, std::move(then));
  }

  void send_ordered(group_id group, delivery how, byte_view request, call_options const& options,
                    std::uint64_t order, response_handler then) override {
    if (is_stopped_) return then(call_status::not_running, {});
    outstanding_call call{.how = how,
                          .until = {},
                          .order = order,
                          .bytes = request.size(),
                          .id = add_waiter(std::move(then))};
    start(group, call, request, options, node_.now(), waiter_of(call.id).link);
  }

  char const* broken_invariant() const override {
    for (auto const& [group, each] : lanes_) {
      if (!is_group(group)) return "shard_router: each route is for a group of the map";
      if (each.is_due && std::ranges::find(due_, group) == due_.end())
        return "shard_router: due routes are listed";
    }
    std::size_t const waiting = waiters_.size() - free_waiters_.size() + keyed_waiters_;
    bool const has_outcomes = router_.is_delivering() || !ended_.empty();
    if (has_outcomes ? waiting <= waiting_calls() : waiting != waiting_calls())
      return "shard_router: each waiter has one call or one outcome";
    if (awaiting_map_.size() > router_.limits().max_calls)
      return "shard_router: at most max_calls tasks wait for the map";
    if (is_stopped_ && (waiting != 0 || !lanes_.empty() || has_work() || !awaiting_map_.empty()))
      return "shard_router: nothing outlasts the stop";
    if ((has_work() || !awaiting_map_.empty()) && !turn_.is_set())
      return "shard_router: a turn is scheduled for what is pending";
    return router_.broken_invariant();
  }

  /// The groups whose calls have found no leader for at least `span`.
  std::vector<group_id> cut_off_groups(duration span) const {
    std::vector<group_id> found;
    for (auto const& [group, each] : lanes_) {
      if (each.is_cut_off(span, node_.now())) found.push_back(group);
    }
    return found;
  }

  // --- events from the links ---

  void on_response(call_record const& response) {
    auto const found = lanes_.find(response.group);
    if (found == lanes_.end()) return;
    // One reading of the clock serves a whole batch of responses.
    if (!found->second.is_due) now_ = node_.now();
    found->second.on_response(response, now_);
    mark_due(found->second);
  }

  /// There is a new map or a new connection.
  void on_new_routes() {
    if (is_stopped_ || links_.map() == nullptr) return;
    if (shards_.exchange(links_.map()->shards()) == 0) turn_.set({});
    for (auto& [group, each] : lanes_) {
      if (each.retry_now()) mark_due(each);
    }
  }

  void on_disconnect(node_id hop) {
    now_ = node_.now();
    for (auto& [group, each] : lanes_) {
      each.on_disconnect(hop, now_);
      if (each.calls.waits()) mark_due(each);
    }
  }

  void on_leader(group_id group, node_id leader) {
    auto const found = lanes_.find(group);
    if (found == lanes_.end()) return;
    found->second.set_leader(leader);
    mark_due(found->second);
  }

  /// Replaces `timed_out` while all nodes reject this client. If that is final, no task waits for
  /// the first map.
  void set_rejection(std::optional<call_status> status, bool is_final = false) {
    rejection_ = status;
    is_rejection_final_ = is_final;
    if (!is_final || awaiting_map_.empty()) return;
    next_expiry_ = {};
    turn_.set({});
  }

  /// Just before `stop`, while the links are open.
  void close_sessions() {
    for (auto& [group, each] : lanes_) each.close_sessions(node_.now());
  }
  /// Ends all calls before it returns. A handler may call it.
  void stop() {
    auto const self = shared_from_this();
    if (std::exchange(is_stopped_, true)) return;
    router_.close();
    take_inbox();
    posted_.splice(posted_.begin(), awaiting_map_);
    router_.end_calls();
    start_submitted();
    lanes_.clear();
    due_.clear();
    turn_.cancel();
    while (router_.is_delivering() || !ended_.empty()) deliver();
    run_posted();
  }

 private:
  /// An idle route is dropped when its sessions are too old to be reused.
  static constexpr duration idle_lifetime{runtime::call_session_timeout.ns / 2};

  using call_router = runtime::call_router;

  static_assert(max_shards < 0xffff, "`call_router` tells groups apart by 16 bits");

  struct lane final : shard_route, call_router::route {
    lane(shard_router& router, group_id id)
        : shard_route(id, router.links_, router.random_()),
          call_router::route(router.router_, id, calls),
          owner(router),
          group(id),
          timer(router.node_, [this] { owner.mark_due(*this); }) {}

    void on_outcome(outstanding_call const& call, call_status status,
                    byte_view response) noexcept override {
      owner.on_outcome(*this, call, status, response);
    }
    void on_cancelled() override { owner.mark_due(*this); }

    shard_router& owner;
    group_id group;
    runtime::alarm_queue::alarm timer;
    instant last_used;
    bool is_due = false;
  };
  struct send_waiter {
    response_handler then;
    subscription link;
  };
  struct posted_task {
    call_options options;
    std::function<void(call_status)> then;
    instant deadline;
    subscription link;
    std::uint64_t earlier_submissions = 0;  // they start first
  };

  duration timeout_of(call_options const& options) const {
    if (options.timeout) return *options.timeout;
    return default_timeout();
  }
  static bool is_cancelled(call_options const& options) {
    return options.cancel && options.cancel->is_cancelled();
  }

  bool is_group(group_id group) const noexcept {
    return group < shards_ || group == metadata_group;
  }
  call_status check(group_id group, call_options const& options) const {
    if (is_stopped_) return call_status::not_running;
    if (is_cancelled(options)) return call_status::cancelled;
    if (timeout_of(options) == duration{}) return call_status::timed_out;
    if (shards_ == 0) return call_status::shard_unavailable;
    return is_group(group) ? call_status::done : call_status::wrong_shard;
  }
  lane& lane_of(group_id group) { return lanes_.try_emplace(group, *this, group).first->second; }
  send_waiter& waiter_of(ticket id) { return waiters_[static_cast<std::size_t>(id.value)]; }
  /// Null for a call of `send`, which has a `send_waiter` instead.
  static keyed_waiter* keyed_waiter_of(outstanding_call const& call) noexcept {
    return static_cast<keyed_waiter*>(call.listener.who);
  }

  /// Passes the call to its route, or ends it. No handler runs in here.
  void start(group_id group, outstanding_call& call, byte_view request, call_options const& options,
             instant now, subscription& cancel_link) {
    duration const timeout = timeout_of(options);
    call.until = now + timeout;
    call.leeway = call_router::leeway_of(timeout);
    if (call_status const verdict = check(group, options); verdict != call_status::done)
      return finish(call, verdict, {});
    lane& to = lane_of(group);
    mark_due(to);
    if (options.cancel) {
      call.scope = router_.new_scope(to);
      cancel_link =
          options.cancel->subscribe([this, scope = call.scope] { router_.cancel(scope); });
    }
    router_.add(to, call, request, shards_);
  }
  /// Starts those of the first `limit` submissions that were taken from the inbox. The time that a
  /// call has spent there is deducted from an explicit timeout.
  void start_submitted(std::uint64_t limit = UINT64_MAX) {
    if (!router_.has_submitted(limit)) return;
    instant const now = node_.now();
    instant const callers_now = clock_.now();
    router_.take_submitted(limit, [&](group_id group, outstanding_call& call, byte_view request) {
      keyed_waiter& own = *keyed_waiter_of(call);
      ++keyed_waiters_;
      if (auto& timeout = own.options.timeout)
        timeout = (own.submitted_at + *timeout) - callers_now;
      start(group, call, request, own.options, now, own.cancel_link);
    });
  }

  ticket add_waiter(response_handler then) {
    if (free_waiters_.empty()) {
      free_waiters_.push_back({waiters_.size()});
      waiters_.emplace_back();
    }
    ticket const id = free_waiters_.back();
    free_waiters_.pop_back();
    waiter_of(id) = {std::move(then), {}};
    return id;
  }

  void mark_due(lane& which) {
    if (std::exchange(which.is_due, true)) return;
    due_.push_back(which.group);
    turn_.set({});
  }

  // --- a turn ---

  void turn() {
    if (is_stopped_) return;
    // A handler may throw, or destroy the router's owner.
    struct resumption {
      std::shared_ptr<shard_router> self;
      ~resumption() { self->end_turn(); }
    } const at_exit{shared_from_this()};
    router_.hold_wakes();  // what the handlers post needs no timer
    deliver();
    if (!is_stopped_) take_inbox();
    run_posted();
    if (is_stopped_) return;
    start_submitted();
    now_ = node_.now();
    for (group_id const group : std::exchange(due_, {})) poll(group);
  }

  bool has_work() const noexcept {
    return router_.has_submitted() || router_.is_delivering() || !posted_.empty() ||
           !ended_.empty() || !due_.empty();
  }
  void end_turn() {
    if (is_stopped_) return;
    if (router_.is_woken() || has_work()) turn_.set({});
    if (!awaiting_map_.empty()) turn_.set(next_expiry_);
  }

  void take_inbox() {
    start_submitted();  // some are left if a posted task has thrown, or is stopping the router
    bool const has_cancelled =
        router_.take_inbox(now_, [this] { posted_.splice(posted_.end(), arriving_); });
    if (shards_ != 0 || has_cancelled || next_expiry_ <= node_.now()) {
      posted_.splice(posted_.begin(), awaiting_map_);
      next_expiry_ = {UINT64_MAX};
    }
  }

  void run_posted() {
    while (!posted_.empty()) {
      std::optional<call_status> const status = status_of(posted_.front());
      if (!status) {
        awaiting_map_.splice(awaiting_map_.end(), posted_, posted_.begin());
        continue;
      }
      start_submitted(posted_.front().earlier_submissions);
      auto const then = std::move(posted_.front().then);
      posted_.pop_front();
      then(*status);
    }
  }

  /// Empty: the task waits for the first map.
  std::optional<call_status> status_of(posted_task& task) {
    if (is_stopped_) return call_status::not_running;
    if (shards_ != 0) return call_status::done;
    if (is_cancelled(task.options)) return call_status::cancelled;
    if (is_rejection_final_) return rejection_;
    if (awaiting_map_.size() >= router_.limits().max_calls) return call_status::overloaded;
    if (task.deadline == instant{}) task.deadline = node_.now() + timeout_of(task.options);
    if (task.deadline <= node_.now()) return rejection_.value_or(call_status::timed_out);
    if (task.options.cancel && !task.link)
      task.link = task.options.cancel->subscribe([this] { router_.cancel(UINT64_MAX); });
    next_expiry_ = std::min(next_expiry_, task.deadline + milliseconds(5));
    return std::nullopt;
  }

  void poll(group_id group) {
    auto const found = lanes_.find(group);
    if (found == lanes_.end()) return;
    lane& each = found->second;
    each.is_due = false;
    instant const due = each.poll(now_).value_or(each.last_used + idle_lifetime);
    // A session that is being closed keeps its route: late commands must be shut out first.
    bool const is_idle = each.is_unused() && each.calls.is_settled();
    if (is_idle && each.last_used + idle_lifetime <= now_) {
      lanes_.erase(found);
    } else {
      each.timer.set(due);
    }
  }

  void on_outcome(lane& from, outstanding_call const& call, call_status status,
                  byte_view response) {
    from.last_used = now_;
    if (status == call_status::timed_out && from.is_unavailable()) {
      status = rejection_.value_or(call_status::shard_unavailable);
      if (!rejection_ && !is_stopped_) links_.on_unavailable(from.group);
    }
    keyed_waiter* const keyed = keyed_waiter_of(call);
    if (keyed != nullptr && std::ranges::equal(response, locked_response)) {
      keyed->is_locked = true;
      response = from.calls.reported_request();  // the only copy
    }
    finish(call, status, response);
  }

  void finish(outstanding_call const& call, call_status status, byte_view response) {
    ended_.push(response, call, status);
    if (!is_stopped_) turn_.set({});
  }
  void deliver() {
    std::vector<std::byte> response;  // a handler may deliver in turn
    router_.deliver(ended_, [&](finished_call const& ended, byte_view bytes) {
      if (keyed_waiter_of(ended.what) != nullptr) return deliver_keyed(ended, bytes);
      response.assign(bytes.begin(), bytes.end());
      response_handler const then = std::exchange(waiter_of(ended.what.id), {}).then;
      free_waiters_.push_back(ended.what.id);
      then(ended.status, response);
    });
  }
  void deliver_keyed(finished_call const& ended, byte_view bytes) {
    keyed_waiter& own = *keyed_waiter_of(ended.what);
    std::unique_ptr<keyed_waiter> owner{&own};
    --keyed_waiters_;
    own.cancel_link.reset();
    if (!own.is_locked) return own.finish(ended.status, bytes);
    if (is_stopped_) return own.finish(call_status::not_running, {});
    own.options.timeout = ended.what.until - node_.now();
    own.on_locked(std::move(owner), bytes);
  }

  runtime::alarm_queue& node_;
  detail::scheduler& clock_;
  router_links& links_;
  call_router router_;
  splitmix64 random_;

  bool is_stopped_ = false;          // then there is no route, waiter, task or outcome
  std::list<posted_task> arriving_;  // under the lock of the inbox
  std::list<posted_task> posted_;
  std::list<posted_task> awaiting_map_;    // at most `max_calls`
  instant next_expiry_;                    // in `awaiting_map_`
  std::atomic<std::uint32_t> shards_ = 0;  // 0 until the first map; `submit` reads it in any thread
  std::map<group_id, lane> lanes_;         // only for groups of the map
  std::vector<group_id> due_;              // includes each lane that `is_due`
  // Each waiter in use, and each of the `keyed_waiters_`, has one call in a route or one outcome
  // that awaits delivery.
  std::vector<send_waiter> waiters_;
  std::vector<ticket> free_waiters_;
  std::size_t keyed_waiters_ = 0;
  byte_queue<finished_call> ended_;  // with the response, or the request if its key is locked
  std::optional<call_status> rejection_;
  bool is_rejection_final_ = false;
  instant now_;
  runtime::alarm_queue::alarm turn_;  // set while `has_work`, or a task awaits the map
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
