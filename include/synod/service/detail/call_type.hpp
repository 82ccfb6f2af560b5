// SPDX-License-Identifier: BSL-1.0
// The calls of a machine by their numbers: how each becomes bytes, and its answer a value again.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/service/detail/call_target.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI {

/// The reply in what a `typed_machine` answered to such a call.
template <class Machine, class Call>
reply<answer_of<Machine, Call>> read_reply(std::span<std::byte const> bytes) {
  if (call_status const why = detail::status_in(bytes); why != call_status::done) return why;
  auto said = typed_machine<Machine>::template decode_answer<Call>(bytes);
  if (!said) return call_status::answer_unreadable;
  if constexpr (std::is_void_v<answer_of<Machine, Call>>) {
    return call_status::done;
  } else {
    return *std::move(said);
  }
}

namespace detail {

/// One of a machine's calls, for hosts that know no types.
struct call_type {
  bool is_question = false;
  std::size_t (*size)(void const* call) noexcept = nullptr;
  /// As `typed_machine` reads it, into at least `size` bytes.
  void (*write)(void const* call, std::span<std::byte> to) noexcept = nullptr;
  /// Tells what the machine answered.
  void (*tell)(call_listener const& to, std::span<std::byte const> answer) = nullptr;
  call_number number = 0;  ///< its first two bytes
  bool allowed_when_full = false;
  delivery command_delivery = delivery::exactly_once;
  bool is_administrative = false;
  bool uses_reserve = false;

  delivery how() const noexcept { return is_question ? delivery::question : command_delivery; }
};

/// `table` has the calls of the target's machine.
inline call_type const& type_in(std::span<call_type const> table,
                                untyped_call const& call) noexcept {
  return call.type != nullptr ? *call.type : table[call.number];
}

template <class Call>
consteval bool is_allowed_when_full() {
  return requires { requires std::bool_constant<Call::allowed_when_full>::value; };
}
template <class Call>
inline constexpr bool is_renewal =
    requires { requires std::bool_constant<Call::is_renewal>::value; };
template <class Call>
inline constexpr bool is_administrative =
    requires { requires std::bool_constant<Call::is_administrative>::value; };
/// It is allowed at the quota although it adds data; see `memory_watch::has_reserve`.
template <class Call>
inline constexpr bool uses_reserve = requires { typename Call::synod_uses_reserve; };
/// For an encoded call. `types` has its machine's `call_type`s.
bool has_flag(auto const& types, std::span<std::byte const> call, bool call_type::* flag) {
  auto const number = decode_prefix<call_number>(call);
  for (call_type const& type : types) {
    if (number && type.*flag && type.number == number->first) return true;
  }
  return false;
}
bool is_allowed_when_full(auto const& types, std::span<std::byte const> command, bool has_reserve) {
  return detail::has_flag(types, command, &call_type::allowed_when_full) &&
         (has_reserve || !detail::has_flag(types, command, &call_type::uses_reserve));
}
template <class Call, class... Lists>
consteval call_number number_in(calls<Lists...>) {
  std::size_t number = 0;
  (void)((number += is_listed<Call, Lists> ? place_in<Call, Lists> : numbers_per_list,
          is_listed<Call, Lists>) ||
         ...);
  return static_cast<call_number>(number);
}

template <class Machine, class Call>
struct typed_call {
  using answer = answer_of<Machine, Call>;

  static std::size_t size(void const* call) noexcept {
    return typed_machine<Machine>::whole_call_size(*static_cast<Call const*>(call));
  }
  static void write(void const* call, std::span<std::byte> to) noexcept {
    (void)typed_machine<Machine>::encode_whole_call(*static_cast<Call const*>(call), to);
  }
  static void tell(call_listener const& to, std::span<std::byte const> bytes) {
    auto said = read_reply<Machine, Call>(bytes);
    if constexpr (!std::is_void_v<answer>) {
      if (said.status() == call_status::done) {
        answer value = std::move(said).value();
        return to.tell(call_status::done, &value);
      }
    }
    to.tell(said.status());
  }
};

template <class Machine, class Call>
constexpr call_type type_of() noexcept {
  if constexpr (std::same_as<Call, retired>) {
    return {};
  } else {
    using typed = typed_call<Machine, Call>;
    return {question_of<Call, Machine>,
            &typed::size,
            &typed::write,
            &typed::tell,
            number_in<Call>(typename routing<Machine>::lists{}),
            is_allowed_when_full<Call>(),
            is_renewal<Call> ? delivery::renewal : delivery::exactly_once,
            is_administrative<Call>,
            uses_reserve<Call>};
  }
}

template <class Machine, class List>
inline constexpr std::array<call_type, 0> call_types;
template <class Machine, class... Calls>
inline constexpr std::array<call_type, sizeof...(Calls)> call_types<Machine, calls<Calls...>>{
    type_of<Machine, Calls>()...};

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
