// SPDX-License-Identifier: BSL-1.0
// Names, numbers and bytes as other systems store them.
#pragma once

#include <boost/uuid/uuid.hpp>
#include <boost/uuid/uuid_io.hpp>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Nothing unless the whole text is a number in range.
template <class Integer>
std::optional<Integer> to_number(std::string_view text, int base = 10) {
  Integer value = 0;
  auto const parsed = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (parsed.ec != std::errc{} || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return value;
}

/// Keeps empty parts, so the result is never empty.
inline std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts(1);
  for (char const c : text) c == separator ? (void)parts.emplace_back() : parts.back().push_back(c);
  return parts;
}

inline bool mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}
inline bool has_control_character(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

/// Segments between single slashes. Those that end in `.synod` hold the handles' own data.
inline bool is_path(std::string_view name) {
  auto const segments = split(name, '/');
  return !has_control_character(name) &&
         std::none_of(segments.begin(), segments.end(), [](std::string const& each) {
           return each.empty() || each == "." || each == ".." || each.ends_with(".synod");
         });
}

inline std::string random_uuid() {
  // Boost's generator would add Boost.Random to every user's compilation.
  std::uint64_t const bits[] = {random_bits(), random_bits()};
  boost::uuids::uuid id{};
  std::memcpy(id.begin(), bits, sizeof bits);
  return boost::uuids::to_string(id);
}

/// Folds `text` into a hash of a sequence.
inline std::uint64_t hash_with(std::uint64_t hash, std::string_view text) {
  for (char const c : text) hash = mix64(hash) + static_cast<unsigned char>(c);
  return mix64(hash + text.size() + 1);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
