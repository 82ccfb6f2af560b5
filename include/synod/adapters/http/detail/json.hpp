// SPDX-License-Identifier: BSL-1.0
// Reads a server's JSON without exceptions: what is absent or of another type is empty.
#pragma once

#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

using json = nlohmann::json;

/// A discarded value if it is malformed, or so deep that copying it could overflow the stack.
inline json parse_json(std::string_view text) {
  constexpr int max_depth = 64;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size() && depth <= max_depth; ++i) {
    if (text[i] == '"') is_quoted = !is_quoted;
    if (is_quoted && text[i] == '\\') ++i;
    if (is_quoted) continue;
    if (text[i] == '[' || text[i] == '{') ++depth;
    if (text[i] == ']' || text[i] == '}') --depth;
  }
  return json::parse(depth > max_depth ? "" : text, nullptr, /*allow_exceptions=*/false);
}
inline std::string to_text(json const& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

inline json const& absent_json() {
  static json const absent;
  return absent;
}
inline json const& member(json const& object, std::string_view name) {
  auto const found = object.find(name);
  return found != object.end() ? *found : absent_json();
}
inline json const& first_of(json const& array) {
  return array.is_array() && !array.empty() ? array.front() : absent_json();
}
inline std::string text_at(json const& object, std::string_view name) {
  json const& value = member(object, name);
  return value.is_string() ? value.get<std::string>() : std::string{};
}
inline std::uint64_t number_at(json const& object, std::string_view name) {
  json const& value = member(object, name);
  return value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
}
/// Makes it an object if it is none.
inline json& object_at(json& object, std::string const& name) {
  if (!object.is_object()) object = json::object();
  json& value = object[name];
  if (!value.is_object()) value = json::object();
  return value;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
