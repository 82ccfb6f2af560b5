// SPDX-License-Identifier: BSL-1.0
// What an asynchronous call tells of its attempts, and what they tell it.
// Its names are public; its path is not.
#pragma once

#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#if __has_include(<boost/asio/cancellation_signal.hpp>)  // from Boost 1.77 on
#include <boost/asio/cancellation_signal.hpp>
#define SYNOD_ASIO_CANCELS 1
#else
#define SYNOD_ASIO_CANCELS 0
#endif

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/resilient.hpp"

namespace synod::inline SYNOD_ABI::adapters {

class call_group;

/// What an operation is told about the attempt that it begins.
struct call_attempt {
  std::uint32_t number = 0;  ///< from 1. Send each to another host where you can.
  /// When nobody waits for it any more; `time_point::max()`: never.
  std::chrono::steady_clock::time_point deadline{};
};

/// How an attempt has ended.
struct attempt_report {
  std::uint32_t number = 0;
  call_outcome outcome = call_outcome::cancelled;
  /// Why it has no answer; `timed_out` also where it was this call that did not wait longer.
  boost::system::error_code error{};
  duration took{};
};

struct async_call_options {
  any_duration timeout = seconds(10);  ///< of all attempts and pauses together
  /// Is told of every attempt when it has ended, before the caller. Must not throw.
  std::function<void(attempt_report const&)> on_attempt{};
  call_group* group = nullptr;  ///< with which the call is cancelled
};

/// The handler of one attempt. An error is a failure that another attempt may mend, anything else
/// an answer; `fail` and `push_back` are for those who know more. `Call` is what it reports to.
template <class Call, class... Results>
class attempt_handler {
 public:
  using executor_type = typename Call::executor_type;

  attempt_handler(std::shared_ptr<Call> call, std::uint32_t number) noexcept
      : call_(std::move(call)), number_(number) {}

  void operator()(boost::system::error_code wrong, Results... results) const {
    if (wrong) return fail(call_failure::retryable, wrong, std::move(results)...);
    call_->ended(
        number_, [](auto& call, std::uint32_t n, instant now) { return call.answered(n, now); },
        call_outcome::success, wrong, std::move(results)...);
  }
  void operator()(boost::system::error_code wrong) const
    requires(sizeof...(Results) > 0)
  {
    (*this)(wrong, Results{}...);
  }

  /// As `resilient_call::failed`. The caller gets `wrong` and the results where no other attempt
  /// does better: "503, try later" is an answer of HTTP, but a failure here.
  void fail(call_failure why, boost::system::error_code wrong, Results... results) const {
    call_->ended(
        number_,
        [why](auto& call, std::uint32_t n, instant now) { return call.failed(n, now, why); },
        call_outcome::failure, wrong, std::move(results)...);
  }
  /// The same where the server said how long to wait before the next attempt.
  void push_back(duration pause, boost::system::error_code wrong, Results... results) const {
    call_->ended(
        number_,
        [pause](auto& call, std::uint32_t n, instant now) {
          return call.pushed_back(n, pause, now);
        },
        call_outcome::failure, wrong, std::move(results)...);
  }

  executor_type get_executor() const noexcept { return call_->get_executor(); }

#if SYNOD_ASIO_CANCELS
  using cancellation_slot_type = boost::asio::cancellation_slot;

  attempt_handler(std::shared_ptr<Call> call, std::uint32_t number,
                  cancellation_slot_type slot) noexcept
      : call_(std::move(call)), number_(number), slot_(slot) {}
  cancellation_slot_type get_cancellation_slot() const noexcept { return slot_; }
#endif

 private:
  std::shared_ptr<Call> call_;
  std::uint32_t number_;
#if SYNOD_ASIO_CANCELS
  cancellation_slot_type slot_;
#endif
};

}  // namespace synod::inline SYNOD_ABI::adapters
