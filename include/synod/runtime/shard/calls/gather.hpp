// SPDX-License-Identifier: BSL-1.0
// Steps of operations that involve many shards.
#pragma once

#include <cstddef>
#include <memory>
#include <source_location>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/transactions/transaction_runner.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Starts `start(i, completion<T>)` for each i below `count`, and waits for all, even if one fails.
template <class T, class Start>
void gather(std::size_t count, Start const& start, detail::completion<std::vector<T>> then) {
  if (count == 0) return then(std::vector<T>{});
  struct progress {
    std::vector<T> values;
    std::size_t left;
    detail::completion<std::vector<T>> then;
    call_status status = call_status::done;
  };
  auto const all =
      std::make_shared<progress>(progress{std::vector<T>(count), count, std::move(then)});
  for (std::size_t i = 0; i < count; ++i) {
    start(i, detail::completion<T>{[all, i](reply<T> response) {
            if (response.status() == call_status::done) {
              all->values[i] = *std::move(response);
            } else {
              all->status = response.status();
            }
            if (--all->left != 0) return;
            if (all->status != call_status::done) return all->then(all->status);
            all->then(std::move(all->values));
          }});
  }
}

/// The status of an operation that failed before it wrote anything.
inline call_status as_not_done(call_status status) {
  if (status == call_status::unknown) return call_status::shard_unavailable;
  return reply<int>{status}.done() ? call_status::result_too_large : status;
}

/// Runs `step(remaining options, then)` in the client's thread, or else fails `then`.
template <class T, class Step>
void post_step(transaction_runner const& client, call_options const& options,
               detail::completion<T> then, Step step) {
  client.post(options, [done = std::move(then), run = std::move(step)](call_status status,
                                                                       call_options const& rest) {
    status == call_status::done ? run(rest, done) : done(status);
  });
}
template <class T, class Step>
reply<T> wait_for_step(transaction_runner const& client, call_options const& options,
                       Step const& step,
                       std::source_location by = std::source_location::current()) {
  return detail::run_blocking<T>(
      client.calls().clock(),
      [&](detail::completion<T> then) {
        post_step(client, options, std::move(then),
                  [&](call_options const&, detail::completion<T> const& done) { step(done); });
      },
      by);
}

/// One transaction in which every shard has the same part.
inline void run_everywhere(transaction_runner const& runner, participant const& each,
                           call_options const& options, detail::completion<responses> then) {
  std::vector<participant> parts(runner.calls().shards(), each);
  for (group_id shard = 0; shard < parts.size(); ++shard) parts[shard].shard = shard;
  runner.run(std::move(parts), options, std::move(then));
}

/// Unlike `value_in`, this also reads the structs of a typed machine.
template <class T>
reply<T> response_in(byte_view response) {
  if (call_status const why = detail::status_in(response); why != call_status::done) return why;
  auto value = detail::decode_response<T>(response);
  if (!value) return call_status::answer_unreadable;
  return *std::move(value);
}
template <class T>
shard_calls::response_handler decode_one(detail::completion<T> then) {
  return [done = std::move(then)](call_status status, byte_view response) {
    if (status != call_status::done) return done(status);
    done(response_in<T>(response));
  };
}
template <class T>
detail::completion<responses> decode_each(detail::completion<std::vector<T>> then) {
  return [done = std::move(then)](reply<responses> const& all) {
    if (!all) return done(all.status());
    gather<T>(
        all->size(),
        [&](std::size_t i, detail::completion<T> const& put) { put(response_in<T>((*all)[i])); },
        done);
  };
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
