// SPDX-License-Identifier: BSL-1.0
// Turns the outcome of a typed call into its response, and reads the status of one.
#pragma once

#include <cstddef>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/execution.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Why a typed machine returned no value; `done` if it returned one.
inline call_status status_in(std::span<std::byte const> response) noexcept {
  if (!response.empty() && response[0] != std::byte{0}) return call_status::done;
  if (response.size() <= 1) return call_status::not_understood;
  auto const last = static_cast<call_status>(response.back());
  return response.size() == 3 && last >= call_status::lease_expired ? last
                                                                    : call_status::query_threw;
}

struct no_members {};

inline std::size_t write_rejection(call_status why, std::span<std::byte> out) noexcept {
  if (out.size() >= 3)
    out[0] = std::byte{0}, out[1] = std::byte{2}, out[2] = static_cast<std::byte>(why);
  return 3;
}
template <class T>
std::size_t write_response(T const& value, response_sink const& to) noexcept {
  return to.write(value);
}
template <class T>
std::size_t write_response(fallible<T> const& outcome, response_sink const& to) noexcept {
  if (!outcome.done()) return write_rejection(outcome.status(), to.out);
  if constexpr (std::is_void_v<T>) {
    return to.write(no_members{});
  } else {
    return detail::write_response(*outcome, to);
  }
}

/// `Machine` is const for a query.
template <class Machine, class Call>
std::size_t execute_call(Machine& machine, context const& in, Call const& call,
                         response_sink const& out) {
  auto const ask = [&]() -> decltype(auto) {
    if constexpr (question_of<Call, std::remove_const_t<Machine>>) {
      return detail::run_query(machine, call);
    } else {
      return detail::run_command(machine, in, call);
    }
  };
  if constexpr (std::is_void_v<decltype(ask())>) {
    ask();
    return out.write(no_members{});
  } else if constexpr (waits<std::remove_cvref_t<decltype(ask())>>) {
    auto const said = ask();
    return said.answer() ? detail::write_response(*said.answer(), out) : no_answer_yet;
  } else {
    return detail::write_response(ask(), out);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
