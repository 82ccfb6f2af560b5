// SPDX-License-Identifier: BSL-1.0
#include "apps/text/escape.hpp"

#include "synod/base/detail/escape_text.hpp"
#include "synod/base/detail/utf8.hpp"

namespace text {

std::string escaped(std::string_view raw) {
  return synod::detail::escape_controls(raw, synod::detail::escape_style::named);
}

std::string excerpt(std::string_view raw, std::size_t max_bytes) {
  std::string_view rest = raw;
  while (!rest.empty() && raw.size() - rest.size() < max_bytes) synod::detail::take_character(rest);
  raw.remove_suffix(rest.size());
  return std::string{"'"}.append(escaped(raw)).append(rest.empty() ? "'" : "...'");
}

}  // namespace text
