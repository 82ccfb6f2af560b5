// SPDX-License-Identifier: BSL-1.0
// The options of SET and GETEX.
#pragma once

#include <optional>

#include "apps/server/arguments.hpp"
#include "apps/server/commands.hpp"

namespace synod_server {

struct expiry_argument {
  std::string_view count;
  std::int64_t unit_ms = 0;  ///< 0: no expiry was given
  bool is_absolute = false;
};

struct set_options {
  bool nx = false;
  bool xx = false;
  bool get = false;
  bool has_ttl_flag = false;
  expiry_argument expiry;
};

/// `ttl_flag` is KEEPTTL or PERSIST. An option may be repeated; its last count wins.
inline std::optional<set_options> parse_set_options(argument_list words,
                                                    std::string_view ttl_flag) {
  set_options given;
  std::string_view expiry_name;
  for (std::size_t i = 0; i < words.size(); ++i) {
    auto const is = [word = words[i]](std::string_view name) { return same_word(word, name); };
    if (is("nx") || is("xx")) {
      (is("nx") ? given.nx : given.xx) = true;
    } else if (is("get") || is(ttl_flag)) {
      (is("get") ? given.get : given.has_ttl_flag) = true;
    } else if (is("ex") || is("px") || is("exat") || is("pxat")) {
      if (i + 1 == words.size() || !(expiry_name.empty() || is(expiry_name))) return std::nullopt;
      expiry_name = words[i++];
      given.expiry = {words[i], is("ex") || is("exat") ? 1000 : 1, is("exat") || is("pxat")};
    } else {
      return std::nullopt;
    }
  }
  if ((given.nx && given.xx) || (given.has_ttl_flag && !expiry_name.empty())) return std::nullopt;
  return given;
}

}  // namespace synod_server
