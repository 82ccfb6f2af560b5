// SPDX-License-Identifier: BSL-1.0
#include "apps/text/width.hpp"

#ifdef __APPLE__
#include <xlocale.h>
#endif

#include <clocale>
#include <cwchar>

#include "synod/base/detail/utf8.hpp"

namespace text {

std::size_t width(std::string_view text) {
  // Output is UTF-8 whatever the user's locale is.
  static auto* const unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  auto* const previous = ::uselocale(unicode);
  std::size_t columns = 0;
  while (!text.empty()) {
    int const each = ::wcwidth(static_cast<wchar_t>(synod::detail::take_character(text).code));
    columns += each < 0 ? 1 : static_cast<std::size_t>(each);
  }
  ::uselocale(previous);
  return columns;
}

}  // namespace text
