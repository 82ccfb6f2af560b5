// SPDX-License-Identifier: BSL-1.0
// Retries, copies, breakers and budgets around any asynchronous operation.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/async_result.hpp>
#include <memory>
#include <type_traits>
#include <utility>

#include "synod/adapters/asio/detail/call_attempt.hpp"
#include "synod/adapters/asio/detail/call_error.hpp"
#include "synod/adapters/asio/detail/call_group.hpp"
#include "synod/adapters/asio/detail/running_call.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/resilience.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Runs an operation through the policies of `call`, which `resilient` made, until one attempt is
/// answered. The token may be a callback, `use_future`, `use_awaitable` or any other one for
/// `void(error_code, Results...)`:
///
///     async_call<std::string>(loop, resilient(random(), retry, breaker), {.timeout = seconds(1)},
///                             [&](call_attempt attempt, auto done) { db.async_get(key, done); },
///                             use_awaitable);
///
/// - `operation(attempt, done)` begins one attempt. `done` is its handler, with the signature above
///   (`attempt_handler`); it can be copied, and called from any thread, also at once. Of several
///   calls the first counts.
/// - What `operation` returns is called when nobody waits for that attempt any more: another one
///   was faster, its time is up, or the call is cancelled. If it takes an `error_code`, it is told
///   which: `timed_out` or `operation_aborted`. What it throws is ignored. It must not keep
///   `done`, which keeps it. Where `operation` returns nothing, such an attempt runs on unheard.
///   From Boost 1.77 on `done` has a cancellation slot besides, so that Asio's own operations need
///   nothing of this kind.
/// - The caller gets the answer, or the last failure with what came with it; `timed_out` after
///   `options.timeout`, when an attempt may have been executed; `call_error::refused`; or
///   `operation_aborted` where the call was cancelled, by its `call_group` or, from Boost 1.77 on,
///   by the slot of its handler. Never before this function has returned.
/// - If `operation` throws, the call is cancelled and the exception leaves the loop's `run`.
///
/// `where` is an executor, or has one: an io_context that one thread runs, or a strand. All of the
/// call happens there, whatever thread this is called in, and it is the only place where its
/// policies are touched. They must outlive it, also where a loop is destroyed with calls under way:
/// declare them before the loop. `operation` lives until the last attempt has ended.
template <class... Results, class Where, class... Policies, class Operation, class Token>
auto async_call(Where&& where, resilient_call<Policies...> call, async_call_options options,
                Operation operation, Token&& token) {
  auto const begin = [](auto handler, auto executor, auto pipeline, async_call_options chosen,
                        auto attempt) {
    using running = detail::running_call<decltype(executor), decltype(pipeline), decltype(attempt),
                                         decltype(handler), Results...>;
    std::make_shared<running>(std::move(executor), std::move(pipeline), std::move(chosen),
                              std::move(attempt), std::move(handler))
        ->start();
  };
  return boost::asio::async_initiate<Token, void(boost::system::error_code, Results...)>(
      begin, token, detail::executor_of(where), std::move(call), std::move(options),
      std::move(operation));
}

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
