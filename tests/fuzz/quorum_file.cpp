// SPDX-License-Identifier: BSL-1.0
// A file of quorum systems yields named systems, or an error with a position.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "apps/synod-quorum/systems.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto const input = text::from_memory({reinterpret_cast<char const*>(data), size}, "file");
  auto const check_position = [](std::string const& message) {
    if (!message.starts_with("file:")) std::abort();
  };
  try {
    for (auto const& system : synod_quorum::read_systems(input, check_position)) {
      if (system.name.empty() || system.names.empty()) std::abort();
    }
  } catch (tool::bad_input const& wrong) {
    check_position(wrong.what);
  } catch (text::read_error const& wrong) {
    check_position(wrong.what());
  }
  return 0;
}
