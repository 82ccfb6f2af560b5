// SPDX-License-Identifier: BSL-1.0
// The parser of the --users file.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "apps/text/lines.hpp"

namespace synod_server {

/// crypt(5) hashes by user name.
using password_hashes = std::map<std::string, std::string, std::less<>>;

/// Reads `NAME:HASH` lines; there must be at least one. Throws `text::read_error`, whose message
/// names the line and never quotes a hash or a password.
password_hashes parse_users(text::source input);

}  // namespace synod_server
