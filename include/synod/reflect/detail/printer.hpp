// SPDX-License-Identifier: BSL-1.0
// Printing from the description, on any `text_stream`; `to_text` is in synod/reflect/print.hpp.
#pragma once

#include <cstdio>

#include "synod/base/detail/text_stream.hpp"
#include "synod/reflect/detail/shape.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <text_stream Stream>
class value_printer {
 public:
  explicit value_printer(Stream& out) : out_(out) {}

  template <class T>
  void print(T const& value) {
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::boolean) {
      out_ << (value ? "true" : "false");
    } else if constexpr (kind == shape::integer && std::is_same_v<T, std::byte>) {
      out_ << "0x";
      digits(value);
    } else if constexpr (kind == shape::integer) {
      print_number(value);
    } else if constexpr (kind == shape::enumeration) {
      print_enum(value);
    } else if constexpr (kind == shape::strong_number) {
      out_ << value.value;
    } else if constexpr (kind == shape::floating) {
      char digits[32];
      std::snprintf(digits, sizeof digits, "%g", static_cast<double>(value));
      out_ << static_cast<char const*>(digits);
    } else if constexpr (kind == shape::optional) {
      value ? print(*value) : void(out_ << "none");
    } else if constexpr (kind == shape::pair) {
      print(value.first);
      out_ << ": ";
      print(value.second);
    } else if constexpr (kind == shape::variant) {
      alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
        this->print(*get_if<I>(&value));
        return true;
      });
    } else if constexpr (kind == shape::structure) {
      print_struct(value);
    } else if constexpr (is_text<T>) {
      print_text(value);
    } else if constexpr (std::is_same_v<typename T::value_type, std::byte> ||
                         kind == shape::byte_view) {
      out_ << "0x";
      for (std::byte const each : value) digits(each);
    } else {
      print_elements(value);
    }
  }

  template <class T>
  void print_members(T const& value) {
    char const* separator = "{";
    for_each_member(value, [&](char const* name, auto const& member) {
      out_ << separator << name << (*name != '\0' ? ": " : "");
      print(member);
      separator = ", ";
    });
    if (*separator == '{') out_ << "{";
    out_ << "}";
  }

 private:
  // A struct that prints itself does so within others too.
  template <class T>
  void print_struct(T const& value) {
    if constexpr (requires { out_ << value; }) {
      out_ << value;
    } else {
      print_members(value);
    }
  }

  template <class Integer>
  void print_number(Integer value) {
    if (value < Integer{0}) out_ << "-";
    auto const number = static_cast<std::uint64_t>(value);
    out_ << (value < Integer{0} ? 0 - number : number);
  }

  template <class E>
  void print_enum(E value) {
    if constexpr (named_enum<E>) {
      out_ << name_of(value);
    } else if constexpr (requires { name_of(value).substr(); }) {
      for (char const letter : name_of(value)) {
        char const one[] = {letter, 0};
        out_ << one;
      }
    } else {
      print_number(static_cast<std::underlying_type_t<E>>(value));
    }
  }

  template <class Sequence>
  void print_elements(Sequence const& value) {
    out_ << "[";
    char const* separator = "";
    for (element_of<decltype(value)> const& element : value) {
      out_ << separator;
      print(element);
      separator = ", ";
    }
    out_ << "]";
  }

  template <class Text>
  void print_text(Text const& text) {
    out_ << "\"";
    for (auto const letter : text) {
      auto const code = static_cast<unsigned char>(letter);
      if (code < 0x20 || code == 0x7f) {
        out_ << "\\x";
        digits(std::byte{code});
      } else {
        char const one[] = {static_cast<char>(code), 0};
        out_ << (code == '"' || code == '\\' ? "\\" : "") << one;
      }
    }
    out_ << "\"";
  }

  void digits(std::byte value) {
    constexpr char const* hexadecimal = "0123456789abcdef";
    char const two[] = {hexadecimal[std::to_integer<unsigned>(value >> 4)],
                        hexadecimal[std::to_integer<unsigned>(value & std::byte{15})], 0};
    out_ << two;
  }

  Stream& out_;
};

}  // namespace detail

/// One line for people: `{index: 3, voters: [1, 2], who: none, name: "a"}`. Bytes are hexadecimal,
/// text is quoted and its control characters escaped; enumerations are printed by name where they
/// have one (`named_enum`), otherwise by number. Not meant to be read back.
///
/// Outside of synod's own namespaces it is found after `using synod::operator<<`.
template <class Stream, described T>
  requires detail::needs_operator_for<Stream, T>
Stream& operator<<(Stream& out, T const& value) {
  detail::value_printer<Stream>{out}.print_members(value);
  return out;
}

}  // namespace synod::inline SYNOD_ABI
