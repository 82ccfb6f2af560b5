// SPDX-License-Identifier: BSL-1.0
// A struct with typed commands, as one thread would run it: what histories are held against.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/print.hpp"
#include "synod/sim/detail/caught_machine.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// `max_response_bytes` of simulated replicas.
inline constexpr std::size_t sim_response_bytes = std::size_t{1} << 13;

/// A workload of `simulate` or `simulate_upgrade`: it has `options`, `coverage` and `is_timed`.
template <class Workload>
concept tracks_coverage = requires(Workload& load) { load.coverage->gaps(); };
/// A workload with a `response_oracle` and a `wake_oracle`.
template <class Workload>
concept checks_responses = requires(Workload& load) { load.responses.violation(); };

}  // namespace detail

/// What a client asks of a typed machine, as bytes.
struct sim_call {
  std::vector<std::byte> bytes;
  bool is_question = false;
};

namespace detail {

/// Passes the decoded call to `visit`, if it is one of the machine's.
template <class Machine>
void visit_call(std::span<std::byte const> bytes, auto const& visit) {
  auto const try_as = [&]<class Call>(std::type_identity<Call>) {
    if constexpr (!std::same_as<Call, retired>) {
      if (auto const call = typed_machine<Machine>::template decode_call<Call>(bytes)) visit(*call);
    }
  };
  [&]<class... Calls>(calls<Calls...>) {
    (try_as(std::type_identity<Calls>{}), ...);
  }(detail::all_calls<Machine>{});
}

}  // namespace detail

/// `transfer{from: "ann", to: "bob", amount: 3} -> true`
template <class Machine>
std::string text_of_call(std::span<std::byte const> bytes,
                         std::optional<std::vector<std::byte>> const& answer = {}) {
  std::string text = "?";
  detail::visit_call<Machine>(bytes, [&]<class Call>(Call const& call) {
    text = detail::type_name<Call>();
    text += to_text(call);
    if (!answer) return;
    if (call_status const why = detail::status_in(*answer); why >= call_status::lease_expired) {
      text.append(" -> ").append(name_of(why));
      return;
    }
    if constexpr (!std::is_void_v<answer_of<Machine, Call>>) {
      auto const said = typed_machine<Machine>::template decode_answer<Call>(*answer);
      text += " -> ";
      text += said ? to_text(*said) : std::string("not understood");
    }
  });
  return text;
}

/// A `sequential_model`: one machine, which executes one call after another.
template <class Machine>
struct typed_model {
  using input = sim_call;
  using output = std::vector<std::byte>;

  typed_machine<Machine> machine{};

  bool step(input const& asked, std::optional<output> const& answered) {
    thread_local output response;
    response.resize(answered ? answered->size() : 0);
    std::size_t const size = execute(asked, response);
    if (!detail::broken_law.empty()) return detail::broken_law.clear(), false;  // so it was not
    return !answered || (size == response.size() && response == *answered);
  }
  std::uint64_t fingerprint() const { return machine.fingerprint(); }
  static bool only_looks(input const& asked, std::optional<output> const&) noexcept {
    return asked.is_question;
  }
  friend bool operator==(typed_model const&, typed_model const&) = default;

  std::string text() const { return to_text(detail::uncaught(machine.value())); }
  static std::string text(input const& asked, std::optional<output> const& answered) {
    return text_of_call<Machine>(asked.bytes, answered);
  }
  /// The call with the answer that it gets in this state.
  std::string expected(input const& asked) const {
    std::size_t const size = typed_model{*this}.execute(asked, {});
    if (!detail::broken_law.empty()) return std::exchange(detail::broken_law, {});
    if (size == no_answer_yet) return "not yet";
    output response(size);
    typed_model{*this}.execute(asked, response);
    return text(asked, response);
  }

 private:
  /// Returns the size of the whole response, even if `response` is too short for it.
  std::size_t execute(input const& asked, std::span<std::byte> response) {
    return asked.is_question ? machine.query(asked.bytes, response)
                             : machine.apply(log_index{}, asked.bytes, response);
  }
};

}  // namespace synod::inline SYNOD_ABI
