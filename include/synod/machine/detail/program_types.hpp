// SPDX-License-Identifier: BSL-1.0
// The types of a machine and its calls in this program, as constant data.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/detail/type_node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// All are null for a retired call.
struct call_description {
  type_node const* roles[3] = {};  ///< by `call_role`
  std::string_view (*name)() noexcept = nullptr;
};
/// Of a machine or a part.
struct list_description {
  type_node const* state = nullptr;  ///< null for a client
  std::span<call_description const> calls;
};
/// The machine, and then its parts.
using program_types = std::span<list_description const>;

template <class T>
inline constexpr type_node const* response_node = root_of<T>;
template <>
inline constexpr type_node const* response_node<void> = root_of<retired>;  // no members

/// Follows `call_prepare` in runtime/shard/machine/transaction_hooks.hpp.
template <class Returned>
constexpr type_node const* vote_node() {
  if constexpr (requires { typename Returned::synod_vote_type; }) {
    return response_node<typename Returned::synod_vote_type>;
  } else if constexpr (std::same_as<Returned, bool>) {
    return response_node<void>;
  } else {
    return response_node<typename without_rejection<Returned>::type>;
  }
}

/// `Owner` is the machine, or the part that has the call.
template <class Machine, class Owner, class Call>
constexpr call_description describe_call() {
  call_description found;
  if constexpr (!std::same_as<Call, retired>) {
    found = {{root_of<Call>}, &qualified_type_name<Call>};
    if constexpr (command_of<Call, Machine> || question_of<Call, Machine>)
      found.roles[1] = response_node<answer_of<Machine, Call>>;
    // The braces stand for a `transaction`.
    if constexpr (!command_of<Call, Machine>) {
      return found;
    } else if constexpr (requires(Owner& o, Call const& call) {
                           o.prepare(context{}, {0U, 0U}, call);
                         }) {
      found.roles[2] = vote_node<std::remove_cvref_t<decltype(std::declval<Owner&>().prepare(
          context{}, {0U, 0U}, std::declval<Call const&>()))>>();
    } else if constexpr (requires(Owner& o, Call const& call) { o.prepare({0U, 0U}, call); }) {
      found.roles[2] = vote_node<std::remove_cvref_t<decltype(std::declval<Owner&>().prepare(
          {0U, 0U}, std::declval<Call const&>()))>>();
    }
  }
  return found;
}

template <class Machine, class Owner, class List>
inline constexpr call_description call_descriptions[1];
template <class Machine, class Owner, class... Calls>
inline constexpr call_description
    call_descriptions<Machine, Owner, calls<Calls...>>[sizeof...(Calls) + 1] = {
        describe_call<Machine, Owner, Calls>()..., {}};

template <class Machine, bool HasState, class... Owners, class... Lists>
program_types describe_lists(calls<Owners...>, calls<Lists...>) noexcept {
  static constexpr list_description all[] = {
      {HasState ? root_of<std::conditional_t<HasState, Owners, retired>> : nullptr,
       {call_descriptions<Machine, Owners, Lists>, count_of<Lists>}}...};
  return all;
}
template <class Machine, bool HasState>
program_types describe_program() noexcept {
  using lists = typename routing<Machine>::lists;
  if constexpr (is_composed<Machine>) {
    using owners = typename joined_lists<calls<Machine>, typename routing<Machine>::parts>::type;
    return detail::describe_lists<Machine, HasState>(owners{}, lists{});
  } else {
    return detail::describe_lists<Machine, HasState>(calls<Machine>{}, lists{});
  }
}

inline void append_schema(type_words& out, list_description const& list) {
  std::size_t const all = begin_type(out, type_kind::open);
  append_open_type(out, list.state);
  for (call_description const& call : list.calls) {
    std::size_t const start = begin_type(out, type_kind::record);
    for (type_node const* const role : call.roles) append_open_type(out, role);
    end_type(out, start);
  }
  end_type(out, all);
}

}  // namespace synod::inline SYNOD_ABI::detail
