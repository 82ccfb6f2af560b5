// SPDX-License-Identifier: BSL-1.0
// A call that enrolls by a command, waits by a query, and withdraws if it gives up.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/channel.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Call>
concept enrolls = requires {
  typename Call::wait_query;
  typename Call::withdraw_command;
};

/// Sends an idempotent command that gives something back, until the machine has responded or the
/// lease is lost. `then` receives the outcome of the first attempt, which takes at most a second.
template <class Interface, class Call>
void send_until_settled(channel<Interface> const& to, lease const& owner, Call const& call,
                        completion<void> const& then = {}) {
  to.send(call, {seconds(1)}, [=](auto const& response) {
    bool const is_settled = response.done() || response.status() >= call_status::lease_expired;
    if (!is_settled && owner.is_held()) {
      to.clock().start_timer(to.clock().now() + milliseconds(50), [to, owner, call](bool is_due) {
        if (is_due) detail::send_until_settled(to, owner, call);
      });
    }
    if (then) then(response.status());
  });
}

template <class Interface, class Call>
class enrollment : public std::enable_shared_from_this<enrollment<Interface, Call>> {
 public:
  using response = answer_of<Interface, typename Call::wait_query>;

  enrollment(channel<Interface> const& to, lease owner, completion<response> then)
      : to_(to), owner_(std::move(owner)), then_(std::move(then)) {}

  void start(Call call, call_options const& options) {
    duration const timeout =
        options.timeout ? duration{*options.timeout} : to_.timeout().value_or(no_timeout);
    deadline_ = to_.clock().now() + timeout;
    auto const interrupt = [stop = stop_] { stop.cancel(); };
    on_loss_ = owner_->on_lost(interrupt);
    if (options.cancel) on_cancel_ = options.cancel->subscribe(interrupt);
    call.lease = owner_->id();
    if (call.request == 0) call.request = owner_->next_request();
    request_ = call.request;
    to_.send(call, {timeout, stop_},
             [self = this->shared_from_this()](reply<std::optional<response>> enrolled) {
               self->on_enrolled(std::move(enrolled));
             });
  }

 private:
  void on_enrolled(reply<std::optional<response>> enrolled) {
    if (enrolled.not_done()) return finish(enrolled.status());
    if (enrolled.unknown())
      return withdraw(stop_.is_cancelled() ? call_status::cancelled : call_status::timed_out);
    if (enrolled.status() != call_status::done) return withdraw(enrolled.status());
    if (*enrolled) return finish(**std::move(enrolled));
    to_.send(typename Call::wait_query{owner_->id(), request_},
             {deadline_ - to_.clock().now(), stop_},
             [self = this->shared_from_this()](reply<response> served) {
               served.status() == call_status::done ? self->finish(std::move(served))
                                                    : self->withdraw(served.status());
             });
  }
  // The withdrawal cannot overtake an enrollment whose outcome is unknown: see `replicated`.
  void withdraw(call_status why) {
    if (why == call_status::lease_expired || !owner_->is_held()) return finish(why);
    detail::send_until_settled(
        to_, *owner_, typename Call::withdraw_command{owner_->id(), request_},
        [self = this->shared_from_this(), why](reply<void>) { self->finish(why); });
  }
  void finish(reply<response> outcome) {
    on_loss_.reset();
    on_cancel_.reset();
    if (outcome.status() == call_status::lease_expired) owner_->abandon();
    if (to_.clock().is_inherited() || to_.clock().stopping.is_cancelled())
      outcome = call_status::not_running;
    bool const is_lost = !owner_->is_held() && outcome.status() != call_status::not_running;
    owner_.reset();
    then_(is_lost ? reply<response>{call_status::lease_expired} : std::move(outcome));
  }

  channel<Interface> to_;
  std::optional<lease> owner_;
  completion<response> then_;
  cancellation stop_;
  subscription on_loss_;
  subscription on_cancel_;
  instant deadline_;
  std::uint64_t request_ = 0;
};

/// See `leased::call`. Never ends as `unknown`.
template <class Interface, enrolls Call>
void enroll(channel<Interface> const& to, lease const& owner, Call call,
            call_options const& options,
            completion<answer_of<Interface, typename Call::wait_query>> then) {
  std::make_shared<enrollment<Interface, Call>>(to, owner, std::move(then))
      ->start(std::move(call), options);
}

}  // namespace synod::inline SYNOD_ABI::detail
