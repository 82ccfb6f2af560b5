// SPDX-License-Identifier: BSL-1.0
// Checks a state machine's prepare, commit and abort (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/machine/detail/machine_hooks.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct prepare_hook {
  auto operator()(auto& owner, auto const&... all) const -> decltype(owner.prepare(all...)) {
    return owner.prepare(all...);
  }
};
struct commit_hook {
  auto operator()(auto& owner, auto const&... all) const -> decltype(owner.commit(all...)) {
    return owner.commit(all...);
  }
};
struct abort_hook {
  auto operator()(auto& owner, auto const&... all) const -> decltype(owner.abort(all...)) {
    return owner.abort(all...);
  }
};

template <class T>
inline constexpr bool is_prepare_result = false;
template <class T>
inline constexpr bool is_prepare_result<prepare_result<T>> = true;

struct no_hook {};

/// What the hook of a machine or part returns for this call, or `no_hook`.
template <class Hook, class State, class Call>
consteval auto hook_result() {
  if constexpr (std::invocable<Hook, State&, context, transaction, Call>) {
    return std::decay<std::invoke_result_t<Hook, State&, context, transaction, Call>>{};
  } else if constexpr (std::invocable<Hook, State&, transaction, Call>) {
    return std::decay<std::invoke_result_t<Hook, State&, transaction, Call>>{};
  } else {
    return std::decay<no_hook>{};
  }
}
template <class Hook, class State, class Call>
using hook_result_t = typename decltype(hook_result<Hook, State, Call>())::type;

/// Any other response may itself describe a failure. A `fallible` one is trusted if the command's
/// `apply` also reports failures by status. `void` would drop the failure of such an `apply`.
template <class Vote, class Response>
concept is_vote =
    (std::is_void_v<Vote> && !std::same_as<Response, bool> && !detail::may_reject<Response>) ||
    std::same_as<Vote, bool> || std::same_as<Vote, fallible<>> || is_prepare_result<Vote> ||
    (detail::may_reject<Vote> && detail::may_reject<Response> &&
     !std::same_as<Vote, fallible<bool>>);

template <class State, class Call>
consteval detail::transaction_hook::id wrong_for_call() {
  using hook = detail::transaction_hook;
  if constexpr (!std::same_as<Call, retired> && command_of<Call, State>) {
    using vote = hook_result_t<prepare_hook, State, Call>;
    if constexpr (std::same_as<vote, no_hook>) {
      constexpr bool takes_mutable_call = requires(State& state, transaction& id, Call& call) {
        state.prepare(id, call);
      } || requires(State& state, context& in, transaction& id, Call& call) {
        state.prepare(in, id, call);
      };
      if (takes_mutable_call) return hook::prepare;
    } else {
      if (!is_vote<vote, typename detail::answer_type<State, Call>::type>) return hook::bad_vote;
      if (!std::is_void_v<hook_result_t<commit_hook, State, Call>>) return hook::commit;
      if (!std::is_void_v<hook_result_t<abort_hook, State, Call>>) return hook::abort;
    }
  }
  return hook::none;
}

template <class State, class Call>
concept prepares = !std::same_as<Call, retired> && command_of<Call, State> &&
                   !std::same_as<hook_result_t<prepare_hook, State, Call>, no_hook>;

/// Without a `prepare` for any of its commands, none of the three would be called.
template <class State, class... Calls>
consteval detail::transaction_hook::id wrong_for_state() {
  using hook = detail::transaction_hook;
  constexpr bool is_used = (prepares<State, Calls> || ...);
  return SYNOD_HAS_MEMBER(hook, State, prepare, is_used) ||
                 SYNOD_HAS_MEMBER(hook, State, commit, is_used) ||
                 SYNOD_HAS_MEMBER(hook, State, abort, is_used)
             ? hook::prepare
             : hook::none;
}

struct transaction_check {
  template <class State, class... Calls>
  using of = detail::first_finding<detail::finding_of<wrong_for_call<State, Calls>(), Calls>...,
                                   detail::finding_of<wrong_for_state<State, Calls...>(), State>>;
};

template <class Machine>
consteval auto find_sharded_mistake() {
  if constexpr (detail::has_right_hooks<Machine> && !detail::is_disk_machine<Machine>) {
    return detail::find_in_machine<transaction_check, Machine>();
  } else {
    return detail::machine_finding<Machine>{};
  }
}
/// Includes the checks of any typed machine.
template <class Machine>
using sharded_report = typename decltype(find_sharded_mistake<Machine>())::report;

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

namespace synod::inline SYNOD_ABI::detail {

template <transaction_hook::id Wrong, class Type>
struct hook_report<Wrong, Type> {
  using hook = transaction_hook;
  static_assert(
      is_not(Wrong, hook::prepare),
      "transactions: `prepare`, `commit` and `abort` need a public `bool "
      "prepare(synod::transaction, Command const&)` for a listed command; or rename them");
  static_assert(
      is_not(Wrong, hook::bad_vote),
      "transactions: any such response of `prepare` would commit, even a failure. Return "
      "bool, synod::fallible<>, or synod::prepare_result<T>: synod::accept_with(response), or "
      "synod::call_status::aborted");
  static_assert(is_not(Wrong, hook::commit),
                "transactions: `prepare` needs a public `void commit(synod::transaction, Command "
                "const&)`");
  static_assert(is_not(Wrong, hook::abort),
                "transactions: `prepare` needs a public `void abort(synod::transaction, Command "
                "const&)`");
};

}  // namespace synod::inline SYNOD_ABI::detail
