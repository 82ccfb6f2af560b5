// SPDX-License-Identifier: BSL-1.0
// Some of a machine's calls, without the machine's type, so that handles need not be templates.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/operation.hpp"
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
        routes_(routes_in<Machine>(all_calls<Interface>{})),
        timeout_(machine.timeout_) {}

  scheduler& clock() const noexcept { return *target_->timers(); }
  /// See `scheduler::cut_off`. It may outlive the client.
  auto cut_off() const noexcept {
    scheduler const* const timers = target_->timers();
    return timers != nullptr ? timers->cut_off : nullptr;
  }
  std::uint64_t shard() const noexcept { return target_->shard(); }
  /// Set by `within`.
  std::optional<duration> timeout() const noexcept { return timeout_; }

  template <call_of<Interface> Call>
  void send(Call const& call, call_options const& options,
            completion<answer_of<Interface, Call>> then) const {
    using response = answer_of<Interface, Call>;
    route const& to_call = routes_[place_in<Call, all_calls<Interface>>];
    if (to_call.number == absent) return then(call_status::not_understood);
    untyped_call request{to_call.number, &call, timeout_};
    if (to_call.codec != nullptr) request.type = to_call.codec();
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

  struct route {
    std::size_t number = absent;
    call_type const* (*codec)() noexcept = nullptr;
  };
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
  static consteval route route_in() {
    route found;
    if constexpr (call_of<Call, Machine> && !std::same_as<Call, retired>) {
      static_assert(std::same_as<answer_of<Machine, Call>, answer_of<Interface, Call>>,
                    "handle: the machine changes the response type of one of its calls");
      found.number = place_in<Call, all_calls<Machine>>;
      if constexpr (callers_bring_codecs<Machine>)
        found.codec = &codecs_of_callers<Machine>::template of<Call>;
    }
    return found;
  }
  template <class Machine, class... Calls>
  static route const* routes_in(calls<Calls...>) noexcept {
    static_assert((call_of<Calls, Machine> || ...),
                  "handle: the machine lacks the synod::part that this handle calls");
    static constexpr std::array routes{route_in<Machine, Calls>()...};
    return routes.data();
  }

  call_target* target_;
  route const* routes_;
  std::optional<duration> timeout_;
};

}  // namespace synod::inline SYNOD_ABI::detail
