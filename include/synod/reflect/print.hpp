// SPDX-License-Identifier: BSL-1.0
// `to_text` for values that reflection knows and that do not print themselves.
// Its names are public; its path is not.
#pragma once

#include "synod/reflect/detail/printer.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI {

/// One line for people, as the `operator<<` of synod/reflect/detail/printer.hpp writes it.
template <reflected T>
  requires(!printable<T>)
std::string to_text(T const& value) {
  std::string text;
  detail::string_stream out{text};
  detail::value_printer<detail::string_stream>{out}.print(value);
  return text;
}

}  // namespace synod::inline SYNOD_ABI
