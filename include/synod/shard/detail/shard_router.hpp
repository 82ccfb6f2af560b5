// SPDX-License-Identifier: BSL-1.0
// Implements `shard_calls` on nodes and clients. A group has a route only while it is in use.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/shard/detail/shard_calls.hpp"
#include "synod/shard/detail/shard_route.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// Create it with `make_shared`. After `stop` it no longer uses `links`, and may outlive them.
class shard_router final : public shard_calls,
                           public std::enable_shared_from_this<shard_router>,
                           private reply_handler {
 public:
  shard_router(adapters::detail::cluster_node& node, scheduler& timers, router_links& links,
               adapters::call_limits const& limits)
      : node_(node),
        clock_(timers),
        links_(links),
        limits_(limits),
        random_(node.driver().random_bits()),
        turn_(node, [this] { turn(); }) {}

  scheduler& clock() override { return clock_; }
  std::uint32_t shards() const override { return shards_; }
  duration default_timeout() const override { return limits_.timeout; }
  std::uint64_t random_bits() override { return random_(); }
  std::size_t waiting_calls() const noexcept { return usage_[0].calls + usage_[1].calls; }

  void post(call_options const& options, std::function<void(call_status)> then) override {
    std::unique_lock lock(mutex_);
    if (is_stopped_) {
      lock.unlock();
      return then(call_status::not_running);
    }
    inbox_.push_back({options, std::move(then), {}, {}});
    wake();
  }

  void send(group_id group, delivery how, byte_view request, call_options const& options,
            response_handler then) override {
    send_ordered(group, how, request, options, 0, std::move(then));
  }

  void send_ordered(group_id group, delivery how, byte_view request, call_options const& options,
                    std::uint64_t order, response_handler then) override {
    if (is_stopped_) return then(call_status::not_running, {});
    duration const timeout = timeout_of(options);
    outstanding_call call{.how = how,
                          .until = node_.now() + timeout,
                          .order = order,
                          .bytes = request.size(),
                          .handler = this,
                          .id = add_waiter(group, std::move(then)),
                          .leeway = std::min(duration{timeout.ns / 8}, milliseconds(100))};
    if (call_status const verdict = admit(group, call, options); verdict != call_status::done)
      return finish(call.id, verdict, {});
    if (options.cancel) {
      call.scope = ++last_scope_;
      waiter_of(call.id).link =
          options.cancel->subscribe([this, group, scope = call.scope] { cancel(group, scope); });
    }
    lane& to = lane_of(group);
    for (usage* const each : {&usage_[kind_of(call)], &to.used[kind_of(call)]}) {
      ++each->calls;
      each->bytes += call.bytes;
    }
    to.route.calls.add(call, request);
    mark_due(to);
  }

  /// The groups whose calls have found no leader for at least `span`.
  std::vector<group_id> cut_off_groups(duration span) const {
    std::vector<group_id> found;
    for (auto const& [group, each] : lanes_) {
      if (each.route.is_cut_off(span, node_.now())) found.push_back(group);
    }
    return found;
  }

  // --- events from the links ---

  void on_response(call_record const& response) {
    auto const found = lanes_.find(response.group);
    if (found == lanes_.end()) return;
    // One reading of the clock serves a whole batch of responses.
    if (!found->second.is_due) now_ = node_.now();
    found->second.route.on_response(response, now_);
    mark_due(found->second);
  }

  /// There is a new map or a new connection.
  void on_new_routes() {
    if (is_stopped_ || links_.map() == nullptr) return;
    if (std::exchange(shards_, links_.map()->shards()) == 0) turn_.set({});
    for (auto& [group, each] : lanes_) {
      if (each.route.retry_now()) mark_due(each);
    }
  }

  void on_disconnect(node_id hop) {
    now_ = node_.now();
    for (auto& [group, each] : lanes_) {
      each.route.on_disconnect(hop, now_);
      if (each.route.calls.waits()) mark_due(each);
    }
  }

  void on_leader(group_id group, node_id leader) {
    auto const found = lanes_.find(group);
    if (found == lanes_.end()) return;
    found->second.route.set_leader(leader);
    mark_due(found->second);
  }

  /// Replaces `timed_out` while all nodes reject this client.
  void set_rejection(std::optional<call_status> status) noexcept { rejection_ = status; }

  /// Ends all calls before it returns. A handler may call it.
  void stop() {
    auto const self = shared_from_this();
    {
      std::lock_guard const lock(mutex_);
      if (std::exchange(is_stopped_, true)) return;
      posted_.splice(posted_.end(), inbox_);
    }
    posted_.splice(posted_.begin(), awaiting_map_);
    for (auto& [group, each] : lanes_) each.route.calls.end();
    lanes_.clear();
    due_.clear();
    turn_.cancel();
    deliver();
    run_posted();
  }

 private:
  /// An idle route is dropped when its sessions are too old to be reused.
  static constexpr duration idle_lifetime{adapters::detail::call_session_timeout.ns / 2};

  struct usage {
    std::size_t calls = 0;
    std::size_t bytes = 0;
  };
  /// Queries and commands count separately, so that held queries cannot lock out lease renewals.
  using usage_by_kind = std::array<usage, 2>;
  static std::size_t kind_of(outstanding_call const& call) noexcept {
    return call.how == delivery::question ? 0 : 1;
  }

  struct lane {
    lane(shard_router& router, group_id id)
        : group(id),
          route(id, router.links_, router.random_()),
          timer(router.node_, [&router, this] { router.mark_due(*this); }) {}

    group_id group;
    shard_route route;
    adapters::detail::cluster_node::alarm timer;
    usage_by_kind used;
    instant last_used;
    bool is_due = false;
  };

  struct waiter {
    group_id group = 0;
    response_handler then;
    subscription link;
  };

  struct posted_task {
    call_options options;
    std::function<void(call_status)> then;
    instant deadline;
    subscription link;
  };

  struct ended_call {
    ticket id;
    call_status status;
  };

  duration timeout_of(call_options const& options) const {
    if (options.timeout) return *options.timeout;
    return limits_.timeout;
  }
  static bool is_cancelled(call_options const& options) {
    return options.cancel && options.cancel->is_cancelled();
  }

  /// Beyond the limits each shard still has an equal share, so that a stuck one blocks no other.
  call_status admit(group_id group, outstanding_call const& call,
                    call_options const& options) const {
    if (is_cancelled(options)) return call_status::cancelled;
    if (timeout_of(options) == duration{}) return call_status::timed_out;
    if (shards_ == 0) return call_status::shard_unavailable;
    if (group >= shards_ && group != metadata_group) return call_status::wrong_shard;
    if (call.bytes > limits_.max_call_bytes) return call_status::too_large;
    auto const has_room = [&](usage_by_kind const& all, std::uint64_t sharers) {
      usage const& used = all[kind_of(call)];
      return used.calls * sharers < limits_.max_calls &&
             used.bytes * sharers < limits_.max_waiting_bytes;
    };
    if (has_room(usage_, 1)) return call_status::done;
    auto const found = lanes_.find(group);
    bool const has_share = found == lanes_.end() || has_room(found->second.used, shards_);
    return SYNOD_MUTANT(stuck_shard_takes_all_calls, has_share, false) ? call_status::done
                                                                       : call_status::overloaded;
  }

  lane& lane_of(group_id group) { return lanes_.try_emplace(group, *this, group).first->second; }
  waiter& waiter_of(ticket id) { return waiters_[static_cast<std::size_t>(id.value)]; }

  ticket add_waiter(group_id group, response_handler then) {
    if (free_waiters_.empty()) {
      free_waiters_.push_back({waiters_.size()});
      waiters_.emplace_back();
    }
    ticket const id = free_waiters_.back();
    free_waiters_.pop_back();
    waiter_of(id) = {group, std::move(then), {}};
    return id;
  }

  void mark_due(lane& which) {
    if (std::exchange(which.is_due, true)) return;
    due_.push_back(which.group);
    turn_.set({});
  }

  // --- from any thread ---

  void cancel(group_id group, std::uint64_t scope) {
    std::lock_guard const lock(mutex_);
    if (is_stopped_) return;
    cancelled_[group].push_back(scope);
    wake();
  }

  /// With the mutex held.
  void wake() {
    if (std::exchange(is_woken_, true)) return;
    clock_.start_timer(clock_.now(), [weak = weak_from_this()](bool is_due) {
      if (auto const self = is_due ? weak.lock() : nullptr) self->turn();
    });
  }

  // --- a turn ---

  void turn() {
    if (is_stopped_) return;
    // A handler may throw, or destroy the router's owner.
    struct resumption {
      std::shared_ptr<shard_router> self;
      ~resumption() { self->end_turn(); }
    } const at_exit{shared_from_this()};
    {
      std::lock_guard const lock(mutex_);
      is_woken_ = true;  // what the handlers post needs no timer
    }
    deliver();
    if (!is_stopped_) take_inbox();
    run_posted();
    if (is_stopped_) return;
    now_ = node_.now();
    for (group_id const group : std::exchange(due_, {})) poll(group);
  }

  void end_turn() {
    std::lock_guard const lock(mutex_);
    if (is_stopped_) return;
    is_woken_ = !inbox_.empty() || !cancelled_.empty();
    if (is_woken_ || !posted_.empty() || !ended_.empty() || !due_.empty()) turn_.set({});
    if (!awaiting_map_.empty()) turn_.set(next_expiry_);
  }

  void take_inbox() {
    std::unique_lock lock(mutex_);
    posted_.splice(posted_.end(), inbox_);
    auto cancelled = std::exchange(cancelled_, {});
    lock.unlock();
    for (auto& [group, scopes] : cancelled) {
      auto const found = lanes_.find(group);
      if (found == lanes_.end()) continue;
      std::sort(scopes.begin(), scopes.end());
      found->second.route.calls.cancel(scopes);
      mark_due(found->second);
    }
    if (shards_ != 0 || !cancelled.empty() || next_expiry_ <= node_.now()) {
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
    if (awaiting_map_.size() >= limits_.max_calls) return call_status::overloaded;
    if (task.deadline == instant{}) task.deadline = node_.now() + timeout_of(task.options);
    if (task.deadline <= node_.now()) return rejection_.value_or(call_status::timed_out);
    if (task.options.cancel && !task.link)
      task.link = task.options.cancel->subscribe([this] { cancel(metadata_group, UINT64_MAX); });
    next_expiry_ = std::min(next_expiry_, task.deadline + milliseconds(5));
    return std::nullopt;
  }

  void poll(group_id group) {
    auto const found = lanes_.find(group);
    if (found == lanes_.end()) return;
    lane& each = found->second;
    each.is_due = false;
    instant const due = each.route.poll(now_).value_or(each.last_used + idle_lifetime);
    // A session that is being closed keeps its route: late commands must be shut out first.
    bool const is_idle =
        each.used[0].calls + each.used[1].calls == 0 && each.route.calls.is_settled();
    if (is_idle && each.last_used + idle_lifetime <= now_) {
      lanes_.erase(found);
    } else {
      each.timer.set(due);
    }
  }

  void on_reply(outstanding_call const& call, call_status status,
                byte_view response) noexcept override {
    lane& from = lanes_.find(waiter_of(call.id).group)->second;
    from.last_used = now_;
    for (usage* const each : {&usage_[kind_of(call)], &from.used[kind_of(call)]}) {
      --each->calls;
      each->bytes -= call.bytes;
    }
    if (status == call_status::timed_out && from.route.is_unavailable()) {
      status = rejection_.value_or(call_status::shard_unavailable);
      if (!rejection_ && !is_stopped_) links_.on_unavailable(from.group);
    }
    finish(call.id, status, response);
  }

  void finish(ticket id, call_status status, byte_view response) {
    ended_.push(response, id, status);
    turn_.set({});
  }

  /// Calls that end meanwhile wait for the next turn, so a handler that retries cannot spin here.
  void deliver() {
    std::size_t count = 0;
    ended_.for_each_head([&](ended_call const&) { ++count; });
    std::vector<std::byte> response;
    for (; count != 0 && !ended_.empty(); --count) {
      ended_call const call = ended_.front();
      response.assign(ended_.front_bytes().begin(), ended_.front_bytes().end());
      ended_.pop();
      response_handler const then = std::exchange(waiter_of(call.id), {}).then;
      free_waiters_.push_back(call.id);
      then(call.status, response);
    }
  }

  adapters::detail::cluster_node& node_;
  scheduler& clock_;
  router_links& links_;
  adapters::call_limits limits_;
  splitmix64 random_;

  std::mutex mutex_;  // guards the next four; only the router's thread writes `is_stopped_`
  std::list<posted_task> inbox_;
  std::map<group_id, std::vector<std::uint64_t>> cancelled_;
  bool is_woken_ = false;
  bool is_stopped_ = false;

  std::list<posted_task> posted_;
  std::list<posted_task> awaiting_map_;
  instant next_expiry_;  // in `awaiting_map_`
  std::uint32_t shards_ = 0;
  std::map<group_id, lane> lanes_;
  std::vector<group_id> due_;
  std::vector<waiter> waiters_;
  std::vector<ticket> free_waiters_;
  byte_queue<ended_call> ended_;
  usage_by_kind usage_;
  std::uint64_t last_scope_ = 0;
  std::optional<call_status> rejection_;
  instant now_;
  adapters::detail::cluster_node::alarm turn_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
