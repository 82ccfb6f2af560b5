// SPDX-License-Identifier: BSL-1.0
// Several machines in one log: each is a part of one struct. Without the codec, as calls.hpp is.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/reflect/detail/plain_struct.hpp"

namespace synod::inline SYNOD_ABI {

/// In place of `calls`, in a plain struct whose members include `part`s: it has these calls, and
/// those of its parts. Each list has numbers of its own, so each may grow at its end.
///
///     struct shop {
///       using calls = synod::calls_with_parts<order>;
///       synod::part<accounts> bank;
///       synod::part<job_queue> jobs;
///       void apply(order const& o) {
///         if (bank.apply(transfer{o.who, "shop", o.price}).ok) jobs.apply(put{o.what});
///       }
///     };
template <class... Calls>
struct calls_with_parts {};

/// Calls of a `part` that no client may make. To the log they are `retired`.
template <class... Calls>
struct hidden {};

/// A machine that acts differently from some version on says which one it is:
/// `static constexpr std::uint32_t version = 2;`.
template <class Machine>
concept has_version = !requires {
  requires std::is_member_pointer_v<decltype(&Machine::version)>;
} && requires { std::integral_constant<std::uint32_t, Machine::version>{}; };

namespace detail {

template <class Machine>
inline constexpr std::uint32_t declared_version = 0;
template <has_version Machine>
inline constexpr std::uint32_t declared_version<Machine> = Machine::version;

template <class Machine>
concept is_composed = requires { typename routing<Machine>::parts; };

template <class List, class Hidden>
struct with_retired;
template <class... Calls, class Hidden>
struct with_retired<calls<Calls...>, Hidden> {
  using type = calls<std::conditional_t<is_listed<Calls, Hidden>, retired, Calls>...>;
};

template <class Machine, class Hidden>
struct offered_calls {
  static_assert(sizeof(Machine) == 0,
                "part: expects a machine that lists synod::calls and has no parts, optionally "
                "followed by synod::hidden<some of these calls>");
};
template <class Machine, class... Hidden>
  requires(requires { typename Machine::calls; } && !is_composed<Machine>)
struct offered_calls<Machine, hidden<Hidden...>>
    : with_retired<typename Machine::calls, calls<Hidden...>> {
  static_assert((call_of<Hidden, Machine> && ...), "part: `hidden` names no call of this machine");
};

}  // namespace detail

/// A machine as a member of another one (`calls_with_parts`). It gets its calls and its deadlines
/// as if it ran alone, and is upgraded by the same rules. Add new parts as the last member.
template <class Machine, class Hidden = hidden<>>
struct part {
  using part_type = Machine;
  using offered = typename detail::offered_calls<Machine, Hidden>::type;

  /// Give it commands through `apply`, which tells it its own `context::version`.
  Machine state{};
  /// That all nodes know; none until all of them have this part. Set by `typed_machine`.
  std::optional<std::uint32_t> version = detail::declared_version<Machine>;

  /// As the machine's own, also for `hidden` calls.
  template <class Call, class M = Machine>
  auto apply(Call const& call) -> decltype(std::declval<M&>().apply(call)) {
    return state.apply(call);
  }
  template <class Call, class M = Machine>
  auto apply(context in, Call const& call) -> decltype(std::declval<M&>().apply(in, call)) {
    in.version = version.value_or(0);
    return state.apply(in, call);
  }
  template <class Call, class M = Machine>
  auto query(Call const& call) const -> decltype(std::declval<M const&>().query(call)) {
    return state.query(call);
  }
  Machine const* operator->() const noexcept { return &state; }
};

namespace detail {

template <class T>
inline constexpr bool is_part = false;
template <class Machine, class Hidden>
inline constexpr bool is_part<part<Machine, Hidden>> = true;

/// f(part) for each, in the order of the members.
template <class Machine, class F>
constexpr void for_each_part(Machine& machine, F const& f) {
  if constexpr (is_composed<std::remove_const_t<Machine>>) {
    plain_member_list<Machine>::all_of(machine, [&]<class Member>(char const*, Member& member) {
      if constexpr (is_part<std::remove_const_t<Member>>) f(member);
      return true;
    });
  }
}

template <class First, class... Lists>
struct joined_lists {
  using type = First;
};
template <class... A, class... B, class... Lists>
struct joined_lists<calls<A...>, calls<B...>, Lists...>
    : joined_lists<calls<A..., B...>, Lists...> {};

struct parts_among {
  template <class... Members>
  auto operator()(Members&...) const {
    return typename joined_lists<
        calls<>, std::conditional_t<is_part<Members>, calls<Members>, calls<>>...>::type{};
  }
};

template <class Call, class... Calls>
consteval bool expect_once() {
  static_assert(std::same_as<Call, retired> || (0 + ... + std::same_as<Call, Calls>) == 1,
                "part: a call appears in two lists. Hide it in one part: synod::part<machine, "
                "synod::hidden<call>>");
  return true;
}
template <class... Calls>
consteval bool expect_distinct(calls<Calls...>) {
  return (expect_once<Calls, Calls...>() && ...);
}

template <class Machine, class Call>
concept handles_itself =
    requires(Machine& machine, Call const& call) { machine.apply(call); } ||
    requires(Machine& machine, Call const& call) { machine.apply(context{}, call); } ||
    requires(Machine& machine, Call const& call) { machine.query(call); };

template <class Own, class Parts>
struct part_routing;
template <class Own, class... Parts>
struct part_routing<Own, calls<Parts...>> {
  static_assert(sizeof...(Parts) != 0, "calls_with_parts: no member is a synod::part<machine>");
  using parts = calls<typename Parts::part_type...>;
  using lists = calls<Own, typename Parts::offered...>;
  using all = typename joined_lists<Own, typename Parts::offered...>::type;
  static_assert(expect_distinct(all{}));

  template <class Call, class Machine>
  static constexpr auto& receiver(Machine& machine) noexcept {
    static_assert(
        !(is_listed<Call, typename Parts::offered> || ...) || !handles_itself<Machine, Call>,
        "part: the machine's own apply or query would never get this call. List it, and take it "
        "from the part by synod::hidden<call>");
    return with_members(machine, [&](auto&... members) -> auto& {
      return first_that_offers<Call>(members..., machine);
    });
  }

 private:
  template <class Call, class First, class... Others>
  static constexpr auto& first_that_offers(First& first, Others&... others) noexcept {
    if constexpr (sizeof...(Others) == 0 ||
                  requires { requires is_listed<Call, typename First::offered>; }) {
      return first;
    } else {
      return first_that_offers<Call>(others...);
    }
  }
};

template <class Machine>
struct parts_in {
  static_assert(std::is_aggregate_v<Machine>,
                "calls_with_parts: only in a struct without constructors and private members");
  using type = decltype(with_members(std::declval<Machine&>(), parts_among{}));
};
template <class Machine, class... Own>
struct routing<Machine, calls_with_parts<Own...>>
    : part_routing<calls<Own...>, typename parts_in<Machine>::type> {};

// --- time ---

template <class Parts>
inline constexpr bool some_use_dates = false;
template <class... Parts>
inline constexpr bool some_use_dates<calls<Parts...>> =
    ((date_use_of<Parts>() != date_use::none) || ...);

template <class Machine>
consteval date_use date_use_with_parts() {
  if constexpr (is_composed<Machine>) {
    if (some_use_dates<typename routing<Machine>::parts>) return date_use::queries;
  }
  return date_use_of<Machine>();
}

template <class Machine>
concept has_own_deadlines = requires(Machine const& machine) { machine.next_deadline(); };
template <class Parts>
inline constexpr bool some_have_deadlines = false;
template <class... Parts>
inline constexpr bool some_have_deadlines<calls<Parts...>> = (has_own_deadlines<Parts> || ...);
template <class Machine>
concept has_deadlines =
    has_own_deadlines<Machine> || some_have_deadlines<typename routing<Machine>::parts>;

/// f(state) for the parts that have deadlines, and then for the machine itself. No time passes for
/// a part that some node does not have yet.
template <class Machine, class F>
void for_each_with_deadlines(Machine& machine, F const& f) {
  for_each_part(machine, [&]<class Part>(Part& one) {
    if constexpr (has_own_deadlines<typename Part::part_type>) {
      if (one.version) f(one.state);
    }
  });
  if constexpr (has_own_deadlines<Machine>) f(machine);
}
template <class Machine>
std::optional<instant> first_deadline(Machine const& machine) {
  std::optional<instant> first;
  for_each_with_deadlines(machine, [&](auto const& one) {
    std::optional<instant> const due = one.next_deadline();
    if (due && (!first || *due < *first)) first = due;
  });
  return first;
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
