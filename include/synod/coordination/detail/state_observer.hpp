// SPDX-License-Identifier: BSL-1.0
// Reports a piece of replicated state whenever it has changed.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/lease.hpp"
#include "synod/service/operation.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

template <class State>
class state_observer : public std::enable_shared_from_this<state_observer<State>> {
 public:
  /// Reads the state; unless `known` is null, only once it differs from that.
  using reader = std::function<void(State const* known, call_options const&, completion<State>)>;
  using listener = std::function<void(reply<State> const&)>;

  /// Transient errors are retried. Any other error is the last report.
  static subscription start(scheduler& clock, reader read, listener notify) {
    auto const running =
        std::make_shared<state_observer>(clock, std::move(read), std::move(notify));
    running->poll();
    return {running.get(), [running](void*) { running->stop(); }};
  }

  state_observer(scheduler& clock, reader read, listener notify)
      : clock_(clock),
        read_(std::move(read)),
        notify_(std::make_shared<listener>(std::move(notify))) {}

 private:
  void poll() {
    if (stop_.is_cancelled()) return;
    read_(known_ ? &*known_ : nullptr, {no_timeout, stop_},
          [self = this->shared_from_this()](reply<State> response) {
            self->on_response(std::move(response));
          });
  }
  void on_response(reply<State> response) {
    if (is_transient(response.status())) return poll_later();
    report(response);
    if (response.status() != call_status::done) return;
    known_.emplace(*std::move(response));
    poll();
  }
  void poll_later() {
    clock_.start_timer(clock_.now() + milliseconds(100),
                       [self = this->shared_from_this()](bool is_due) {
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
  cancellation stop_;
  std::recursive_mutex reporting_;
  std::shared_ptr<listener> notify_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#include "synod/base/detail/restore_macros.inc"
