// SPDX-License-Identifier: BSL-1.0
// Drives the attempts of one transaction over shard_calls: timers, retries and cancellation.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/transactions/commit_protocol.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// What the transactions of one client share.
struct transaction_client {
  struct shard_notes {
    std::uint64_t epoch = 0;
    bool is_silent = false;
    /// Sent with the next step, so there are at most as many as were in flight.
    std::vector<transaction> acknowledged{};
  };

  shard_calls* calls = nullptr;
  std::map<group_id, shard_notes> shards{};
  bool is_stopped = false;
};

/// Kept alive by its timers and requests. Used only in the client's thread.
class running_transaction : public std::enable_shared_from_this<running_transaction> {
 public:
  using obstacle = commit_protocol::obstacle;
  using handler = std::function<void(commit_protocol::ending, responses)>;

  running_transaction(std::shared_ptr<transaction_client> client, std::vector<participant> work,
                      lock_strategy strategy)
      : client_(std::move(client)), work_(std::move(work)), strategy_(strategy) {}

  void run(call_options const& options, handler then) {
    if (begin(options, std::move(then))) start_attempt();
  }
  /// Keeps the locks until `commit`, `release` or the end of `owner`.
  void lock(std::weak_ptr<void> owner, call_options const& options, handler then) {
    owner_ = std::move(owner);
    mode_ = mode::lock;
    run(options, std::move(then));
  }
  void read(group_id shard, byte_view query, call_options const& options,
            shard_calls::response_handler then) {
    if (client_->is_stopped) return then(call_status::not_running, {});
    calls().send(shard, delivery::question, request_bytes(locked_query{holder(), query}), options,
                 std::move(then));
  }
  /// Matches no transaction unless the locks are held.
  transaction holder() const { return is_holding() ? attempt_->id() : transaction{}; }
  void commit(std::vector<participant> const& work, call_options const& options, handler then) {
    if (!is_holding()) return then({call_status::conflict}, {});
    mode_ = mode::commit;
    patience_ = max_patience;  // there is no second attempt
    if (!begin(options, std::move(then))) return;
    attempt_->commit(work);
    proceed();
  }
  void release() {
    if (is_holding()) give_up(call_status::cancelled);
  }

 private:
  using purpose = commit_protocol::purpose;
  using attempt = std::shared_ptr<commit_protocol>;
  enum class mode : std::uint8_t { run, lock, commit };

  // These affect only liveness.
  static constexpr duration tick_interval = milliseconds(750);
  static constexpr int max_yields = 8;
  static constexpr duration max_patience = seconds(8);

  shard_calls& calls() const { return *client_->calls; }
  duration time_left() const { return deadline_ - calls().clock().now(); }
  /// A multiple of the time that it took to join the queue.
  duration deadlock_timeout() const {
    duration const round_trip = calls().clock().now() - attempt_start_;
    return std::clamp(duration{32 * round_trip.ns}, milliseconds(100), seconds(2));
  }
  bool is_holding() const { return attempt_ && attempt_->is_holding(); }
  bool is_cancelled() const { return cancel_ && cancel_->is_cancelled(); }

  /// Returns false if the operation has already ended.
  bool begin(call_options const& options, handler then) {
    then_ = std::move(then);
    cancel_ = options.cancel;
    if (client_->is_stopped) return give_up(call_status::not_running), false;
    if (is_cancelled()) return give_up(call_status::cancelled), false;
    detail::scheduler& clock = calls().clock();
    duration const timeout = options.timeout.value_or(calls().default_timeout());
    if (timeout == duration{}) return give_up(call_status::timed_out), false;
    deadline_ = clock.now() + timeout;
    if (cancel_) {
      cancel_link_ = cancel_->subscribe([&clock, weak = weak_from_this()] {
        clock.start_timer({}, [weak](bool is_due) {
          auto const self = is_due ? weak.lock() : nullptr;
          if (self && self->then_ && self->is_cancelled()) self->give_up(call_status::cancelled);
        });
      });
    }
    schedule_tick();
    return then_ != nullptr;
  }
  void complete(commit_protocol::ending how, responses results = {}) {
    cancel_link_.reset();
    if (!is_holding()) {
      attempt_.reset();
      if (!client_->is_stopped) calls().clock().cancel_timer(timer_);
    }
    if (handler const then = std::exchange(then_, nullptr)) then(how, std::move(results));
  }
  void give_up(call_status why) {
    if (!attempt_) return complete({why});
    if (attempt_->is_deciding()) return complete({call_status::unknown});
    attempt_->give_up(why);  // an `execute` in flight ends by its own timeout or cancellation
    proceed();
  }

  void schedule_tick() {
    detail::scheduler& clock = calls().clock();
    instant due = clock.now() + tick_interval;
    if (then_) due = std::min(due, deadline_);
    clock.cancel_timer(timer_);
    timer_ = clock.start_timer(due, [self = shared_from_this()](bool is_due) {
      if (is_due) return self->tick();
      self->client_->is_stopped = true;
      self->give_up(call_status::not_running);
    });
  }
  void tick() {
    if (client_->is_stopped) return give_up(call_status::not_running);
    if (is_holding() && owner_.expired()) return release();
    if (then_ && time_left() == duration{}) {
      bool const is_queued = attempt_ && attempt_->is_queued();
      return give_up(is_queued ? call_status::timed_out : call_status::shard_unavailable);
    }
    schedule_tick();
    if (attempt_) {
      attempt_->renew();
      proceed();
    } else if (std::exchange(is_paused_, false)) {
      start_attempt();
    }
  }

  void start_attempt() {
    if (!then_) return;
    for (participant const& one : work_) {
      if (client_->shards[one.shard].is_silent) return probe(one.shard);
    }
    attempt_start_ = calls().clock().now();
    transaction const id{calls().random_bits(), calls().random_bits()};
    attempt_ = std::make_shared<commit_protocol>(id, calls().shards(), work_);
    if (mode_ == mode::lock) {
      attempt_->lock(strategy_);
    } else {
      attempt_->run(strategy_, client_->shards[attempt_->decider().value_or(0)].epoch);
    }
    proceed();
  }
  /// Waits for a shard to respond again, without holding locks on the others.
  void probe(group_id shard) {
    calls().send(shard, delivery::question, request_bytes(await_locks{}), {time_left(), cancel_},
                 [self = shared_from_this(), shard](call_status status, byte_view bytes) {
                   self->note(shard, step_response_in(status, bytes));
                   if (status == call_status::timed_out) status = call_status::shard_unavailable;
                   if (status != call_status::done) return self->complete({status});
                   self->client_->shards[shard].is_silent = false;
                   self->start_attempt();
                 });
  }
  void note(group_id shard, step_response const& response) {
    std::uint64_t& epoch = client_->shards[shard].epoch;
    // A forced recovery can lower it.
    epoch =
        response.verdict == step_verdict::busy ? response.epoch : std::max(epoch, response.epoch);
  }

  void proceed() {
    attempt const current = attempt_;
    flush(current);
    if (current != attempt_) return;  // a stopped client responds inside `send`
    if (current->is_holding()) return complete({call_status::done});
    std::optional<commit_protocol::ending> const how = current->outcome();
    if (!how) return;
    if (how->cause == obstacle::none || how->cause == obstacle::blocked_query ||
        mode_ == mode::commit)
      return complete(*how, current->take_responses());
    attempt_.reset();
    retry(how->cause);
  }
  void retry(obstacle cause) {
    if (client_->is_stopped) return complete({call_status::not_running});
    if (is_cancelled()) return complete({call_status::cancelled});
    bool const is_contended = cause == obstacle::contention;
    if (time_left() == duration{})
      return complete({is_contended ? call_status::timed_out : call_status::shard_unavailable});
    if (is_contended) {
      // Repeating a transaction on keys costs less than locking every shard in turn.
      conflicts_ += strategy_ == lock_strategy::enqueue_all ? max_yields : 1;
      strategy_ = conflicts_ < max_yields ? lock_strategy::yielding : lock_strategy::in_order;
    }
    if (cause == obstacle::silent_shard)
      patience_ = detail::backoff{{}, max_patience}.after(patience_);
    // A shard that is lost or awaits a restore rejects each attempt at once.
    bool const was_quick = calls().clock().now() - attempt_start_ < milliseconds(100);
    is_paused_ = cause == obstacle::in_doubt || (cause == obstacle::silent_shard && was_quick);
    if (!is_paused_) start_attempt();
  }

  void flush(attempt const& from) {
    for (commit_protocol::request& one : from->take_requests()) {
      auto then = [self = shared_from_this(), from, shard = one.shard, why = one.why](
                      call_status status, byte_view bytes) {
        self->on_response(from, shard, why, step_response_in(status, bytes));
      };
      if (client_->is_stopped) {
        then(call_status::not_running, {});
        continue;
      }
      if (auto* const step = std::get_if<transaction_step>(&one.message))
        step->forget = std::exchange(client_->shards[one.shard].acknowledged, {});
      calls().send(one.shard, delivery_for(one.why), request_bytes(one.message),
                   options_for(one.why), std::move(then));
    }
  }
  static delivery delivery_for(purpose why) noexcept {
    if (why == purpose::renew) return delivery::renewal;
    return why == purpose::wait ? delivery::question : delivery::exactly_once;
  }
  call_options options_for(purpose why) const {
    switch (why) {
      case purpose::wait:
        return {strategy_ == lock_strategy::enqueue_all ? deadlock_timeout() : time_left()};
      case purpose::execute: return {time_left(), cancel_};
      case purpose::decide: return {std::max(time_left(), patience_)};
      case purpose::finish:
      case purpose::release: return {max_patience};
      default: return {patience_};
    }
  }
  void on_response(attempt const& to, group_id shard, purpose why, step_response response) {
    note(shard, response);
    if (why != purpose::wait && commit_protocol::is_silence(response))
      client_->shards[shard].is_silent = true;
    to->on_response(shard, why, std::move(response));
    std::optional<group_id> const decider = to->decider();
    if (why == purpose::finish && decider && to->is_acknowledged())
      client_->shards[*decider].acknowledged.push_back(to->id());
    to == attempt_ ? proceed() : flush(to);
  }

  std::shared_ptr<transaction_client> client_;
  std::vector<participant> work_;
  lock_strategy strategy_;
  mode mode_ = mode::run;
  std::weak_ptr<void> owner_;
  attempt attempt_;
  instant attempt_start_;
  int conflicts_ = 0;
  /// How long locks are held while another shard does not respond.
  duration patience_ = seconds(1);
  bool is_paused_ = false;  ///< until the next tick
  detail::scheduler::timer timer_{};

  handler then_;
  instant deadline_;
  std::optional<cancellation> cancel_;
  subscription cancel_link_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
