// SPDX-License-Identifier: BSL-1.0
// Isolated calls and transactions, as bytes. Used in the client's thread unless noted.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/transactions/running_transaction.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline running_transaction::handler as_transaction_handler(detail::completion<responses> then) {
  return [done = std::move(then)](commit_protocol::ending how, responses results) {
    how.status == call_status::done ? done(std::move(results))
                                    : done({how.status, how.rejected_by});
  };
}

/// Locks that are renewed in the background. They are released within a second after the last copy
/// is destroyed, which may happen in any thread.
class held_locks {
 public:
  /// The response is the rejection `conflict` if the locks on that shard were lost.
  void read(group_id shard, byte_view query, call_options const& options,
            shard_calls::response_handler then) const {
    running()->read(shard, query, options, std::move(then));
  }
  /// Yields `conflict` if any lock was lost, or `work` needs another. Always releases the locks.
  void commit(std::vector<participant> const& work, call_options const& options,
              detail::completion<responses> then) const {
    running()->commit(work, options, as_transaction_handler(std::move(then)));
  }
  transaction id() const { return running()->holder(); }
  void release() const { running()->release(); }

 private:
  friend class transaction_runner;
  using pointer = std::shared_ptr<running_transaction>;

  explicit held_locks(pointer const& to) : owner_(std::make_shared<pointer>(to)) {}
  pointer running() const { return *owner_; }

  std::shared_ptr<pointer> owner_;
};

/// Copies share their state.
class transaction_runner {
 public:
  /// Only stores the reference.
  explicit transaction_runner(shard_calls& to) : client_(std::make_shared<transaction_client>()) {
    client_->calls = &to;
  }

  shard_calls& calls() const noexcept { return *client_->calls; }

  /// From any thread: runs `then(status, options)` as `shard_calls::post` does. The time that this
  /// took is deducted from the timeout.
  template <class Then>
  void post(call_options const& options, Then then) const {
    instant const start = options.timeout ? calls().clock().now() : instant{};
    calls().post(options, [to = &calls(), rest = options, start,
                           next = std::move(then)](call_status status) mutable {
      if (status == call_status::done && rest.timeout)
        rest.timeout = (start + *rest.timeout) - to->clock().now();
      next(status, rest);
    });
  }

  /// From any thread. A call that the router takes comes back only for `queue_for_lock`.
  void submit(keyed_request const& request, std::unique_ptr<keyed_waiter> waiter) const {
    if (auto declined = calls().submit(request, std::move(waiter)))
      post_call(request, std::move(declined));
  }
  /// From any thread: ends the call in the client's thread.
  void reject(std::shared_ptr<keyed_waiter> const& waiter, call_status why) const {
    calls().post(waiter->options, [waiter, why](call_status status) {
      waiter->finish(status == call_status::done ? why : status, {});
    });
  }
  /// Continues the call of `keyed_waiter::on_locked`.
  void queue_for_lock(byte_view request, std::shared_ptr<keyed_waiter> const& waiter) const {
    keyed_head const head = read_keyed_head(request).value();
    byte_view const call = request.subspan(keyed_head_bytes);
    enqueue({sole_participant(head.key, head.is_exclusive, {call.begin(), call.end()}),
             waiter->options, calls().clock().now() + waiter->options.timeout.value(),
             handler_of(waiter)});
  }

  /// A `query` or an `apply`. It queues for its locks only if they are taken.
  void call(participant one, call_options const& options, shard_calls::response_handler then,
            delivery of_write = delivery::exactly_once) const {
    instant const deadline =
        calls().clock().now() + options.timeout.value_or(calls().default_timeout());
    send({std::move(one), options, deadline, std::move(then), of_write});
  }
  /// Yields one response for each participant.
  void run(std::vector<participant> work, call_options const& options,
           detail::completion<responses> then) const {
    make(std::move(work))->run(options, as_transaction_handler(std::move(then)));
  }
  void lock(std::vector<participant> work, call_options const& options,
            detail::completion<held_locks> then) const {
    held_locks const held{make(std::move(work))};
    held.running()->lock(
        held.owner_, options,
        [held, done = std::move(then)](commit_protocol::ending how, responses const&) {
          how.status == call_status::done ? done(held) : done(how.status);
        });
  }

 private:
  struct single_call {
    participant what;
    call_options options;
    instant deadline;
    shard_calls::response_handler then;
    delivery of_write = delivery::exactly_once;
  };

  participant sole_participant(std::uint64_t key, bool is_command, byte_string call) const {
    return {shard_of_lock(key, calls().shards()),
            {lock_request{key, is_command}},
            is_command ? action::apply : action::query,
            std::move(call)};
  }
  static shard_calls::response_handler handler_of(std::shared_ptr<keyed_waiter> const& waiter) {
    return [waiter](call_status status, byte_view response) { waiter->finish(status, response); };
  }
  /// The request names the number of shards, so until that is known the call waits as a task.
  void post_call(keyed_request const& request, std::shared_ptr<keyed_waiter> const& waiter) const {
    byte_string encoded(request.size);
    request.write(request.call, encoded);
    post(waiter->options, [self = *this, waiter, key = request.key, is_command = request.is_command,
                           bytes = std::move(encoded)](call_status status,
                                                       call_options const& rest) mutable {
      if (status != call_status::done) return waiter->finish(status, {});
      self.call(self.sole_participant(key, is_command, std::move(bytes)), rest, handler_of(waiter));
    });
  }

  /// Several whole shards are rarely free at the same moment, so such work queues from the start.
  std::shared_ptr<running_transaction> make(std::vector<participant> work) const {
    bool spans_shards = false;
    bool locks_a_shard = false;
    for (participant const& one : work) {
      spans_shards = spans_shards || one.shard != work.front().shard;
      for (lock_request const& each : one.locks) locks_a_shard = locks_a_shard || !each.key;
    }
    return std::make_shared<running_transaction>(
        client_, std::move(work),
        spans_shards && locks_a_shard ? lock_strategy::enqueue_all : lock_strategy::try_all);
  }

  void send(single_call one) const {
    group_id const shard = one.what.shard;
    delivery const how = is_write(one.what.what) ? one.of_write : delivery::question;
    data_request plain = plain_call{calls().shards(), std::move(one.what.locks), one.what.call};
    byte_string const request = to_bytes(plain);
    one.what.locks = std::move(std::get<plain_call>(plain).locks);
    call_options const options = one.options;
    calls().send(shard, how, request, options,
                 [self = *this, sent = std::move(one)](call_status status, byte_view response) {
                   bool const is_locked =
                       status == call_status::done && std::ranges::equal(response, locked_response);
                   is_locked ? self.enqueue(sent) : sent.then(status, response);
                 });
  }
  void enqueue(single_call const& one) const {
    if (client_->is_stopped) return one.then(call_status::not_running, {});
    auto const queued = std::make_shared<running_transaction>(
        client_, std::vector<participant>{one.what}, lock_strategy::in_order);
    queued->run(resumed(one).options,
                [self = *this, one](commit_protocol::ending how, responses const& results) {
                  if (how.status == call_status::done) return one.then(how.status, results.front());
                  if (how.cause != commit_protocol::obstacle::blocked_query)
                    return one.then(how.status, {});
                  self.send(self.resumed(one));  // a blocking query waits without its lock
                });
  }
  single_call resumed(single_call one) const {
    one.options.timeout = one.deadline - calls().clock().now();
    return one;
  }

  std::shared_ptr<transaction_client> client_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
