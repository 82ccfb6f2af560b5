// SPDX-License-Identifier: BSL-1.0
// Operations of several calls that block, call back, or complete an Asio token.
// Its names are public; its path is not.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/service/detail/cancellation.hpp"
#include "synod/service/detail/scheduler.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI {

struct call_options {
  /// Default: none for operations that wait for other clients, `call_timeout` for the rest.
  std::optional<clamped_duration> timeout{};
  /// Ends the operation as `cancelled`, or as `unknown` if a command may have taken effect.
  std::optional<cancellation> cancel{};
};

/// The default completion token: the operation blocks and returns its `reply`.
struct use_blocking {
  use_blocking(std::source_location by = std::source_location::current()) noexcept : caller(by) {}
  std::source_location caller;
};

namespace detail {

/// Called exactly once: in the client's thread, or inline if the client has stopped.
template <class T>
using completion = std::function<void(reply<T>)>;

inline constexpr duration no_timeout = seconds(most_seconds);

/// Defined in service/asio.hpp.
template <class T>
struct operation_for_token;

template <class T, class Start>
reply<T> run_blocking(scheduler& clock, Start&& start, std::source_location by) {
  SYNOD_EXPECTS_OF(by, clock.can_block(),
                   "a blocking operation in the client's own thread would deadlock; pass a "
                   "callback or a completion token");
  std::mutex mutex;
  std::condition_variable changed;
  std::optional<reply<T>> outcome;
  bool is_done = false;
  start(completion<T>{[&](reply<T> response) {
    std::lock_guard const lock(mutex);
    outcome.emplace(std::move(response));
    is_done = true;
    changed.notify_one();
  }});
  clock.run_until(is_done);
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return is_done; });
  return *std::move(outcome);
}

/// Otherwise Asio invokes it.
template <class Handler, class T>
concept direct_callback =
    callback_for<Handler, T> && !requires { typename Handler::cancellation_slot_type; };

/// Calls `start(options, completion<T>)`. `start` must own its arguments: a token may defer it.
template <class T, class Start, class Token, class ForToken = operation_for_token<T>>
auto run_operation(scheduler& clock, call_options const& options, Token&& token, Start&& start) {
  using handler = std::decay_t<Token>;
  if constexpr (std::same_as<handler, use_blocking>) {
    return detail::run_blocking<T>(
        clock, [&](completion<T> then) { start(options, std::move(then)); }, token.caller);
  } else if constexpr (direct_callback<handler, T>) {
    start(options, completion<T>{[then = std::make_shared<handler>(std::forward<Token>(token))](
                                     reply<T> response) { (*then)(std::move(response)); }});
  } else {
    static_assert(is_complete<ForToken>,
                  "the last argument cannot be called with the reply. For a completion token of "
                  "Boost.Asio, include synod/service/asio.hpp");
    return ForToken::start(options, std::forward<Token>(token), std::forward<Start>(start));
  }
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
