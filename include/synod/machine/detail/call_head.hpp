// SPDX-License-Identifier: BSL-1.0
// The bytes that precede the members of a typed call or response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::detail {

enum class call_form : std::uint8_t {
  trimmed,           ///< as `put_open` writes it: the reader supplies the last default values
  described = 0xfd,  ///< whole, and followed by its type (described_calls.hpp)
  completed = 0xfe,  ///< whole, but the caller sent it trimmed, and reads only such a response
  whole = 0xff,
};

/// Precedes the members of a struct. Any other call is followed by `form`, unless that is
/// `trimmed`.
struct call_head {
  static constexpr std::size_t whole_size = 3;

  call_form form = call_form::trimmed;
  std::uint8_t used = 0;   ///< a reader must know so many members; the rest has default values
  std::uint8_t count = 0;  ///< of the members that follow

  constexpr std::size_t size() const noexcept {
    return form == call_form::trimmed ? 1 : whole_size;
  }
  constexpr void put(byte_writer& to) const noexcept {
    if (form != call_form::trimmed) to.put(static_cast<std::uint8_t>(form)), to.put(used);
    to.put(count);
  }
  constexpr bool get(std::span<std::byte const> bytes) noexcept {
    if (bytes.empty()) return false;
    count = used = static_cast<std::uint8_t>(bytes[0]);
    if (used < static_cast<std::uint8_t>(call_form::described)) return true;
    if (bytes.size() < whole_size) return false;
    *this = {static_cast<call_form>(bytes[0]), static_cast<std::uint8_t>(bytes[1]),
             static_cast<std::uint8_t>(bytes[2])};
    return used <= count;
  }
  /// `rest` follows a call that is no struct.
  constexpr bool get_suffix(std::span<std::byte const> rest) noexcept {
    if (rest.size() == 1 && rest[0] == static_cast<std::byte>(call_form::whole))
      form = call_form::whole;
    return rest.empty() || form == call_form::whole;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
