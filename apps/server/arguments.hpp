// SPDX-License-Identifier: BSL-1.0
// The arguments of a command, and the errors that many commands share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/machine/detail/decimal.hpp"

namespace synod_server {

using argument_list = std::span<std::string_view const>;
using byte_list = std::vector<std::byte>;

namespace arguments {

inline constexpr char const* not_an_integer = "ERR value is not an integer or out of range";
inline constexpr char const* syntax_error = "ERR syntax error";
inline constexpr std::int64_t ns_of_millisecond = 1'000'000;

inline std::span<std::byte const> bytes_of(std::string_view text) {
  return std::as_bytes(std::span{text.data(), text.size()});
}
inline std::string_view text_of_bytes(std::span<std::byte const> bytes) {
  return {reinterpret_cast<char const*>(bytes.data()), bytes.size()};
}
/// Accepts only the canonical form, as Redis does.
inline std::optional<std::int64_t> integer_in(std::string_view text) {
  return synod::machine::detail::read_decimal(bytes_of(text));
}
/// Whether it is an integer, and too large for a TTL in nanoseconds.
inline bool exceeds_nanoseconds(std::string_view count, std::int64_t unit_ns) {
  std::int64_t ns = 0;
  return __builtin_mul_overflow(integer_in(count).value_or(0), unit_ns, &ns);
}

inline std::string arity_error(std::string_view command) {
  return std::string{"ERR wrong number of arguments for '"}.append(command) + "' command";
}
inline std::string expiry_error(std::string_view command) {
  return std::string{"ERR invalid expire time in '"}.append(command) + "' command";
}

}  // namespace arguments
}  // namespace synod_server
