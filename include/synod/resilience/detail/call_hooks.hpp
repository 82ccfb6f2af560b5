// SPDX-License-Identifier: BSL-1.0
// What a pipeline asks its policies and tells them, each by what it can do.
#pragma once

#include <concepts>
#include <source_location>

#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/hedging_policy.hpp"
#include "synod/resilience/retry_policy.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class P>
concept admits_by_chance =
    requires(P& policy, instant now, splitmix64& random) { policy.admit(now, random); };
template <class P>
concept admits = requires(P& policy, instant now) { policy.admit(now); };
template <class P>
concept gives_tokens = requires(P& policy, instant now) {
  { policy.try_take(now) } -> std::same_as<bool>;
};
template <class P>
concept keeps_a_budget = requires(P& policy, instant now) {
  policy.deposit(now);
  { policy.try_withdraw(now) } -> std::same_as<bool>;
};
template <class P>
concept throttles_retries = requires(P& policy) {
  policy.succeeded();
  policy.failed();
  { policy.allows_retry() } -> std::same_as<bool>;
};

template <class P>
concept call_policy = std::same_as<P const, retry_policy const> ||
                      std::same_as<P const, hedging_policy const> || admits_by_chance<P> ||
                      admits<P> || gives_tokens<P> || keeps_a_budget<P> || throttles_retries<P>;

/// Of policies to which nothing has to be given back.
struct plain_permit {
  bool given = false;

  constexpr explicit operator bool() const noexcept { return given; }
  constexpr void finish(call_outcome, instant) noexcept {}
};

/// Before each attempt. A policy that wants to know is told where the call was made.
template <class P>
constexpr auto admit(P& policy, instant now, [[maybe_unused]] splitmix64& random,
                     [[maybe_unused]] std::source_location by) noexcept {
  if constexpr (requires { policy.admit(now, random, by); }) {
    return policy.admit(now, random, by);
  } else if constexpr (admits_by_chance<P>) {
    return policy.admit(now, random);
  } else if constexpr (requires { policy.admit(now, by); }) {
    return policy.admit(now, by);
  } else if constexpr (admits<P>) {
    return policy.admit(now);
  } else if constexpr (gives_tokens<P>) {
    return plain_permit{policy.try_take(now)};
  } else {
    return plain_permit{true};
  }
}

template <class P>
concept gives_permits =
    (admits<P> || admits_by_chance<P>) && requires(P& policy, instant now, splitmix64& random) {
      detail::admit(policy, now, random, {}).finish(call_outcome::success, now);
    };

template <class P>
inline constexpr auto wrong_policy_hook =
    first_wrong(SYNOD_MISTYPED(call_policy_hook, P, admit, gives_permits<P>),
                SYNOD_MISTYPED(call_policy_hook, P, try_take, gives_tokens<P> && !gives_permits<P>),
                SYNOD_MISTYPED(call_policy_hook, P, deposit, keeps_a_budget<P>),
                SYNOD_MISTYPED(call_policy_hook, P, try_withdraw, keeps_a_budget<P>),
                SYNOD_MISTYPED(call_policy_hook, P, succeeded, throttles_retries<P>),
                SYNOD_MISTYPED(call_policy_hook, P, failed, throttles_retries<P>),
                SYNOD_MISTYPED(call_policy_hook, P, allows_retry, throttles_retries<P>));

template <class P, call_policy_hook::id Wrong = wrong_policy_hook<P>>
struct call_policy_report {
  using hook = call_policy_hook;
  static_assert(call_policy<P> || Wrong != hook::none,
                "resilient: not a policy: it has neither admit(now), try_take(now), deposit(now) "
                "and try_withdraw(now), nor succeeded(), failed() and allows_retry(). Is .value() "
                "missing after make?");
  static_assert(is_not(Wrong, hook::admit),
                "resilient: a policy that is not const needs `call_permit<P> admit(instant)`");
  static_assert(is_not(Wrong, hook::try_take),
                "resilient: a policy that is not const needs `bool try_take(instant)`, and then "
                "has no `admit`");
  static_assert(is_not(Wrong, hook::deposit) && is_not(Wrong, hook::try_withdraw),
                "resilient: a budget that is not const needs `void deposit(instant)` and `bool "
                "try_withdraw(instant)`");
  static_assert(is_not(Wrong, hook::succeeded) && is_not(Wrong, hook::failed) &&
                    is_not(Wrong, hook::allows_retry),
                "resilient: a throttle that is not const needs `void succeeded()`, `void failed()` "
                "and `bool allows_retry()`");
};

/// Once a call.
template <class P>
constexpr void count_call(P& policy, instant now) noexcept {
  if constexpr (keeps_a_budget<P>) policy.deposit(now);
}

/// Before each attempt but the first. Costs nothing yet.
template <class P>
constexpr bool allows_retry(P& policy) noexcept {
  if constexpr (throttles_retries<P>) {
    return policy.allows_retry();
  } else {
    return true;
  }
}
template <class P>
constexpr bool pays_for_retry(P& policy, instant now) noexcept {
  if constexpr (keeps_a_budget<P>) {
    return policy.try_withdraw(now);
  } else {
    return true;
  }
}

/// After each attempt that reached a server and was not given up.
template <class P>
constexpr void count_outcome(P& policy, call_outcome how) noexcept {
  if constexpr (throttles_retries<P>) {
    if (how == call_outcome::success) policy.succeeded();
    if (how == call_outcome::failure) policy.failed();
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
