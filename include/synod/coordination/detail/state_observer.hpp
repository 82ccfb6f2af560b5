// SPDX-License-Identifier: BSL-1.0
// Reports a piece of replicated state whenever it has changed.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/retry_rule.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/detail/lease.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// The number of a handle's observers that are retrying.
using failure_count = std::shared_ptr<std::atomic<int>>;

template <class State>
class state_observer : public std::enable_shared_from_this<state_observer<State>> {
 public:
  /// Reads the state; unless `known` is null, only once it differs from that.
  using reader = std::function<void(State const* known, call_options const&, completion<State>)>;
  using listener = std::function<void(reply<State> const&)>;

  /// Before the state is `known`, an error that is not transient is the last report.
  static subscription start(scheduler& clock, reader read, listener notify, failure_count failing,
                            std::optional<State> known = {}) {
    auto const running =
        std::make_shared<state_observer>(clock, std::move(read), std::move(notify));
    running->failing_ = std::move(failing);
    running->known_ = std::move(known);
    running->poll();
    return {running.get(), [running](void*) { running->stop(); }};
  }

  state_observer(scheduler& clock, reader read, listener notify)
      : clock_(clock),
        read_(std::move(read)),
        notify_(std::make_shared<listener>(std::move(notify))) {}

 private:
  void poll() {
    if (stop_.is_cancelled()) return set_pause({});
    // After a failure, the read must not wait, since its success ends the staleness.
    read_(known_ && pause_ == duration{} ? &*known_ : nullptr, {no_timeout, stop_},
          [self = this->shared_from_this()](reply<State> response) {
            self->on_response(std::move(response));
          });
  }
  void on_response(reply<State> response) {
    call_status const status = response.status();
    if (is_transient(status) || (known_ && is_worth_retrying(status))) return poll_later();
    bool const is_repeated = pause_ != duration{} && status == call_status::done && known_ &&
                             are_same(*known_, *response);
    if (!is_repeated) report(response);
    set_pause({});
    if (status != call_status::done) return;
    known_.emplace(*std::move(response));
    poll();
  }
  static bool are_same(State const& a, State const& b) {
    if constexpr (requires { a.version; }) {
      return a.version == b.version;
    } else {
      return a == b;
    }
  }
  void set_pause(duration next) {
    *failing_ += int{next != duration{}} - int{pause_ != duration{}};
    pause_ = next;
  }
  void poll_later() {
    set_pause(standing_pauses.after(pause_));
    clock_.start_timer(clock_.now() + pause_, [self = this->shared_from_this()](bool is_due) {
      is_due ? self->poll() : self->report(call_status::not_running);
    });
  }
  void report(reply<State> const& response) {
    std::lock_guard const lock(reporting_);
    if (auto const notify = notify_) (*notify)(response);  // a copy: it may call `stop`
  }
  void stop() {
    {
      std::lock_guard const lock(reporting_);
      notify_.reset();
    }
    stop_.cancel();
  }

  scheduler& clock_;
  reader read_;
  std::optional<State> known_;
  failure_count failing_;
  duration pause_;  // zero unless the last read has failed
  cancellation stop_;
  std::recursive_mutex reporting_;
  std::shared_ptr<listener> notify_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
