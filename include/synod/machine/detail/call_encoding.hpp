// SPDX-License-Identifier: BSL-1.0
// The members of a typed call or response as bytes (docs/stored-formats.md#typed-calls).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/call_head.hpp"
#include "synod/machine/detail/described_calls.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "synod/reflect/detail/value_scanner.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// One that no call has, if the bytes are too few.
constexpr std::size_t number_of_call(std::span<std::byte const> call) noexcept {
  if (call.size() < 2) return 0xfffe;
  return static_cast<std::size_t>(call[0]) | static_cast<std::size_t>(call[1]) << 8;
}

/// Reads at most `known` members into a new value. Errors: as of `get_open`.
template <class T>
constexpr error get_any_form(std::span<std::byte const> bytes, T& value, call_head& head,
                             [[maybe_unused]] std::size_t known = all_members) {
  if (is_open<T> && !bytes.empty() && bytes[0] == static_cast<std::byte>(call_form::described))
    bytes = detail::in_own_layout(bytes, *root_of<T>, true);
  if (is_open<T> && !head.get(bytes))
    return {errc::bad_input, "decode: invalid number of members", 0};
  byte_reader from{bytes, is_open<T> ? head.size() : 0};
  if constexpr (is_open<T>) {
    if (known > member_count<T>) known = member_count<T>;
    if (head.used > known) return {errc::unknown, unknown_members, 0};
    error const wrong = detail::get_members(from, value, head.count < known ? head.count : known);
    if (wrong.code != errc::ok || head.count > known) return wrong;
  } else {
    if (!from.get(value) || head.get_suffix(bytes.subspan(from.at()))) return from.error();
  }
  return from.at_end() ? error{} : from.error();
}
template <class T>
constexpr result<T> decode_any_form(std::span<std::byte const> bytes) {
  T value{};
  call_head head;
  if (error const wrong = detail::get_any_form(bytes, value, head); wrong.code != errc::ok)
    return wrong;
  return value;
}

/// `response` has a value.
template <class T>
result<T> decode_response(std::span<std::byte const> response) {
  auto value = response.subspan(1);
  if (response[0] == described_response) value = detail::in_own_layout(value, *root_of<T>, false);
  return detail::decode_any_form<T>(value);
}

/// Without the call's number.
template <class Call>
constexpr std::size_t whole_size(Call const& call) noexcept {
  if constexpr (is_open<Call>) {
    size_counter size{call_head::whole_size};
    detail::put_members(size, call, Call{}, member_count<Call>);
    return size.sum;
  } else {
    return encoded_size(call) + 1;
  }
}
template <class Call>
constexpr void put_whole(byte_writer& to, Call const& call) noexcept {
  if constexpr (is_open<Call>) {
    Call const initial{};
    call_head{call_form::whole, detail::used_members(call, initial), member_count<Call>}.put(to);
    detail::put_members(to, call, initial, member_count<Call>);
  } else {
    to.put(call);
    to.put(static_cast<std::uint8_t>(call_form::whole));
  }
}

/// Where and how a call is responded to.
struct response_sink {
  std::span<std::byte> out;
  call_form form = call_form::trimmed;      ///< of the call
  std::size_t agreed = all_members;         ///< the response's members that all nodes know
  std::vector<std::byte>* spill = nullptr;  ///< if set, it gets a value in place of `out`

  /// Returns the size, and writes nothing if that is too large.
  template <class T>
  std::size_t write(T const& value) const noexcept {
    if constexpr (is_open<T>) {
      T const initial{};
      call_head const head = head_for(detail::used_members(value, initial), member_count<T>);
      size_counter size{1 + head.size()};
      detail::put_members(size, value, initial, head.count);
      std::byte* const room = room_for(size.sum);
      if (room == nullptr) return size.sum;
      byte_writer to{room};
      to.put(true);
      head.put(to);
      detail::put_members(to, value, initial, head.count);
      return size.sum;
    } else {
      std::size_t const size = 1 + encoded_size(value);
      if (std::byte* const room = room_for(size)) {
        byte_writer to{room};
        to.put(true);
        to.put(value);
      }
      return size;
    }
  }
  std::byte* room_for(std::size_t size) const noexcept {
    if (spill == nullptr) [[likely]]
      return size <= out.size() ? out.data() : nullptr;
    spill->resize(size);
    return spill->data();
  }
  call_head head_for(std::uint8_t used, std::size_t own) const noexcept {
    auto const count = static_cast<std::uint8_t>(own < agreed ? own : agreed);
    if (form != call_form::whole || count == 0) return {call_form::trimmed, used, used};
    return {form, used, count < used ? used : count};
  }
};

/// The part of an encoded call that a reader with some type of it reads.
struct scanned_call {
  call_head head;
  std::span<std::byte const> members;
};

/// Empty unless `bytes` are such a call, without its number. It leaves out unused members after
/// the first `wanted`.
inline std::optional<scanned_call> scan_call(std::span<std::byte const> bytes, type_view type,
                                             std::size_t wanted = all_members) noexcept {
  call_head head;
  if (type.kind() != type_kind::open) {
    value_scanner value{bytes};
    if (!value.skip(type) || !head.get_suffix(bytes.last(value.left()))) return std::nullopt;
    return scanned_call{head, bytes.first(bytes.size() - value.left())};
  }
  if (!head.get(bytes)) return std::nullopt;
  bytes = bytes.subspan(head.size());
  type_words readable;
  if (head.form == call_form::described) {
    if (!narrow_to_agreed(type_view{take_description(bytes)}, type, readable)) return std::nullopt;
    type = type_view{readable};
  }
  value_scanner members{bytes};
  std::uint8_t count = 0;
  for (type = type.child(); count < head.used || (type && count < head.count && count < wanted);
       type = type.next(), ++count) {
    if (!members.skip(type)) return std::nullopt;
  }
  if (count == head.count && members.left() != 0) return std::nullopt;
  head.count = count;
  return scanned_call{head, bytes.first(bytes.size() - members.left())};
}

}  // namespace synod::inline SYNOD_ABI::detail
