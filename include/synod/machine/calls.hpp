// SPDX-License-Identifier: BSL-1.0
// The list of a machine's calls, and what it answers to each. Without the codec, so that who only
// calls a machine need not compile it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI {

/// The commands and questions of a machine. The place in the list is a call's number in logs and on
/// the wire: add new ones at the end only.
///
///     struct deposit { std::string to; std::int64_t amount; };
///     struct balance_of { std::string who; };
///
///     struct accounts {
///       using calls = synod::calls<deposit, balance_of>;
///       std::map<std::string, std::int64_t> held;
///       std::int64_t apply(deposit const& d) { return held[d.to] += d.amount; }
///       std::int64_t query(balance_of const& b) const { return held.contains(b.who) ?
///       held.at(b.who) : 0; }
///     };
template <class... Calls>
struct calls {};
/// Stands in the list where a call was taken out.
struct retired {};

namespace detail {

/// Which calls a machine has, and who executes each. part.hpp has it for machines with parts.
template <class Machine, class List = typename Machine::calls>
struct routing {
  using lists = calls<List>;
  using all = List;
  template <class Call, class M>
  static constexpr M& receiver(M& machine) noexcept {
    return machine;
  }
};
template <class Machine>
using all_calls = typename routing<Machine>::all;
template <class Call, class Machine>
constexpr auto& receiver_of(Machine& machine) noexcept {
  return routing<std::remove_const_t<Machine>>::template receiver<Call>(machine);
}
template <class Machine, class Call>
concept applied_in_context = requires(Machine& machine, Call const& call, context const& in) {
  detail::receiver_of<Call>(machine).apply(in, call);
};

}  // namespace detail

/// A call that changes the machine: `apply(call)`, or `apply(context const&, call)`.
template <class Call, class Machine>
concept command_of = requires(Machine& machine, Call const& call) {
  detail::receiver_of<Call>(machine).apply(call);
} || detail::applied_in_context<Machine, Call>;
/// A call that only looks: `query(call) const`. It may have to wait for its answer (`blocking`).
template <class Call, class Machine>
concept question_of = requires(Machine const& machine, Call const& call) {
  detail::receiver_of<Call>(machine).query(call);
};

namespace detail {

template <class Machine, class Call>
constexpr decltype(auto) applied(Machine& machine, context const& in, Call const& call) {
  if constexpr (applied_in_context<Machine, Call>) {
    return detail::receiver_of<Call>(machine).apply(in, call);
  } else {
    return detail::receiver_of<Call>(machine).apply(call);
  }
}

template <class Answer>
struct without_waiting {
  using type = Answer;
};
template <class T>
struct without_waiting<blocking<T>> {
  using type = T;
};

template <class Answer>
struct without_rejection {  // see fallible.hpp
  using type = Answer;
};

template <class Machine, class Call>
struct answer_type {
  static_assert(command_of<Call, Machine>,
                "calls: the machine has no `apply` and no const `query` for this call, or only in "
                "a part where it is `hidden`");
  using type = std::remove_cvref_t<decltype(applied(std::declval<Machine&>(), context{},
                                                    std::declval<Call const&>()))>;
};
template <class Machine, question_of<Machine> Call>
struct answer_type<Machine, Call>
    : without_waiting<
          std::remove_cvref_t<decltype(detail::receiver_of<Call>(std::declval<Machine const&>())
                                           .query(std::declval<Call const&>()))>> {};

template <class Machine>
concept is_disk_machine = requires { typename Machine::disk_machine_tag; };

using call_number = std::uint16_t;
// The numbers of the calls of the n-th part begin at n times this; those of the machine at 0.
inline constexpr std::size_t numbers_per_list = 2048;
inline constexpr call_number announcement_number = 0xffff;

template <class Call, class List>
inline constexpr std::size_t place_in = 0;
template <class Call, class... Calls>
inline constexpr std::size_t place_in<Call, calls<Calls...>> = [] {
  bool const same[] = {std::same_as<Call, Calls>..., true};
  std::size_t at = 0;
  while (!same[at]) ++at;
  return at;
}();
template <class List>
inline constexpr std::size_t count_of = 0;
template <class... Calls>
inline constexpr std::size_t count_of<calls<Calls...>> = sizeof...(Calls);
template <class Call, class List>
concept is_listed = (place_in<Call, List> < count_of<List>);

}  // namespace detail

/// Whether a machine has this call in its list, or from a part.
template <class Call, class Machine>
concept call_of = detail::is_listed<Call, detail::all_calls<Machine>>;

/// What a machine answers to a call.
template <class Machine, class Call>
using answer_of =
    typename detail::without_rejection<typename detail::answer_type<Machine, Call>::type>::type;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
