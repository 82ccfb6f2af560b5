// SPDX-License-Identifier: BSL-1.0
// A replicated machine as its callers see it: all that a unit needs which only calls.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/calls.hpp"
#include "synod/service/detail/call_target.hpp"

// On the overload for a temporary of what keeps a reference to a service, a client or a cluster.
#define SYNOD_NAME_THE_CLIENT                                                               \
  SYNOD_DELETED(                                                                            \
      "the result would outlive this temporary service, client or cluster; keep that in a " \
      "variable")

namespace synod::inline SYNOD_ABI {

namespace detail {

/// Of a listener's status and answer.
template <class Answer>
reply<Answer> reply_of(call_status status, void* answer) {
  if constexpr (!std::is_void_v<Answer>) {
    if (answer != nullptr) return std::move(*static_cast<Answer*>(answer));
  }
  return status;
}

/// Writes the reply where the caller waits for it.
template <class Answer>
void hear_in_place(void* who, call_status status, void* answer) {
  static_cast<std::optional<reply<Answer>>*>(who)->emplace(reply_of<Answer>(status, answer));
}

/// Calls a function that was made by `new` for this call.
template <class Answer, class Then>
void hear_by_callback(void* who, call_status status, void* answer) {
  struct owner {
    Then* then;
    ~owner() { delete then; }
  } const owned{static_cast<Then*>(who)};
  (*owned.then)(reply_of<Answer>(status, answer));
}

/// A plain function; what names an executor or an allocator is for Boost.Asio to call.
template <class Then, class Answer>
concept callback_for = std::invocable<Then&, reply<Answer>> && !requires {
  typename Then::executor_type;
} && !requires { typename Then::allocator_type; };

/// How a call ends in a std::future: service/future.hpp.
template <class Answer>
struct call_promise;
/// How a call is started for a completion token: service/asio.hpp.
template <class Answer, class Call>
struct call_for_token;

template <class Interface>
class channel;
template <class Machine>
class limit_calls;

template <class T>
concept is_complete = requires { sizeof(T); };

/// As deduced from `T&&`: a temporary service, client or cluster, which nothing can refer to.
template <class T>
concept temporary_client = T::synod_ends_calls;

}  // namespace detail

template <class Machine>
class replicated_within;
template <class Machine>
class cancellable;
template <class Machine>
class ordered;
template <class Machine>
class leased;

/// What `service` and `client` have in common. A function that takes a `replicated<accounts>&` can
/// be given either, and is cheap to compile: this header knows no network, no disk and no codec.
///
/// Every call may come from any thread and is executed once, however often it has to be sent. A
/// call is a struct of the machine's list: a command or a question. A question shows everything
/// that was done before it was asked, by any node. Calls that are under way together are executed
/// in any order, unless they are `ordered`.
///
/// After a call whose outcome is unknown, later calls are served only once it is settled: whoever
/// then looks sees whether it was executed, for good.
template <class Machine>
class replicated {
 public:
  static constexpr bool synod_ends_calls = true;  ///< false in a view, which owns nothing

  replicated(replicated const&) = delete;
  replicated& operator=(replicated const&) = delete;

  /// Waits for what becomes of the call. Not from a callback, which would wait for itself.
  template <class Call>
  reply<answer_of<Machine, Call>> call(Call const& call,
                                       std::source_location by = std::source_location::current()) {
    using response = answer_of<Machine, Call>;
    std::optional<reply<response>> said;
    target_->call(untyped(call), {&said, &detail::hear_in_place<response>}, by);
    return *std::move(said);
  }

  /// Does not wait: a std::future<reply<...>>. Needs service/future.hpp, which synod/service.hpp
  /// and synod/client.hpp include.
  template <class Call, class Promise = detail::call_promise<answer_of<Machine, Call>>>
  auto submit(Call const& call) {
    static_assert(detail::is_complete<Promise>,
                  "submit: for a std::future, include synod/service/future.hpp");
    auto* const promise = new Promise;
    auto future = promise->future_from(*target_);
    target_->submit(untyped(call), {promise, &Promise::hear});
    return future;
  }

  /// Does not wait: `then(reply)` is called in the thread of the service, one after another; in the
  /// caller's, before `submit` returns, where the service does not run any more. An exception that
  /// leaves it leaves the loop, and so ends the program where the service has its own thread.
  ///
  /// `then` may also be a completion token of Boost.Asio: include synod/service/asio.hpp.
  template <class Call, class Then,
            class ForToken = detail::call_for_token<answer_of<Machine, Call>, Call>>
  auto submit(Call const& call, Then&& then) {
    using response = answer_of<Machine, Call>;
    using function = std::decay_t<Then>;
    if constexpr (detail::callback_for<function, response>) {
      target_->submit(untyped(call), {new function(std::forward<Then>(then)),
                                      &detail::hear_by_callback<response, function>});
    } else {
      static_assert(detail::is_complete<ForToken>,
                    "submit: `then` cannot be called with the reply. For a completion token of "
                    "Boost.Asio, include synod/service/asio.hpp");
      return ForToken::start(*target_, untyped(call), call, std::forward<Then>(then));
    }
  }

  /// The same machine, whose calls may take so long instead of the `call_timeout`: where an answer
  /// is waited for (machine/detail/blocking.hpp), or is wanted soon. With no time left (zero or
  /// less) a call is not sent, and is `timed_out`.
  ///
  ///     auto const next = jobs.within(std::chrono::minutes(10)).call(next_job{});
  replicated_within<Machine> within(clamped_duration timeout) const& {
    return replicated_within<Machine>{*target_, timeout, scope_, order_, min_index_};
  }

  /// The same machine, whose queries run on the state of the node that is asked, without a leader.
  /// That state may be out of date, but it includes everything up to `min_index` (docs/calls.md).
  /// Commands and `ordered` calls are not affected.
  ///
  ///     auto const balance = bank.stale(bank.last_index()).call(balance_of{"ann"});
  replicated_within<Machine> stale(log_index min_index = {}) const& {
    return replicated_within<Machine>{*target_, timeout_, scope_, order_, min_index};
  }

  /// A `context::index` that covers every call for which this service or client has had a response.
  log_index last_index() const noexcept { return target_->last_index(); }

  /// Obtains a lease that is renewed in the background: a `reply<leased<Machine>>`. Blocks, unless
  /// it is given a callback or a completion token. Needs synod/service/leased.hpp.
  template <class Leased = leased<Machine>, class... Token>
  auto lease(clamped_duration ttl, Token&&... token) const& {
    static_assert(detail::is_complete<Leased>, "lease: include synod/service/leased.hpp");
    return Leased::grant(*this, ttl, std::forward<Token>(token)...);
  }

  /// @cond
  replicated_within<Machine> within(clamped_duration) const&& SYNOD_NAME_THE_CLIENT;
  replicated_within<Machine> stale(log_index = {}) const&& SYNOD_NAME_THE_CLIENT;
  template <class Leased = leased<Machine>, class... Token>
  reply<Leased> lease(clamped_duration, Token&&...) const&& SYNOD_NAME_THE_CLIENT;
  /// @endcond

 protected:
  explicit replicated(detail::call_target& target, std::optional<duration> timeout = {},
                      detail::cancel_scope* scope = nullptr, std::uint64_t order = 0,
                      std::optional<log_index> min_index = {}) noexcept
      : target_(&target), timeout_(timeout), scope_(scope), order_(order), min_index_(min_index) {}
  ~replicated() = default;

 private:
  friend cancellable<Machine>;
  friend ordered<Machine>;
  friend detail::limit_calls<Machine>;
  template <class Interface>
  friend class detail::channel;

  template <class Call>
  detail::untyped_call untyped(Call const& call) const noexcept {
    static_assert(call_of<Call, Machine>, "the machine does not name this in its list of `calls`");
    detail::untyped_call made{detail::place_in<Call, detail::all_calls<Machine>>, &call, timeout_,
                              scope_, order_};
    made.min_index = min_index_;
    if constexpr (detail::callers_bring_codecs<Machine> && call_of<Call, Machine>)
      made.type = detail::codecs_of_callers<Machine>::template of<Call>();
    return made;
  }

  detail::call_target* target_;
  std::optional<duration> timeout_;
  detail::cancel_scope* scope_;
  std::uint64_t order_;
  std::optional<log_index> min_index_;
};

namespace detail {

/// Refers to a service or a client, so what is made of it may outlive it.
template <class Machine>
class replicated_view : public replicated<Machine> {
 public:
  static constexpr bool synod_ends_calls = false;

  auto within(clamped_duration timeout) const { return replicated<Machine>::within(timeout); }
  auto stale(log_index min_index = {}) const { return replicated<Machine>::stale(min_index); }
  template <class... Token>
  auto lease(clamped_duration ttl, Token&&... token) const {
    return replicated<Machine>::lease(ttl, std::forward<Token>(token)...);
  }

 protected:
  using replicated<Machine>::replicated;
  ~replicated_view() = default;
};

}  // namespace detail

/// What `within` and `stale` give. It must not outlive the service, client or `cancellable`.
template <class Machine>
class replicated_within final : public detail::replicated_view<Machine> {
  friend replicated<Machine>;
  using detail::replicated_view<Machine>::replicated_view;
};

/// The same machine, whose calls can be cancelled. It must not outlive the service or client. Its
/// calls may outlive it: destroying it cancels nothing.
///
///     synod::cancellable mine{jobs};
///     auto next = mine.submit(next_job{});
///     mine.cancel();
template <class Machine>
class cancellable final : public replicated<Machine> {
 public:
  /// Not of another `cancellable`, whose `cancel` would not reach these calls.
  explicit cancellable(replicated<Machine> const& machine,
                       std::source_location by = std::source_location::current())
      : replicated<Machine>(*machine.target_, machine.timeout_, &own_, machine.order_,
                            machine.min_index_) {
    SYNOD_EXPECTS_OF(by, machine.scope_ == nullptr, "cancellable: cannot be nested");
  }
  /// @cond
  template <detail::temporary_client Client>
  explicit cancellable(Client&&) SYNOD_NAME_THE_CLIENT;
  /// @endcond

  /// Ends the calls that were made through this, and all later ones, as `cancelled`. A command that
  /// was sent cannot be taken back, and is `unknown`; what is answered already stays so. From any
  /// thread, also from a callback; does not wait.
  void cancel() { this->target_->cancel(own_); }

 private:
  detail::cancel_scope own_;
};

/// The same machine, whose calls take effect in the order in which they were submitted, however
/// many are under way, and whichever leader dies. It must not outlive the service, client or
/// `cancellable`; its calls may outlive it.
///
///     synod::ordered mine{bank};
///     auto paid_in = mine.submit(deposit{"ann", 100});
///     auto paid = mine.submit(transfer{"ann", "bob", 30});  // finds the 100
///
/// Commands that follow each other go into the log together. A question waits for the commands
/// before it, and they for the questions before them. A call that is not done does not hold up
/// those behind it. One that is unknown was executed in its place, or not at all.
template <class Machine>
class ordered final : public detail::replicated_view<Machine> {
 public:
  /// Begins an order; made of what has one, as a copy is, it goes on in that.
  explicit ordered(replicated<Machine> const& machine) noexcept
      : detail::replicated_view<Machine>(
            *machine.target_, machine.timeout_, machine.scope_,
            machine.order_ != 0 ? machine.order_ : machine.target_->new_order()) {}
  /// @cond
  template <detail::temporary_client Client>
  explicit ordered(Client&&) SYNOD_NAME_THE_CLIENT;
  /// @endcond
  ordered(ordered const& other) noexcept
      : ordered(static_cast<replicated<Machine> const&>(other)) {}
  ordered& operator=(ordered const& other) noexcept {
    this->target_ = other.target_;
    this->timeout_ = other.timeout_;
    this->scope_ = other.scope_;
    this->order_ = other.order_;
    return *this;
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
