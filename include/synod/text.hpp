// SPDX-License-Identifier: BSL-1.0
// `to_text`: what prints itself, as a std::string.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

#include "synod/base/detail/text_stream.hpp"
#include "synod/base/detail/type_origin.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// A `text_stream` into a string, and nothing but that.
class string_stream {
 public:
  explicit string_stream(std::string& out) noexcept : out_(out) {}

  string_stream& operator<<(std::string_view text) { return out_ += text, *this; }
  string_stream& operator<<(std::unsigned_integral auto number) {
    return out_ += std::to_string(number), *this;
  }
  void flush() const noexcept {}

 private:
  std::string& out_;
};

// Hides the operators of the namespace around this one: whether a type prints itself is asked of
// its own namespaces, and does not depend on what was included before.
struct nothing_printed {};
void operator<<(nothing_printed, nothing_printed);

template <class T>
concept has_print = requires(string_stream& out, T const& value) { out << value; };

}  // namespace detail

/// What prints itself wherever people read: everything of synod that has an `operator<<`.
template <class T>
concept printable = (std::is_class_v<T> || std::is_enum_v<T>) &&
                    !std::convertible_to<T const&, std::string_view> && detail::has_print<T>;

namespace detail {
/// What the formatters take. A class that only derives from one of synod's is the program's own.
template <class T>
concept own_printable = (std::is_class_v<T> || std::is_enum_v<T>) &&
                        is_declared_in<std::remove_cv_t<T>>("synod::") && printable<T>;
}  // namespace detail

/// What `std::cout << value` would show. Values that are no type of synod but described have a
/// `to_text` in synod/reflect/print.hpp.
template <printable T>
std::string to_text(T const& value) {
  std::string text;
  detail::string_stream out{text};
  out << value;
  return text;
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
