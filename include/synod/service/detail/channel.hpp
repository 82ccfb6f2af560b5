// SPDX-License-Identifier: BSL-1.0
// Some of a machine's calls, without the machine's type, so that handles need not be templates.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/service/operation.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Sends the calls of `Interface` to any machine that has them, usually through a `part`. Cheap to
/// copy. It must not be used after the service or client is destroyed. Of a `replicated` it takes
/// the timeout, not the order or the cancellation scope.
template <class Interface>
class channel {
 public:
  template <class Machine>
  channel(replicated<Machine> const& machine) noexcept
      : target_(machine.target_),
        numbers_(numbers_in<Machine>(all_calls<Interface>{})),
        timeout_(machine.timeout_) {}

  scheduler& clock() const noexcept { return *target_->timers(); }
  /// Set by `within`.
  std::optional<duration> timeout() const noexcept { return timeout_; }

  template <call_of<Interface> Call>
  void send(Call const& call, call_options const& options,
            completion<answer_of<Interface, Call>> then) const {
    using response = answer_of<Interface, Call>;
    untyped_call request{numbers_[place_in<Call, all_calls<Interface>>], &call, timeout_};
    if (request.number == absent) return then(call_status::not_understood);
    if (options.timeout) request.timeout = *options.timeout;
    auto* const waiting = new in_flight<response>{std::move(then), {}, {}};
    if (options.cancel) {
      request.scope = &waiting->scope;
      waiting->link =
          options.cancel->subscribe([to = target_, scope = request.scope] { to->cancel(*scope); });
    }
    target_->submit(request, {waiting, &hear_by_callback<response, in_flight<response>>});
  }
  /// One call as an operation.
  template <class Call, class Token>
  auto run(Call call, call_options const& options, Token&& token) const {
    return detail::run_operation<answer_of<Interface, Call>>(
        clock(), options, std::forward<Token>(token),
        [self = *this, request = std::move(call)](call_options const& chosen, auto then) {
          self.send(request, chosen, std::move(then));
        });
  }

 private:
  static constexpr std::size_t absent = ~std::size_t{0};  // a `hidden` call

  template <class Response>
  struct in_flight {
    completion<Response> then;
    cancel_scope scope;
    subscription link;

    void operator()(reply<Response> response) {
      link.reset();  // `then` may lead to the target's destruction
      then(std::move(response));
    }
  };

  template <class Machine, class Call>
  static consteval std::size_t number_in() {
    if constexpr (call_of<Call, Machine> && !std::same_as<Call, retired>) {
      static_assert(std::same_as<answer_of<Machine, Call>, answer_of<Interface, Call>>,
                    "handle: the machine changes the response type of one of its calls");
      return place_in<Call, all_calls<Machine>>;
    }
    return absent;
  }
  template <class Machine, class... Calls>
  static std::size_t const* numbers_in(calls<Calls...>) noexcept {
    static_assert((call_of<Calls, Machine> || ...),
                  "handle: the machine lacks the synod::part that this handle calls");
    static constexpr std::array numbers{number_in<Machine, Calls>()...};
    return numbers.data();
  }

  call_target* target_;
  std::size_t const* numbers_;
  std::optional<duration> timeout_;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
