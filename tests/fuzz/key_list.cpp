// SPDX-License-Identifier: BSL-1.0
// A key file yields trimmed keys, or an error with a position.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "apps/tool/keys.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto const input = text::from_memory({reinterpret_cast<char const*>(data), size}, "file");
  auto const check_position = [](std::string const& message) {
    if (!message.starts_with("file:")) std::abort();
  };
  try {
    tool::key_list const exact{input, tool::key_syntax::exact, check_position};
    if (exact.keys().empty() != (size == 0)) std::abort();
    tool::key_list const list{input, tool::key_syntax::text, check_position};
    for (std::string_view const key : list.keys()) {
      if (text::trimmed(key) != key) std::abort();
    }
  } catch (tool::bad_input const& wrong) {
    check_position(wrong.what);
  } catch (text::read_error const& wrong) {
    check_position(wrong.what());
  }
  return 0;
}
