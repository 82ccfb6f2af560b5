// SPDX-License-Identifier: BSL-1.0
// Any bytes as a permissions file: either an error that names the file, or rules that the text has.
#include "apps/coordinator/permissions_file.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace app = synod_coordinator;
  std::string_view const bytes{reinterpret_cast<char const*>(data), size};
  try {
    auto const rules = app::parse_permissions(text::from_memory(bytes, "rules"));
    bool const has_star = bytes.find('*') != bytes.npos;
    if (rules.for_all.empty() ? rules.by_name.empty() : !has_star) std::abort();
    for (auto const& [name, grants] : rules.by_name) {
      for (app::grant const& each : grants) {
        bool const is_unlimited = each.name.empty() && each.what != app::kind::cluster;
        if (name.empty() || (is_unlimited && !has_star)) std::abort();
      }
    }
  } catch (text::read_error const& error) {
    std::string_view const message = error.what();
    if (!message.starts_with("rules:") || message.find('\n') != message.npos) std::abort();
  }
  return 0;
}
