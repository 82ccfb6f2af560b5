// SPDX-License-Identifier: BSL-1.0
// A struct with typed commands whose exceptions are findings, and do not end the program.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/execution.hpp"
#include "synod/machine/detail/machine_hooks.hpp"
#include "synod/machine/part.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "synod/reflect/print.hpp"
#include "synod/sim/detail/stated_costs.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// The name of a type as the compiler writes it, without its namespaces.
template <class T>
std::string_view type_name() {
  std::string_view const name = synod::detail::qualified_type_name<T>();
  std::size_t const scope = name.rfind("::");
  return scope == std::string_view::npos ? name : name.substr(scope + 2);
}

/// Which law a machine broke last, and at which call; empty: none since somebody asked.
SYNOD_SHARED inline thread_local std::string broken_law;

}  // namespace detail

/// A machine with the calls of another one. Where that one throws, the call is answered by a value
/// of its type without a meaning, and `detail::broken_law` says it. So it does where `expire` ends
/// nothing. Builds without exceptions have nothing to catch.
template <class Machine>
struct caught_machine {
  using calls = detail::all_calls<Machine>;
  static constexpr auto version = [] {
    if constexpr (has_version<Machine>) {
      return std::uint32_t{Machine::version};
    } else {
      return nullptr;
    }
  }();

  static_assert(sizeof(detail::machine_report<Machine>) != 0);
  using synod_checked_wrapper = void;
  static constexpr detail::date_use synod_date_use = detail::date_use_with_parts<Machine>();

  Machine machine = [] {
    if constexpr (detail::has_migrations<Machine>) {
      return typed_machine<Machine>{}.value();
    } else {
      return Machine{};
    }
  }();

  template <command_of<Machine> Call>
  auto apply(context const& in, Call const& call) {
    detail::state_cost(call);
    return guard<std::remove_cvref_t<decltype(detail::run_command(machine, in, call))>>(
        [&]() -> decltype(auto) { return detail::run_command(machine, in, call); },
        [&] { return std::string{detail::type_name<Call>()} + to_text(call); });
  }
  template <question_of<Machine> Call>
  auto query(Call const& call) const {
    detail::state_cost(call);
    using said = std::remove_cvref_t<decltype(detail::run_query(machine, call))>;
    return guard<said>([&]() -> decltype(auto) { return detail::run_query(machine, call); },
                       [&] { return std::string{detail::type_name<Call>()} + to_text(call); });
  }

  std::optional<instant> next_deadline() const
    requires detail::has_deadlines<Machine>
  {
    return detail::first_deadline(machine);
  }
  /// Only when the deadline has come.
  void expire(context const& in)
    requires detail::has_deadlines<Machine>
  {
    auto const end_something = [&] {
      std::uint64_t const before = synod::fingerprint(machine);
      detail::run_expiry(machine, in);
      if (synod::fingerprint(machine) == before) {
        detail::broken_law = "expire removed nothing although the deadline has passed";
      }
    };
    guard<void>(end_something, [] { return std::string{"expire"}; });
  }

  /// Returns what `ask` does. `name` gives the text of the call.
  template <class Answer, class Ask, class Name>
  static Answer guard(Ask const& ask, [[maybe_unused]] Name const& name) {
#if defined(__cpp_exceptions)
    try {
      return ask();
    } catch (std::exception const& e) {
      detail::broken_law = "an exception leaves the machine: " + name() + " throws " + e.what();
    } catch (...) {
      detail::broken_law = "an exception leaves the machine: " + name() + " throws";
    }
    if constexpr (std::constructible_from<Answer, not_yet_type>) {
      return not_yet;
    } else {
      return Answer();
    }
#else
    return ask();
#endif
  }
};

namespace detail {

template <class Machine>
Machine const& uncaught(Machine const& machine) noexcept {
  return machine;
}
template <class Machine>
Machine const& uncaught(caught_machine<Machine> const& caught) noexcept {
  return caught.machine;
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
