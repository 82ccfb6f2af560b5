// SPDX-License-Identifier: BSL-1.0
// Replicated message queues: `queue`, `consumer` and `producer` (docs/queues.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <atomic>
#include <concepts>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/queue_client.hpp"
#include "synod/coordination/queue_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

class queue;

struct queue_options {
  /// Of the lease that all consumers of this handle share. It is obtained by the first receive,
  /// replaced if it is lost, and revoked when it is idle or the last handle is destroyed.
  clamped_duration ttl = seconds(10);
  /// Use this lease instead. Once it is lost, receives end as `lease_expired`.
  std::optional<synod::lease> lease{};
};

struct consumer_options {
  clamped_duration visibility_timeout{};  ///< 0: the topic's
  /// How long `process` keeps a message for a handler that has not returned.
  clamped_duration max_processing_time = hours(1);
};

/// An argument that accepts a message, a receipt, or a vector of either.
struct receipt_list {
  std::vector<receipt> all;

  receipt_list(receipt const& one) : all{one} {}
  receipt_list(message const& one) : all{one.receipt} {}
  receipt_list(std::vector<receipt> several) : all(std::move(several)) {}
  receipt_list(std::vector<message> const& several) {
    all.reserve(several.size());
    for (message const& one : several) all.push_back(one.receipt);
  }
};

/// A member of a consumer group. Operations on several receipts are all or nothing.
class consumer {
 public:
  /// Waits for a `message`. Never ends as `unknown`.
  template <class Token = use_blocking>
  auto receive(call_options const& options = {}, Token&& token = {}) const {
    return client_->run<message>(request(1, true), options, std::forward<Token>(token),
                                 [](std::vector<message> got) { return std::move(got.front()); });
  }
  /// Waits for at least one message, and yields up to `limit`.
  template <class Token = use_blocking>
  auto receive_batch(std::uint64_t limit, call_options const& options = {},
                     Token&& token = {}) const {
    return client_->run<std::vector<message>>(request(limit, true), options,
                                              std::forward<Token>(token));
  }
  /// Yields up to `limit` messages, or none if none is ready. The default timeout is 10 s.
  template <class Token = use_blocking>
  auto try_receive(std::uint64_t limit = 1, call_options const& options = {},
                   Token&& token = {}) const {
    return client_->run<std::vector<message>>(request(limit, false), options,
                                              std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto acknowledge(receipt_list done, call_options const& options = {}, Token&& token = {}) const {
    return client_->run<void>(queue_calls::acknowledge{std::move(done.all)}, options,
                              std::forward<Token>(token));
  }
  /// Has the messages delivered again after `delay`, ahead of later ones with their keys. Without
  /// a delay, the topic's `retry_backoff` applies.
  template <class Token = use_blocking>
  auto nack(receipt_list failed, std::optional<clamped_duration> delay = {},
            call_options const& options = {}, Token&& token = {}) const {
    queue_calls::nack call{std::move(failed.all)};
    if (delay) call.delay = delay->ns != 0 ? duration{*delay} : queue_calls::nack::no_delay;
    return client_->run<void>(std::move(call), options, std::forward<Token>(token));
  }
  /// Returns the messages like `nack`, but this delivery does not count.
  template <class Token = use_blocking>
  auto release(receipt_list unused, clamped_duration delay = {}, call_options const& options = {},
               Token&& token = {}) const {
    return client_->run<void>(queue_calls::release{std::move(unused.all), delay}, options,
                              std::forward<Token>(token));
  }
  /// Gives up on the messages without further deliveries.
  template <class Token = use_blocking>
  auto dead_letter(receipt_list failed, call_options const& options = {},
                   Token&& token = {}) const {
    return client_->run<void>(queue_calls::nack{std::move(failed.all), {}, true}, options,
                              std::forward<Token>(token));
  }
  /// The same with a reason, which operators see beside the dead letters.
  template <std::convertible_to<std::string_view> Text, class Token = use_blocking>
  auto dead_letter(receipt_list failed, Text const& reason, call_options const& options = {},
                   Token&& token = {}) const {
    return client_->run<void>(
        queue_calls::nack{std::move(failed.all), {}, true, synod::detail::short_reason(reason)},
        options, std::forward<Token>(token));
  }
  /// Keeps the messages for `timeout` from now.
  template <class Token = use_blocking>
  auto extend(receipt_list held, clamped_duration timeout, call_options const& options = {},
              Token&& token = {}) const {
    return client_->run<void>(queue_calls::extend{std::move(held.all), timeout}, options,
                              std::forward<Token>(token));
  }
  /// Acknowledges and produces atomically. Yields the new offsets.
  template <class Token = use_blocking>
  auto settle(receipt_list done, std::vector<outgoing> results, call_options const& options = {},
              Token&& token = {}) const {
    return client_->run<std::vector<std::uint64_t>>(
        queue_calls::settle{std::move(done.all), std::move(results)}, options,
        std::forward<Token>(token));
  }

  /// Waits for a message, calls `handler(message)` in this thread, and acknowledges it. The message
  /// is kept while the handler runs and the lease lasts, whatever the visibility timeout is. The
  /// handler may return false, or throw, to nack it, or return a `std::vector<outgoing>` to settle
  /// it. `options` apply to the wait.
  template <class Handler>
  reply<void> process(Handler&& handler, call_options const& options = {},
                      use_blocking const& token = {}) const {
    return process_batch(
        1, [&](std::vector<message> const& one) { return handler(one.front()); }, options, token);
  }
  /// Likewise for up to `limit` messages: `handler(std::vector<message>)`.
  template <class Handler>
  reply<void> process_batch(std::uint64_t limit, Handler&& handler,
                            call_options const& options = {},
                            use_blocking const& token = {}) const {
    queue_calls::receive call = request(limit, true);
    call.visibility_timeout = max_processing_time_;
    auto const batch = client_->receive(call, options, token);
    if (!batch) return batch.status();
    open_delivery delivery{*client_, receipt_list{*batch}.all};
    using outcome = decltype(handler(*batch));
    if constexpr (std::is_void_v<outcome>) {
      delivery.run(handler, *batch);
    } else if constexpr (std::same_as<outcome, bool>) {
      if (!delivery.run(handler, *batch))
        return client_->finish(queue_calls::nack{delivery.take()}, token);
    } else {
      call_status const status = client_->finish(
          queue_calls::settle{delivery.receipts, delivery.run(handler, *batch)}, token);
      bool const lacks_room = status == call_status::queue_full ||
                              status == call_status::over_quota ||
                              status == call_status::disk_full || status == call_status::log_full ||
                              status == call_status::sealed;
      if (status == call_status::done) delivery.take();
      if (lacks_room) client_->finish(queue_calls::release{delivery.take(), seconds(1)}, token);
      return status;
    }
    return client_->finish(queue_calls::acknowledge{delivery.take()}, token);
  }

 private:
  friend queue;

  /// Nacks what is left when it is destroyed.
  struct open_delivery {
    synod::detail::queue_client& client;
    std::vector<receipt> receipts;
    std::string reason{};

    decltype(auto) run(auto& handler, std::vector<message> const& batch) {
#if defined(__cpp_exceptions)
      try {
        return handler(batch);
      } catch (std::exception const& wrong) {
        reason = synod::detail::short_reason(wrong.what());
        throw;
      }
#else
      return handler(batch);
#endif
    }
    std::vector<receipt> take() { return std::exchange(receipts, {}); }
    ~open_delivery() {
      if (!receipts.empty()) client.abandon({take(), {}, false, std::move(reason)});
    }
  };

  consumer(std::shared_ptr<synod::detail::queue_client> shared, queue_calls::receive from,
           duration max_processing_time)
      : client_(std::move(shared)),
        from_(std::move(from)),
        max_processing_time_(max_processing_time) {}

  queue_calls::receive request(std::uint64_t limit, bool wait) const {
    return {{}, 0, from_.topic, from_.group, limit, from_.visibility_timeout, wait};
  }

  std::shared_ptr<synod::detail::queue_client> client_;
  queue_calls::receive from_;
  duration max_processing_time_;
};

/// Numbers messages from 0, so that repeating one is harmless: after an `unknown` outcome, or in
/// a restarted process. Await each call before the next; one that overtakes gets `sequence_gap`.
class producer {
 public:
  /// How many messages are known to have been produced under this name, by any process.
  std::uint64_t next_sequence() const noexcept { return *next_; }

  /// Yields the offset. Reusing a number for a different message is a `sequence_gap`.
  template <class Token = use_blocking>
  auto produce(std::uint64_t sequence, outgoing one, call_options const& options = {},
               Token&& token = {}) const {
    return client_->run<std::uint64_t>(
        queue_calls::produce_in_sequence{name_, epoch_, sequence, {std::move(one)}}, options,
        std::forward<Token>(token),
        [next = next_, sequence](std::vector<std::uint64_t> const& offsets) {
          advance(*next, sequence + 1);
          return offsets.front();
        });
  }
  /// The messages are numbered from `sequence` on. A retry may divide them differently.
  template <class Token = use_blocking>
  auto produce_batch(std::uint64_t sequence, std::vector<outgoing> batch,
                     call_options const& options = {}, Token&& token = {}) const {
    return client_->run<std::vector<std::uint64_t>>(
        queue_calls::produce_in_sequence{name_, epoch_, sequence, std::move(batch)}, options,
        std::forward<Token>(token), [next = next_, sequence](std::vector<std::uint64_t> offsets) {
          advance(*next, sequence + offsets.size());
          return offsets;
        });
  }

 private:
  friend queue;

  producer(std::shared_ptr<synod::detail::queue_client> shared, std::string name,
           queue_calls::producer_position at)
      : client_(std::move(shared)),
        name_(std::move(name)),
        epoch_(at.epoch),
        next_(std::make_shared<std::atomic<std::uint64_t>>(at.next_sequence)) {}

  // Only the client's thread writes.
  static void advance(std::atomic<std::uint64_t>& next, std::uint64_t to) {
    if (next < to) next = to;
  }

  std::shared_ptr<synod::detail::queue_client> client_;
  std::string name_;
  std::uint64_t epoch_;
  std::shared_ptr<std::atomic<std::uint64_t>> next_;
};

/// The topics of a `queue_machine`. All three handles are thread-safe, may be copied, and may be
/// destroyed with operations in flight. Do not call them after the client is destroyed.
class queue {
 public:
  template <class Machine>
  explicit queue(replicated<Machine> const& machine, queue_options const& options = {})
      : client_(
            std::make_shared<synod::detail::queue_client>(machine, options.ttl, options.lease)) {}
  /// @cond
  template <synod::detail::temporary_client Client>
  explicit queue(Client&&, queue_options const& = {}) SYNOD_NAME_THE_CLIENT;
  /// @endcond

  /// Yields the offset. Creates the topic if it is missing.
  template <class Token = use_blocking>
  auto produce(outgoing one, call_options const& options = {}, Token&& token = {}) const {
    return client_->run<std::uint64_t>(
        queue_calls::settle{{}, {std::move(one)}}, options, std::forward<Token>(token),
        [](std::vector<std::uint64_t> const& offsets) { return offsets.front(); });
  }
  /// The message can be received once `delay` has passed, and holds up no other until then.
  template <class Token = use_blocking>
  auto produce_after(clamped_duration delay, outgoing one, call_options const& options = {},
                     Token&& token = {}) const {
    return client_->run<std::uint64_t>(
        queue_calls::settle{{}, {std::move(one)}, delay}, options, std::forward<Token>(token),
        [](std::vector<std::uint64_t> const& offsets) { return offsets.front(); });
  }
  /// All or nothing, in order, to any topics. Yields the offsets.
  template <class Token = use_blocking>
  auto produce_batch(std::vector<outgoing> batch, call_options const& options = {},
                     Token&& token = {}) const {
    return client_->run<std::vector<std::uint64_t>>(queue_calls::settle{{}, std::move(batch)},
                                                    options, std::forward<Token>(token));
  }
  /// Yields a `producer`. Earlier ones of this name get `stale_producer` from now on.
  template <class Token = use_blocking>
  auto producer(std::string const& name, call_options const& options = {},
                Token&& token = {}) const {
    return client_->run<coordination::producer>(
        queue_calls::open_producer{name}, options, std::forward<Token>(token),
        [shared = client_, name](queue_calls::producer_position at) {
          return coordination::producer{shared, name, at};
        });
  }
  /// Sends nothing: the first receive creates the topic and the group if they are missing. It
  /// ends as `late_group` instead if that group would miss messages.
  coordination::consumer consumer(std::string topic, std::string group,
                                  consumer_options const& options = {}) const {
    return {client_,
            {{}, 0, std::move(topic), std::move(group), 1, options.visibility_timeout},
            options.max_processing_time};
  }

  /// One page, of offsets above `after`. An empty page is the end.
  template <class Token = use_blocking>
  auto dead_letters(std::string const& topic, std::string const& group, std::uint64_t after = 0,
                    call_options const& options = {}, Token&& token = {}) const {
    return client_->run<std::vector<message>>(queue_calls::list_dead_letters{topic, group, after},
                                              options, std::forward<Token>(token));
  }
  /// Returns dead letters to their group.
  template <class Token = use_blocking>
  auto redrive(std::string const& topic, std::string const& group,
               std::vector<std::uint64_t> offsets, call_options const& options = {},
               Token&& token = {}) const {
    return client_->run<void>(queue_calls::resolve_dead_letters{topic, group, std::move(offsets)},
                              options, std::forward<Token>(token));
  }
  /// Deletes dead letters.
  template <class Token = use_blocking>
  auto discard(std::string const& topic, std::string const& group,
               std::vector<std::uint64_t> offsets, call_options const& options = {},
               Token&& token = {}) const {
    return client_->run<void>(
        queue_calls::resolve_dead_letters{topic, group, std::move(offsets), true}, options,
        std::forward<Token>(token));
  }

  /// Atomically changes the settings that are given. Creates the topic if it is missing.
  template <class Token = use_blocking>
  auto configure(std::string const& topic, topic_changes const& changes,
                 call_options const& options = {}, Token&& token = {}) const {
    return client_->run<void>(
        synod::detail::command_for<queue_calls::configure_topic>(topic, changes), options,
        std::forward<Token>(token));
  }
  /// Likewise for the backoff.
  template <class Token = use_blocking>
  auto set_backoff(std::string const& topic, backoff_changes const& changes,
                   call_options const& options = {}, Token&& token = {}) const {
    return client_->run<void>(synod::detail::command_for<queue_calls::set_backoff>(topic, changes),
                              options, std::forward<Token>(token));
  }
  /// @cond
  reply<void> configure(std::string const&, std::same_as<topic_settings> auto const&,
                        call_options const& = {}, auto&&...) const
      SYNOD_DELETED("this would reset the settings that you have not set; pass a topic_changes");
  reply<void> set_backoff(std::string const&, std::same_as<retry_backoff> auto const&,
                          call_options const& = {}, auto&&...) const
      SYNOD_DELETED("this would reset the members that you have not set; pass a backoff_changes");
  /// @endcond
  template <class Token = use_blocking>
  auto backoff(std::string const& topic, call_options const& options = {},
               Token&& token = {}) const {
    return client_->run<retry_backoff>(queue_calls::get_backoff{topic}, options,
                                       std::forward<Token>(token));
  }
  /// From now on, the topic keeps each message until this group too has acknowledged it. The group
  /// starts with the stored messages, whatever it has missed.
  template <class Token = use_blocking>
  auto create_group(std::string const& topic, std::string const& group,
                    call_options const& options = {}, Token&& token = {}) const {
    return client_->run<void>(queue_calls::create_group{topic, group}, options,
                              std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto statistics(std::string const& topic, call_options const& options = {},
                  Token&& token = {}) const {
    return client_->run<topic_statistics>(queue_calls::describe_topic{topic}, options,
                                          std::forward<Token>(token));
  }
  /// One page, of names above `after`. An empty page is the end.
  template <class Token = use_blocking>
  auto topics(std::string const& after = {}, call_options const& options = {},
              Token&& token = {}) const {
    return client_->run<std::vector<std::string>>(queue_calls::list_topics{after}, options,
                                                  std::forward<Token>(token));
  }
  /// Waiting receives end as `not_found`, as they do with `delete_topic`.
  template <class Token = use_blocking>
  auto delete_group(std::string const& topic, std::string const& group,
                    call_options const& options = {}, Token&& token = {}) const {
    return client_->run<void>(queue_calls::delete_group{topic, group}, options,
                              std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto delete_topic(std::string const& topic, call_options const& options = {},
                    Token&& token = {}) const {
    return client_->run<void>(queue_calls::delete_topic{topic}, options,
                              std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto delete_producer(std::string const& name, call_options const& options = {},
                       Token&& token = {}) const {
    return client_->run<void>(queue_calls::delete_producer{name}, options,
                              std::forward<Token>(token));
  }

 private:
  std::shared_ptr<synod::detail::queue_client> client_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
