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
#include <memory>
#include <utility>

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
    boost::asio::post(
        owned->work.get_executor(),
        [handler = std::move(owned->handler), said = reply_of<Answer>(status, answer)]() mutable {
          std::move(handler)(std::move(said));
        });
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

}  // namespace synod::inline SYNOD_ABI::detail

#endif

#include "synod/base/detail/restore_macros.inc"
