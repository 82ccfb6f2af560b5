// SPDX-License-Identifier: BSL-1.0
// The part of HTTP/1.1 that the status pages need. Beast would add its compile time to every
// program with a service.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct status_request {
  std::string_view method;
  std::string path;            ///< decoded, without the query
  std::string_view rejection;  ///< the status to respond with; empty: the request is well-formed
  std::string_view host = {};  ///< the value of that field
};

/// Whether a `Host` field has this name, `localhost`, a numeric address or nothing. A web page can
/// make any other name resolve to this machine, and then read the responses.
inline bool names_this_host(std::string_view field, std::string_view name) {
  field.remove_prefix(std::min(field.find_first_not_of(" \t"), field.size()));
  field = field.substr(0, field.find_first_of(": \t"));
  auto const is = [&](std::string_view other) {
    return std::equal(field.begin(), field.end(), other.begin(), other.end(),
                      [](char a, char b) { return (a | 0x20) == (b | 0x20); });
  };
  return field.starts_with('[') || field.find_first_not_of("0123456789.") == field.npos ||
         is("localhost") || is(name);
}

inline bool is_http_token(std::string_view text) noexcept {
  constexpr std::string_view allowed =
      "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  return !text.empty() && text.find_first_not_of(allowed) == text.npos;
}

/// Removes and returns the first line, if it is complete.
inline std::optional<std::string_view> take_http_line(std::string_view& text) noexcept {
  std::size_t const end = text.find('\n');
  if (end == text.npos) return std::nullopt;
  std::string_view line = text.substr(0, end);
  text.remove_prefix(end + 1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

/// Of "/metrics?x=1" or "http://host/metrics".
inline std::string http_path(std::string_view target) {
  target = target.substr(0, target.find('?'));
  if (std::size_t const scheme = target.find("://"); scheme < target.find('/')) {
    std::size_t const slash = target.find('/', scheme + 3);
    target = slash == target.npos ? "/" : target.substr(slash);
  }
  std::string path;
  while (!target.empty()) {
    unsigned code = 0;
    char const* const at = target.data();
    bool const is_escape =
        target.size() >= 3 && *at == '%' && std::from_chars(at + 1, at + 3, code, 16).ptr == at + 3;
    path += is_escape ? static_cast<char>(code) : *at;
    target.remove_prefix(is_escape ? 3 : 1);
  }
  return path;
}

inline constexpr std::string_view http_bad_request = "400 Bad Request";

inline status_request parse_request_line(std::string_view line) {
  std::size_t const first = line.find(' ');
  std::size_t const second = line.find(' ', first + 1);
  std::string_view const method = line.substr(0, first);
  std::string_view const version = line.substr(second + 1);
  auto const is_digit = [&](std::size_t at) { return version[at] >= '0' && version[at] <= '9'; };
  bool const has_version = version.size() == 8 && version.starts_with("HTTP/") && is_digit(5) &&
                           version[6] == '.' && is_digit(7);
  if (!is_http_token(method) || second == line.npos || second == first + 1 || !has_version) {
    return {method, {}, http_bad_request};
  }
  if (version[5] != '1') return {method, {}, "505 HTTP Version Not Supported"};
  return {method, http_path(line.substr(first + 1, second - first - 1)), {}};
}

/// Empty while the head is incomplete and shorter than `limit`. `Host` may be missing, as it often
/// is in hand-written health checks.
inline std::optional<status_request> parse_status_request(std::string_view text,
                                                          std::size_t limit) {
  bool const is_full = text.size() >= limit;
  text.remove_prefix(std::min(text.find_first_not_of("\r\n"), text.size()));
  auto const request_line = take_http_line(text);
  if (!request_line) {
    if (!is_full) return std::nullopt;
    return status_request{text.substr(0, text.find(' ')), {}, "414 URI Too Long"};
  }
  status_request request = parse_request_line(*request_line);
  for (int hosts = 0; request.rejection.empty();) {
    auto const field = take_http_line(text);
    if (!field && !is_full) return std::nullopt;
    if (!field) return status_request{request.method, {}, "431 Request Header Fields Too Large"};
    if (field->empty()) break;
    std::string_view const name = field->substr(0, field->find(':'));
    auto const same_letter = [](char any, char lower) { return (any | 0x20) == lower; };
    if (name.size() == 4 && std::equal(name.begin(), name.end(), "host", same_letter)) {
      ++hosts;
      request.host = field->substr(std::min(field->size(), name.size() + 1));
    }
    if (name == *field || !is_http_token(name) || hosts > 1) request.rejection = http_bad_request;
  }
  return request;
}

/// "Sun, 06 Nov 1994 08:49:37 GMT". `strftime` would translate the names.
inline std::string http_date(std::time_t when) {
  static constexpr char const* days[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr char const* months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                           "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  std::tm utc{};
  ::gmtime_r(&when, &utc);
  std::array<char, 96> text{};
  std::snprintf(text.data(), text.size(), "%s, %02d %s %d %02d:%02d:%02d GMT", days[utc.tm_wday],
                utc.tm_mday, months[utc.tm_mon], utc.tm_year + 1900, utc.tm_hour, utc.tm_min,
                utc.tm_sec);
  return text.data();
}

struct status_response {
  std::string_view status;
  std::string body;
  std::string_view type = "text/plain; version=0.0.4";

  std::string head() const {
    std::string text = "HTTP/1.1 ";
    text.append(status).append("\r\nDate: ").append(http_date(std::time(nullptr)));
    if (status.starts_with("405")) text += "\r\nAllow: GET, HEAD";
    text.append("\r\nContent-Type: ").append(type).append("; charset=utf-8\r\nContent-Length: ");
    return text + std::to_string(body.size()) + "\r\nConnection: close\r\n\r\n";
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime
