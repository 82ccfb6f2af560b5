// SPDX-License-Identifier: BSL-1.0
// Records which calls and `expire` functions of a state machine a simulation exercised.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/sim/detail/typed_model.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Accumulates over all runs.
class machine_coverage {
 public:
  /// `Machine` is a typed machine's struct, or its `caught_machine`.
  template <class Machine>
  static machine_coverage of() {
    machine_coverage made;
    made.add_calls<Machine>(all_calls<Machine>{});
    Machine const initial{};
    for_each_with_deadlines(uncaught(initial), [&]<class Part>(Part const&) {
      made.expiries_.emplace_back().name = type_name<Part>();
    });
    return made;
  }

  void begin_run(auto const& typed) { note_deadlines(typed); }
  void generated(sim_call const& call) {
    for (call_use& one : calls_) one.is_generated = one.is_generated || one.matches(call.bytes);
  }
  void responded(sim_call const& call, std::span<std::byte const> response) {
    if (response.empty() || response[0] == std::byte{0}) return;  // the machine rejected the call
    for (call_use& one : calls_) one.has_response = one.has_response || one.matches(call.bytes);
  }
  /// `after` is the `sessions` machine that has just applied `entry`.
  void applied(std::span<std::byte const> entry, auto const& after) {
    if (entry[0] == static_cast<std::byte>(machine::session_verb::advance)) {
      for (expiry_use& one : expiries_) one.has_run |= one.due && *one.due <= after.now();
    }
    note_deadlines(after.inner());
  }

  /// Whether `required_coverage::basic` is met.
  bool is_basic() const {
    return std::ranges::any_of(calls_, &call_use::has_response) &&
           (expiries_.empty() || std::ranges::any_of(expiries_, &expiry_use::has_run));
  }
  std::vector<std::string> gaps() const {
    std::vector<std::string> all;
    for (call_use const& one : calls_) {
      if (one.has_response) continue;
      all.push_back(std::string{one.name} +
                    (one.is_generated ? " never got a response" : " was never generated"));
    }
    for (expiry_use const& one : expiries_) {
      if (one.has_run) continue;
      all.push_back(std::string{one.name} + "::expire was never called: no deadline was " +
                    (one.had_deadline ? "reached" : "set"));
    }
    return all;
  }

 private:
  struct call_use {
    std::string_view name;
    bool (*matches)(std::span<std::byte const>) = nullptr;
    bool is_generated = false;
    bool has_response = false;
  };
  struct expiry_use {
    std::string_view name;
    std::optional<instant> due;  // after the previous entry
    bool had_deadline = false;
    bool has_run = false;
  };

  template <class Machine, class... Calls>
  void add_calls(calls<Calls...>) {
    (add_call<Machine, Calls>(), ...);
  }
  template <class Machine, class Call>
  void add_call() {
    if constexpr (!std::same_as<Call, retired>) {
      auto const matches = [](std::span<std::byte const> bytes) {
        return static_cast<bool>(typed_machine<Machine>::template decode_call<Call>(bytes));
      };
      calls_.push_back({type_name<Call>(), matches});
    }
  }
  void note_deadlines(auto const& typed) {
    auto next = expiries_.begin();
    auto const note = [&](auto const& one) {
      if (next == expiries_.end()) return;
      next->due = one.next_deadline();
      next->had_deadline |= next->due.has_value();
      ++next;
    };
    if constexpr (requires { typed.value(); }) {
      for_each_with_deadlines(uncaught(typed.value()), note);
    } else {
      note(typed);  // an `either_release`, which has no parts
    }
  }

  std::vector<call_use> calls_;
  std::vector<expiry_use> expiries_;
};

}  // namespace synod::inline SYNOD_ABI::detail
