// SPDX-License-Identifier: BSL-1.0
// `submit` that gives a std::future.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <chrono>
#include <future>
#include <source_location>
#include <thread>
#include <utility>

#include "synod/service/detail/scheduler.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Aborts instead of waiting forever in the thread that would deliver the reply.
template <class Reply>
class call_future : public std::future<Reply> {
 public:
  call_future() = default;
  call_future(std::future<Reply> future, std::thread::id delivers = {}) noexcept
      : std::future<Reply>(std::move(future)), delivers_(delivers) {}

  Reply get(std::source_location by = std::source_location::current()) {
    expect_progress(by);
    return std::future<Reply>::get();
  }
  void wait(std::source_location by = std::source_location::current()) const {
    expect_progress(by);
    std::future<Reply>::wait();
  }

 private:
  void expect_progress(std::source_location by) const {
    SYNOD_EXPECTS_OF(by,
                     delivers_ != std::this_thread::get_id() ||
                         this->wait_for(std::chrono::seconds{0}) == std::future_status::ready,
                     "submit: waiting for this future would deadlock, because this thread delivers "
                     "its reply; pass a callback, or in virtual time use call or pass");
  }

  std::thread::id delivers_;  // known only if that thread has submitted the call
};

template <class Answer>
struct call_promise : std::promise<reply<Answer>> {
  call_future<reply<Answer>> future_from(call_target& target) {
    scheduler const* const loop = target.timers();
    bool const is_in_loop = loop != nullptr && (!loop->has_thread() || !loop->can_block());
    return {this->get_future(), is_in_loop ? std::this_thread::get_id() : std::thread::id{}};
  }
  static void hear(void* who, call_status status, void* answer) {
    auto* const promise = static_cast<call_promise*>(who);
    promise->set_value(reply_of<Answer>(status, answer));
    delete promise;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
