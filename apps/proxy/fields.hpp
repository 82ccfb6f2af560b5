// SPDX-License-Identifier: BSL-1.0
// Reads and edits the header fields of a message that the proxy has serialized: a start line,
// "Name: value" lines and an empty line, which the body may follow.
#pragma once

#include <algorithm>
#include <boost/beast/core/string.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synod_proxy {

inline bool same_token(std::string_view a, std::string_view b) {
  return boost::beast::iequals({a.data(), a.size()}, {b.data(), b.size()});
}

/// The non-empty elements of a comma-separated list, without surrounding whitespace.
inline std::vector<std::string_view> list_elements(std::string_view list) {
  std::vector<std::string_view> elements;
  for (std::size_t at = list.find_first_not_of(", \t"); at != std::string_view::npos;) {
    std::size_t const comma = list.find(',', at);
    std::string_view const element = list.substr(at, comma - at);
    elements.push_back(element.substr(0, element.find_last_not_of(" \t") + 1));
    at = list.find_first_not_of(", \t", comma);
  }
  return elements;
}

/// Calls `visit(name, value)` for each field line.
template <class Visit>
void for_each_field(std::string_view text, Visit visit) {
  for (std::size_t at = text.find('\n') + 1; text[at] != '\r';) {
    std::size_t const colon = text.find(':', at);
    std::size_t const end = text.find('\r', colon);
    visit(text.substr(at, colon - at), text.substr(colon + 2, end - colon - 2));
    at = end + 2;
  }
}

/// Repeated lines are joined with ", ".
inline std::optional<std::string> field_value(std::string_view text, std::string_view wanted) {
  std::optional<std::string> joined;
  for_each_field(text, [&](std::string_view name, std::string_view value) {
    if (same_token(name, wanted)) (joined ? joined->append(", ") : joined.emplace()).append(value);
  });
  return joined;
}

inline void add_field(std::string& text, std::string_view name, std::string_view value) {
  text.insert(text.find("\r\n\r\n") + 2,
              std::string{name}.append(": ").append(value).append("\r\n"));
}

inline void remove_fields(std::string& text, std::vector<std::string_view> names) {
  if (names.empty()) return;
  auto const less = [](std::string_view a, std::string_view b) {
    return boost::beast::iless{}({a.data(), a.size()}, {b.data(), b.size()});
  };
  std::sort(names.begin(), names.end(), less);  // Connection can list thousands
  std::string kept = text.substr(0, text.find('\n') + 1);
  for_each_field(text, [&](std::string_view name, std::string_view value) {
    if (std::binary_search(names.begin(), names.end(), name, less)) return;
    kept.append(name).append(": ").append(value).append("\r\n");
  });
  text.replace(0, text.find("\r\n\r\n") + 2, kept);
}

inline void set_field(std::string& text, std::string_view name, std::string_view value) {
  remove_fields(text, {name});
  add_field(text, name, value);
}

}  // namespace synod_proxy
