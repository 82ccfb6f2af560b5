// SPDX-License-Identifier: BSL-1.0
// One call through several policies, as a state machine.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <source_location>
#include <tuple>
#include <type_traits>
#include <utility>

#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/detail/call_hooks.hpp"
#include "synod/resilience/hedging_policy.hpp"
#include "synod/resilience/retry_policy.hpp"

namespace synod::inline SYNOD_ABI {

/// What to do next.
enum class call_action : std::uint8_t {
  send,     ///< begin this attempt; it has to end by `at`, which is worth telling the server
  cancel,   ///< stop this attempt: nobody waits for it any more
  wait,     ///< call `timer` at `at`, instead of whatever was waited for; `no_deadline`: never
  succeed,  ///< the call ends: give the caller the answer of this attempt
  fail,     ///< the call ends: give him the failure of this attempt
  refuse,   ///< the call ends: a policy refused it, nothing was sent
  expire,   ///< the call ends at its deadline: what was sent may have been executed
};

constexpr char const* name_of(call_action what) noexcept {
  constexpr char const* names[] = {"send", "cancel", "wait", "succeed", "fail", "refuse", "expire"};
  return names[static_cast<int>(what)];
}

struct call_step {
  call_action what = call_action::wait;
  std::uint32_t attempt = 0;  ///< from 1; 0 where it concerns none
  instant at{};

  friend constexpr bool operator==(call_step const&, call_step const&) = default;

  /// `send 2 until 150 ms`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, call_step const& step) {
    out << name_of(step.what);
    if (step.attempt != 0) out << " " << std::uint64_t{step.attempt};
    if (step.what == call_action::send || step.what == call_action::wait) {
      out << " until " << step.at;
    }
    return out;
  }
};

/// Steps in their order. While the call goes on the last is `wait`; at its end one of the four that
/// end it.
using call_steps = fixed_vector<call_step, 2 * hedging_policy::most_attempts + 1>;

/// Why an attempt has no answer. What is no fault of the server ("no such user") is an answer.
enum class call_failure : std::uint8_t {
  retryable,  ///< another attempt may do better, and executing it twice does no harm
  fatal,      ///< no other attempt may follow: it would fail too, or must not be executed twice
  unsent,     ///< it never left this machine: retried as well, but the server is not blamed
};

/// The seed of a call: give a number. It also notes your line, for messages about misuse.
struct call_seed {
  constexpr call_seed(std::uint64_t seed,
                      std::source_location by = std::source_location::current()) noexcept
      : value(seed), caller(by) {}

  std::uint64_t value;
  std::source_location caller;
};

/// One call: events go in, what to do comes out. It never sends, waits or reads a clock. Made by
/// `resilient`.
///
/// - At most `max_attempts` of the retry policy are made, copies included (without a retry policy:
///   those of the hedging policy). All share one deadline.
/// - While an attempt is under way, the hedging policy adds copies. The first answer cancels the
///   others.
/// - A retryable failure calls for the next copy at once while others are under way, or where there
///   is no retry policy (gRPC, A6); else for the pause of the retry policy.
/// - Each attempt asks every policy that admits (breaker, bulkhead, limits, buckets), in the order
///   given; each but the first also what limits retries (budget, throttle). A refused first attempt
///   ends the call, a refused copy is not sent, a refused retry leaves the last failure.
/// - Permits go back when an attempt ends, however it does: an answer is a success, a time-out a
///   failure, a cancelled copy says nothing.
///
/// Events about attempts that have ended change nothing. A few hundred bytes, no allocation.
template <class... Policies>
class [[nodiscard]] resilient_call {
  template <class Rule>
  static constexpr int count_of = (0 + ... + int{std::is_same_v<Policies const, Rule const>});

  static_assert(((sizeof(detail::call_policy_report<Policies>) != 0) && ...));
  static_assert(count_of<retry_policy> <= 1 && count_of<hedging_policy> <= 1,
                "resilient: a call has at most one retry_policy and one hedging_policy");

 public:
  constexpr explicit resilient_call(call_seed seed, Policies&... policies) noexcept
      : policies_(&policies...), random_(seed.value), caller_(seed.caller) {
    (configure(policies), ...);
  }

  /// Begins the call: the first event, and once.
  [[nodiscard]] constexpr call_steps start(
      instant now, instant deadline = no_deadline,
      std::source_location by = std::source_location::current()) & noexcept {
    SYNOD_EXPECTS_OF(by, sent_ == 0 && !ended_, "resilient: a call is started once");
    call_steps steps;
    retried_ = retried_call{retry_, deadline};
    for_each([&](auto& policy) { detail::count_call(policy, now); });
    if (now >= deadline) return end(call_action::expire, 0, steps);
    if (!send(now, steps)) return end(call_action::refuse, 0, steps);
    return go_on(now, steps);
  }
  call_steps start(instant, instant = {}) &&
      SYNOD_DELETED("a temporary call releases its permits immediately: store it in a variable");

  /// The attempt was answered.
  [[nodiscard]] constexpr call_steps answered(std::uint32_t number, instant now) noexcept {
    call_steps steps;
    attempt* const one = find(number);
    if (one == nullptr) return steps;
    finish(*one, call_outcome::success, now);
    cancel_all(call_outcome::cancelled, now, steps);
    return end(call_action::succeed, number, steps);
  }

  /// The attempt has failed.
  [[nodiscard]] constexpr call_steps failed(std::uint32_t number, instant now,
                                            call_failure why = call_failure::retryable) noexcept {
    call_steps steps;
    attempt* const one = find(number);
    if (one == nullptr) return steps;
    finish(*one, why == call_failure::unsent ? call_outcome::cancelled : call_outcome::failure,
           now);
    last_failed_ = number;
    if (why == call_failure::fatal) {
      cancel_all(call_outcome::cancelled, now, steps);
      return end(call_action::fail, number, steps);
    }
    plan_next(now, {});
    return go_on(now, steps);
  }

  /// The attempt has failed, and the server said how long to wait before the next one. (Where it
  /// said not to come again: `call_failure::fatal`.)
  [[nodiscard]] constexpr call_steps pushed_back(std::uint32_t number, duration pause,
                                                 instant now) noexcept {
    call_steps steps;
    attempt* const one = find(number);
    if (one == nullptr) return steps;
    finish(*one, call_outcome::failure, now);
    last_failed_ = number;
    plan_next(now, pause);
    return go_on(now, steps);
  }

  /// The time of the last `wait` has come. Too early it does no harm.
  [[nodiscard]] constexpr call_steps timer(instant now) noexcept {
    call_steps steps;
    if (ended_ || sent_ == 0) return steps;
    if (now >= retried_.deadline()) return expire(now, steps);
    for (attempt& one : attempts_) {
      if (one.number == 0 || now < one.until) continue;
      last_failed_ = one.number;
      steps.push_back({call_action::cancel, one.number, {}});
      finish(one, call_outcome::failure, now);
      plan_next(now, {});
    }
    return go_on(now, steps);
  }

  /// The caller does not want the answer any more: only `cancel` comes out.
  [[nodiscard]] constexpr call_steps cancel(instant now) noexcept {
    call_steps steps;
    cancel_all(call_outcome::cancelled, now, steps);
    ended_ = true;
    return steps;
  }

  constexpr bool ended() const noexcept { return ended_; }
  /// How many attempts have been sent.
  constexpr std::uint32_t attempts() const noexcept { return sent_; }

 private:
  static constexpr bool retries = count_of<retry_policy> != 0;

  template <class P>
  using permit_of =
      decltype(detail::admit(std::declval<P&>(), instant{}, std::declval<splitmix64&>(), {}));
  struct attempt {
    std::uint32_t number = 0;  // 0: none
    instant until{};
    std::tuple<permit_of<Policies>...> permits;
  };

  template <class P>
  constexpr void configure(P const& policy) noexcept {
    if constexpr (std::is_same_v<std::remove_const_t<P>, retry_policy>) retry_ = policy;
    if constexpr (std::is_same_v<std::remove_const_t<P>, hedging_policy>) {
      hedging_ = policy;
      if constexpr (!retries) retry_ = copies_only(policy.max_attempts());
    }
  }
  static constexpr retry_policy copies_only(std::uint32_t max_attempts) noexcept {
    return retry_policy::make({.max_attempts = max_attempts}).value();
  }
  static constexpr hedging_policy no_copies() noexcept {
    return hedging_policy::make({.max_attempts = 1}).value();
  }

  template <class F>
  constexpr void for_each(F f) noexcept {
    std::apply([&](auto*... policy) { (f(*policy), ...); }, policies_);
  }

  constexpr attempt* find(std::uint32_t number) noexcept {
    if (number == 0) return nullptr;
    for (attempt& one : attempts_) {
      if (one.number == number) return &one;
    }
    return nullptr;
  }
  constexpr bool under_way() const noexcept {
    for (attempt const& one : attempts_) {
      if (one.number != 0) return true;
    }
    return false;
  }

  constexpr bool send(instant now, call_steps& steps) noexcept {
    attempt* free = attempts_.data();
    while (free->number != 0) ++free;  // there are as many as copies
    if (!admit(free->permits, now, std::index_sequence_for<Policies...>{})) {
      free->permits = decltype(free->permits){};
      return false;
    }
    free->number = ++sent_;
    free->until = retried_.attempt_deadline(now);
    steps.push_back({call_action::send, free->number, free->until});
    if (hedged_) {
      hedged_->sent(now);
    } else {
      hedged_.emplace(hedging_, now);
    }
    return true;
  }
  template <std::size_t... I>
  constexpr bool admit(std::tuple<permit_of<Policies>...>& permits, [[maybe_unused]] instant now,
                       std::index_sequence<I...>) noexcept {
    return (static_cast<bool>(std::get<I>(permits) =
                                  detail::admit(*std::get<I>(policies_), now, random_, caller_)) &&
            ...);
  }

  constexpr void finish(attempt& one, call_outcome how, instant now) noexcept {
    one.number = 0;
    std::apply([&](auto&... permit) { (permit.finish(how, now), ...); }, one.permits);
    for_each([&](auto& policy) { detail::count_outcome(policy, how); });
  }
  constexpr void cancel_all(call_outcome how, instant now, call_steps& steps) noexcept {
    for (attempt& one : attempts_) {
      if (one.number == 0) continue;
      steps.push_back({call_action::cancel, one.number, {}});
      finish(one, how, now);
    }
  }

  constexpr bool may_repeat(instant now) noexcept {
    bool may = true;
    for_each([&](auto& policy) { may = may && detail::allows_retry(policy); });
    for_each([&](auto& policy) { may = may && detail::pays_for_retry(policy, now); });
    return may;
  }

  // After a failure that another attempt may mend.
  constexpr void plan_next(instant now, std::optional<duration> pushback) noexcept {
    if (!retries || under_way()) {
      if (pushback) {
        hedged_->pushed_back(*pushback, now);
      } else {
        hedged_->failed(now);
      }
      return;
    }
    hedged_.reset();
    auto const at = pushback ? retried_.pushed_back(*pushback, now) : retried_.failed(now, random_);
    retry_at_ = at && may_repeat(now) ? *at : no_deadline;
  }

  // Sends what is due, and says when to look again.
  constexpr call_steps go_on(instant now, call_steps& steps) noexcept {
    if (retry_at_ <= now) {
      retry_at_ = no_deadline;
      if (!send(now, steps)) return end(call_action::fail, last_failed_, steps);
    }
    while (copy_at() <= now) {
      if (!(retried_.has_attempts_left() && may_repeat(now)) || !send(now, steps)) {
        hedged_->stop();
        break;
      }
      retried_.add_attempt();
    }
    instant next = detail::min(retry_at_, copy_at());
    if (next == no_deadline && !under_way()) return end(call_action::fail, last_failed_, steps);
    next = detail::min(next, retried_.deadline());
    for (attempt const& one : attempts_) {
      if (one.number != 0) next = detail::min(next, one.until);
    }
    steps.push_back({call_action::wait, 0, next});
    return steps;
  }
  constexpr instant copy_at() const noexcept {
    return hedged_ ? hedged_->next_at().value_or(no_deadline) : no_deadline;
  }

  constexpr call_steps expire(instant now, call_steps& steps) noexcept {
    cancel_all(call_outcome::failure, now, steps);
    return end(call_action::expire, 0, steps);
  }
  constexpr call_steps end(call_action how, std::uint32_t number, call_steps& steps) noexcept {
    ended_ = true;
    steps.push_back({how, number, {}});
    return steps;
  }

  std::tuple<Policies*...> policies_;
  splitmix64 random_;
  std::source_location caller_;
  retry_policy retry_ = copies_only(1);
  hedging_policy hedging_ = no_copies();
  retried_call retried_{retry_};
  std::optional<hedged_call> hedged_;  // while an attempt is under way
  std::array<attempt, hedging_policy::most_attempts> attempts_{};
  instant retry_at_ = no_deadline;
  std::uint32_t sent_ = 0;
  std::uint32_t last_failed_ = 0;
  bool ended_ = false;
};

/// A call through these policies, in any order: `retry_policy` and `hedging_policy` as rules, of
/// which it keeps a copy, all others as what many calls share. Those must outlive the call.
///
/// The seed draws its jitter: another one for each call, as `random()` of a `splitmix64` that the
/// program has seeded, or all calls retry together.
template <class... Policies>
constexpr resilient_call<Policies...> resilient(call_seed seed, Policies&... policies) noexcept {
  return resilient_call<Policies...>{seed, policies...};
}

}  // namespace synod::inline SYNOD_ABI
