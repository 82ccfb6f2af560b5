// SPDX-License-Identifier: BSL-1.0
// Any bytes as a users file: either an error that names the file, or well-formed users.
#include "apps/server/users_file.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  std::string_view const bytes{reinterpret_cast<char const*>(data), size};
  try {
    auto const users = synod_server::parse_users(text::from_memory(bytes, "users"));
    if (users.empty()) std::abort();
    for (auto const& [name, hash] : users) {
      if (name.empty() || name.find_first_of(":\r\n") != name.npos) std::abort();
      if (!hash.starts_with('$')) std::abort();
    }
  } catch (text::read_error const& error) {
    std::string_view const message = error.what();
    if (!message.starts_with("users:") || message.find('\n') != message.npos) std::abort();
  }
  return 0;
}
