// SPDX-License-Identifier: BSL-1.0
// `submit` with the completion tokens of Boost.Asio: use_awaitable, use_future, bind_executor ...
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/version.hpp>
#if BOOST_VERSION >= 107700
#include <boost/asio/associated_cancellation_slot.hpp>
#endif
#include <memory>
#include <utility>

#include "synod/service/detail/operation.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The handler is called by its own executor, which is kept busy until then.
template <class Answer, class Handler>
struct waiting_handler {
  using executor = boost::asio::associated_executor_t<Handler>;

  explicit waiting_handler(Handler&& calls)
      : handler(std::move(calls)), work(boost::asio::get_associated_executor(handler)) {}

  static void hear(void* who, call_status status, void* answer) {
    std::unique_ptr<waiting_handler> const owned{static_cast<waiting_handler*>(who)};
    owned->complete(reply_of<Answer>(status, answer));
  }
  void complete(reply<Answer> response) {
    boost::asio::post(work.get_executor(),
                      [then = std::move(handler), said = std::move(response)]() mutable {
                        std::move(then)(std::move(said));
                      });
    work.reset();
  }

  Handler handler;
  boost::asio::executor_work_guard<executor> work;
};

template <class Answer, class Call>
struct call_for_token {
  template <class Token>
  static auto start(call_target& target, untyped_call const& which, Call const& call,
                    Token&& token) {
    return boost::asio::async_initiate<Token, void(reply<Answer>)>(
        [](auto&& handler, call_target* to, untyped_call asked, Call const& what) {
          using waiting = waiting_handler<Answer, std::decay_t<decltype(handler)>>;
          asked.call = &what;  // a token may start it later, with a copy
          to->submit(asked, {new waiting(std::move(handler)), &waiting::hear});
        },
        token, &target, which, call);
  }
};

/// Lets the handler's cancellation slot cancel the operation too (Boost 1.77 and later).
template <class Handler>
subscription connect_slot([[maybe_unused]] Handler const& handler,
                          [[maybe_unused]] call_options& options) {
#if BOOST_VERSION >= 107700
  auto slot = boost::asio::get_associated_cancellation_slot(handler);
  if (slot.is_connected()) {
    cancellation const either;
    slot.assign([either](boost::asio::cancellation_type) { either.cancel(); });
    if (auto const own = std::exchange(options.cancel, either))
      return own->subscribe([either] { either.cancel(); });
  }
#endif
  return {};
}

template <class T>
struct operation_for_token {
  template <class Token, class Start>
  static auto start(call_options const& options, Token&& token, Start operation) {
    return boost::asio::async_initiate<Token, void(reply<T>)>(
        [](auto handler, call_options chosen, Start begin) {
          subscription const link = detail::connect_slot(handler, chosen);
          auto const waiting =
              std::make_shared<waiting_handler<T, decltype(handler)>>(std::move(handler));
          begin(chosen, completion<T>{[waiting, link](reply<T> response) {
                  waiting->complete(std::move(response));
                }});
        },
        token, options, std::move(operation));
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

#endif

#include "synod/base/detail/restore_macros.inc"
