// SPDX-License-Identifier: BSL-1.0
// The text reader yields valid UTF-8, however its input is chunked. Escaping leaves one valid line.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include "apps/text/escape.hpp"
#include "apps/text/lines.hpp"
#include "synod/base/detail/utf8.hpp"

namespace {

std::string outcome(text::source input) {
  try {
    std::string all;
    for (auto const& line : text::read_lines(std::move(input), {.max_line_bytes = 100})) {
      if (line.text.empty() || !synod::detail::is_utf8(line.text)) std::abort();
      all.append(std::to_string(line.number)).append(line.text).append("\n");
    }
    return all;
  } catch (text::read_error const& wrong) {
    return wrong.what();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  std::string_view const content(reinterpret_cast<char const*>(data), size);
  std::size_t at = 0;
  text::source const bytewise{"file", [&] { return content.substr(at++, 1); }};
  if (outcome(bytewise) != outcome(text::from_memory(content, "file"))) std::abort();

  std::string const safe = text::escaped(content);
  if (!synod::detail::is_utf8(safe) || safe.find_first_of("\r\n\x1b") != safe.npos) std::abort();
  if (text::escaped(safe) != safe) std::abort();
  return 0;
}
