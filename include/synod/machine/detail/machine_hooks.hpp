// SPDX-License-Identifier: BSL-1.0
// Checks the hooks of a typed state machine, its parts and its calls (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <optional>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/execution.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/migration.hpp"
#include "synod/machine/part.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// --- calls ---

template <class Call>
concept states_cost = requires(Call const& call) {
  { call.simulated_cost() } -> std::convertible_to<duration>;
};

/// `State` is the machine or the part that lists the call.
template <class State, class Call>
concept judges_when_full =
    !std::same_as<Call, retired> &&
    requires(State const& state, Call const& call) { bool{state.allowed_when_full(call)}; };

template <class Call>
consteval typed_call_hook::id wrong_member_of_call() {
  using hook = typed_call_hook;
  constexpr bool waits = requires { typename Call::wait_query; };
  constexpr bool withdraws = requires { typename Call::withdraw_command; };
  if (waits != withdraws) return waits ? hook::withdraw_command : hook::wait_query;
  return first_wrong(SYNOD_MISTYPED(hook, Call, wait_query, waits),
                     SYNOD_MISTYPED(hook, Call, withdraw_command, waits),
                     SYNOD_MISTYPED_FLAG(hook, Call, allowed_when_full),
                     SYNOD_MISTYPED_FLAG(hook, Call, is_administrative),
                     SYNOD_MISTYPED_FLAG(hook, Call, is_renewal),
                     SYNOD_MISTYPED(hook, Call, simulated_cost, states_cost<Call>));
}
/// A quick test that spares most calls the one above.
template <class Call>
concept lacks_hook_names =
    !std::is_final_v<Call> && requires(name_probe<Call, typed_call_hook, false>& probe) {
      probe.allowed_when_full;
      probe.is_administrative;
      probe.is_renewal;
      probe.simulated_cost;
      probe.wait_query;
      probe.withdraw_command;
    };

template <class State, class Call>
concept has_apply = requires(State& state, context const& in, Call const& call) {
  state.apply(in, call);
} || requires(State& state, Call const& call) { state.apply(call); };
template <class State, class Call>
concept has_query = requires(State& state, Call const& call) { state.query(call); };
template <class State, class Call>
concept mentions_when_full = requires(State& state, context& in, Call& call) {
  state.allowed_when_full(in, call);
} || requires(State& state, Call& call) { state.allowed_when_full(call); };

template <class State, class Call>
consteval typed_call_hook::id wrong_call_hook() {
  using hook = typed_call_hook;
  if constexpr (std::same_as<Call, retired>) {  // NOLINT(bugprone-branch-clone)
    return hook::none;
  } else if constexpr (has_apply<State, Call> == has_query<State, Call>) {
    return has_apply<State, Call> ? hook::bad_two_handlers : hook::bad_no_handler;
  } else if constexpr (!has_apply<State, Call> && !has_query<State const, Call>) {
    return hook::bad_mutable_query;
  } else if constexpr (mentions_when_full<State, Call> && !judges_when_full<State, Call>) {
    return hook::bad_allowed_when_full;
  } else if constexpr (lacks_hook_names<Call>) {
    return hook::none;
  } else {
    return wrong_member_of_call<Call>();
  }
}

template <typed_call_hook::id Wrong, class Call>
struct hook_report<Wrong, Call> {
  using hook = typed_call_hook;
  static_assert(is_not(Wrong, hook::bad_no_handler),
                "calls: the machine has no apply and no const query for one of them: write "
                "`apply(Call const&)` or `query(Call const&) const`");
  static_assert(is_not(Wrong, hook::bad_mutable_query), "calls: `query` must be const");
  static_assert(is_not(Wrong, hook::bad_two_handlers),
                "calls: the machine has both apply and query for one of them");
  static_assert(is_not(Wrong, hook::bad_allowed_when_full),
                "machine: write `bool allowed_when_full(Call const&) const`");
  static_assert(is_not(Wrong, hook::allowed_when_full),
                "calls: write `static constexpr bool allowed_when_full`, or rename the member");
  static_assert(is_not(Wrong, hook::is_administrative),
                "calls: write `static constexpr bool is_administrative`, or rename the member");
  static_assert(is_not(Wrong, hook::is_renewal),
                "calls: write `static constexpr bool is_renewal`, or rename the member");
  static_assert(is_not(Wrong, hook::simulated_cost),
                "calls: write `synod::duration simulated_cost() const`, or rename the member");
  static_assert(is_not(Wrong, hook::lease),
                "calls: with a lease table, write `synod::lease_id lease`, or rename the member");
  static_assert(is_not(Wrong, hook::wait_query) && is_not(Wrong, hook::withdraw_command),
                "calls: a command that waits needs a public `using wait_query = ...` and `using "
                "withdraw_command = ...`");
};

// --- a machine or a part ---

template <class State, class... Calls>
consteval machine_hook::id wrong_machine_hook() {
  using hook = machine_hook;
  constexpr bool has_deadline = requires(State const& state) {
    { state.next_deadline() } -> std::convertible_to<std::optional<instant>>;
  };
  constexpr bool has_expire = requires(State& state, instant const& now) {
    { state.expire(now) } -> std::same_as<void>;
  } || requires(State& state, context const& in) {
    { state.expire(in) } -> std::same_as<void>;
  };
  constexpr bool has_lease_ended = requires(State& state, context const& in, lease_id const& id) {
    { state.lease_ended(in, id) } -> std::same_as<void>;
  };
  constexpr bool judges_a_call = (judges_when_full<State, Calls> || ...);
  constexpr bool misses_migration = !is_disk_machine<State> && !migrates_in_memory<State> &&
                                    SYNOD_HAS_MEMBER(disk_hook, State, migrate, false);
  return first_wrong(SYNOD_MISTYPED(hook, State, version, has_version<State>),
                     SYNOD_MISTYPED_FLAG(hook, State, snapshot_by_copy),
                     SYNOD_MISTYPED(hook, State, next_deadline, has_deadline),
                     SYNOD_MISTYPED(hook, State, expire, has_expire),
                     has_expire && !has_deadline ? hook::bad_no_deadline : hook::none,
                     has_deadline && !has_expire ? hook::bad_no_expire : hook::none,
                     SYNOD_MISTYPED(hook, State, era_began, has_era_hook<State>),
                     SYNOD_MISTYPED(hook, State, visit_limits, lists_limits<State>),
                     SYNOD_MISTYPED(hook, State, lease_ended, has_lease_ended),
                     SYNOD_MISTYPED(hook, State, allowed_when_full, judges_a_call),
                     SYNOD_HAS_MEMBER(typed_call_hook, State, is_administrative, false)
                         ? hook::bad_is_administrative
                         : hook::none,
                     misses_migration ? hook::bad_migrate_in_memory : hook::none,
                     migrates_in_memory<State> && !has_version<State>
                         ? hook::bad_migrate_without_version
                         : hook::none);
}

template <machine_hook::id Wrong, class Machine>
struct hook_report<Wrong, Machine> {
  using hook = machine_hook;
  static_assert(is_not(Wrong, hook::bad_no_calls),
                "machine: write a public `using calls = synod::calls<...>`");
  static_assert(is_not(Wrong, hook::version),
                "machine: write `static constexpr std::uint32_t version`, or rename the member");
  static_assert(is_not(Wrong, hook::snapshot_by_copy),
                "machine: write `static constexpr bool snapshot_by_copy`, or rename the member");
  static_assert(is_not(Wrong, hook::next_deadline),
                "machine: write a public `std::optional<synod::instant> next_deadline() const`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::expire),
                "machine: write a public `void expire(synod::instant now)` or `void "
                "expire(synod::context const&)`, or rename the member");
  static_assert(is_not(Wrong, hook::bad_no_deadline),
                "machine: `expire(instant)` needs std::optional<instant> next_deadline() const");
  static_assert(is_not(Wrong, hook::bad_no_expire),
                "machine: `next_deadline` needs void expire(instant now)");
  static_assert(is_not(Wrong, hook::era_began),
                "machine: write a public `void era_began(synod::context const&, synod::era "
                "const&)`, or rename the member");
  static_assert(is_not(Wrong, hook::visit_limits),
                "machine: write a public `void visit_limits(synod::limit_visitor const&)`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::lease_ended),
                "machine: write a public `void lease_ended(synod::context const&, "
                "synod::lease_id)`, or rename the member");
  static_assert(is_not(Wrong, hook::bad_no_lease_table),
                "machine: `lease_ended` needs a lease table. Use synod::with_leases<machine>, or "
                "add a synod::part<synod::lease_table>");
  static_assert(is_not(Wrong, hook::allowed_when_full),
                "machine: write a public `bool allowed_when_full(Call const&) const` for a call in "
                "its own list, or rename the member");
  static_assert(is_not(Wrong, hook::bad_is_administrative),
                "machine: `static constexpr bool is_administrative` belongs in each call");
  static_assert(is_not(Wrong, hook::bad_migrate_in_memory),
                "machine: in memory, write `void migrate(synod::migration_step const&)`");
  static_assert(is_not(Wrong, hook::bad_migrate_without_version),
                "machine: `migrate` needs `static constexpr std::uint32_t version`");
};

template <class List>
inline constexpr bool is_call_list = false;
template <class... Calls>
inline constexpr bool is_call_list<calls<Calls...>> = true;
template <class... Calls>
inline constexpr bool is_call_list<calls_with_parts<Calls...>> = true;

/// `Check::of<State, Calls...>` is the finding of the machine or a part, with its own calls.
template <class Check, class State, template <class...> class List, class... Calls>
auto find_in_state(List<Calls...>) -> typename Check::template of<State, Calls...>;
template <class Check, class... States>
auto find_in_states(calls<States...>)
    -> first_finding<decltype(detail::find_in_state<Check, States>(typename States::calls{}))...>;

template <class Check, class Machine>
consteval auto find_in_machine() {
  if constexpr (is_composed<Machine>) {
    using states = typename joined_lists<typename routing<Machine>::parts, calls<Machine>>::type;
    return decltype(detail::find_in_states<Check>(states{})){};
  } else {
    return decltype(detail::find_in_states<Check>(calls<Machine>{})){};
  }
}

struct machine_check {
  template <class State, class... Calls>
  using of = first_finding<finding_of<wrong_machine_hook<State, Calls...>(), State>,
                           finding_of<wrong_call_hook<State, Calls>(), Calls>...>;
};

/// Only for a machine with a lease table. The store checks its optional leases itself.
struct lease_check {
  template <class Call>
  static constexpr auto wrong =
      SYNOD_MISTYPED(typed_call_hook, Call, lease,
                     (names_lease<Call> || requires { typename Call::synod_optional_lease; }));
  template <class, class... Calls>
  using of = first_finding<finding_of<wrong<Calls>, Calls>...>;
};

/// disk_machine_hooks.hpp has it for a `disk_machine`.
template <class Machine>
struct disk_finding {
  using type = no_finding;
};

/// True for a large machine of synod's own, which programs need not check again.
template <class Machine>
inline constexpr bool is_checked_by_tests = false;

template <class Machine>
consteval auto find_machine_mistake() {
  if constexpr (is_checked_wrapper<Machine> || is_checked_by_tests<Machine>) {
    return no_finding{};
  } else if constexpr (!requires { requires is_call_list<typename Machine::calls>; }) {
    return hook_finding<machine_hook::bad_no_calls, Machine>{};
  } else {
    using found = first_finding<decltype(detail::find_in_machine<machine_check, Machine>()),
                                typename disk_finding<Machine>::type>;
    if constexpr (has_leases<Machine>) {
      return first_finding<found, decltype(detail::find_in_machine<lease_check, Machine>())>{};
    } else {
      constexpr auto wrong =
          needs_leases<Machine> ? machine_hook::bad_no_lease_table : machine_hook::none;
      return first_finding<found, finding_of<wrong, Machine>>{};
    }
  }
}
template <class Machine>
using machine_finding = decltype(detail::find_machine_mistake<Machine>());
template <class Machine>
using machine_report = typename machine_finding<Machine>::report;
template <class Machine>
concept has_right_hooks = std::same_as<machine_finding<Machine>, no_finding>;

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
