// SPDX-License-Identifier: BSL-1.0
// An error that also names the node or voter at fault (docs/errors.md).
//
// `error` stays three words, because the cores return it on their hot paths. A type opts in with
//
//     using synod_error_type = named_error;
//
// and its `result` then holds a `named_error`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

/// A printable copy of a name. It never allocates or dangles. A name over `max_size` bytes keeps
/// both ends, with `...` between them. Control characters become `?`.
class error_name {
 public:
  static constexpr std::size_t max_size = 103;

  constexpr error_name() = default;
  constexpr error_name(char const* text, std::size_t size) noexcept {
    if (size <= max_size) {
      append(text_, text, text + size);
      return;
    }
    constexpr std::size_t each_end = (max_size - 3) / 2;
    char const* head_end = text + each_end;
    char const* tail = text + size - each_end;
    for (int i = 0; i < 3 && continues_character(*head_end); ++i) --head_end;
    for (int i = 0; i < 3 && continues_character(*tail); ++i) ++tail;
    char* out = append(text_, text, head_end);
    for (int i = 0; i < 3; ++i) *out++ = '.';
    append(out, tail, text + size);
  }
  /// In decimal.
  constexpr explicit error_name(std::uint64_t number) noexcept {
    std::size_t digits = 1;
    for (std::uint64_t rest = number; rest >= 10; rest /= 10) ++digits;
    for (; digits > 0; number /= 10) text_[--digits] = static_cast<char>('0' + (number % 10));
  }

  [[nodiscard]] constexpr bool empty() const noexcept { return text_[0] == '\0'; }
  [[nodiscard]] constexpr char const* c_str() const& noexcept { return text_; }
  char const* c_str() const&& = delete;  // store the error in a variable first

  friend constexpr bool operator==(error_name const& name, char const* text) noexcept {
    char const* own = name.text_;
    for (; *own != '\0' && *own == *text; ++own) ++text;
    return *own == *text;
  }
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, error_name const& name) {
    out << name.c_str();
    return out;
  }

 private:
  /// Whether this is a later byte of a UTF-8 sequence.
  static constexpr bool continues_character(char byte) noexcept {
    return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
  }
  static constexpr char* append(char* out, char const* first, char const* last) noexcept {
    for (; first != last; ++first) {
      auto const byte = static_cast<unsigned char>(*first);
      *out++ = byte < 0x20 || byte == 0x7f ? '?' : *first;
    }
    return out;
  }

  char text_[max_size + 1] = {};
};

/// An `error` with the name that it is about; the name is empty if there is none. Converting it to
/// `error` drops only the name, and `==` ignores it.
struct [[nodiscard]] named_error : error {
  constexpr named_error() = default;
  constexpr named_error(error const& cause, error_name const& about = {}) noexcept
      : error(cause), name(about) {}

  error_name name;

  /// `ring: duplicate node name (2): 'cache-1'`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, named_error const& one) {
    out << static_cast<error const&>(one);
    if (!one.name.empty()) out << ": '" << one.name.c_str() << "'";
    return out;
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
