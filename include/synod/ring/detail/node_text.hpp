// SPDX-License-Identifier: BSL-1.0
// A text that a node brings along: its name, its zone.
#pragma once

#include <algorithm>
#include <compare>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/hash/detail/policy.hpp"

namespace synod::inline SYNOD_ABI {

/// A text of its own, made from whatever there is: `std::string`, `std::string_view`, a literal, an
/// array of characters. So a list of nodes stays good when what their names were made from is gone.
/// Up to 15 characters stand in place, more on the heap.
///
/// No std::string, which costs a unit that includes rings more than they do themselves. What the
/// compiler evaluates is referred to instead: there, it refuses what would not last.
class node_text {
 public:
  constexpr node_text() = default;
  /// Copies the characters. Where there is no memory for them: as `new`.
  template <class Text>
    requires(!std::same_as<Text, node_text> && std::convertible_to<Text const&, std::string_view>)
  constexpr node_text(Text const& text) {
    if constexpr (std::is_pointer_v<Text>) SYNOD_EXPECTS(text != nullptr, "ring: the name is null");
    std::string_view const given = detail::text_of_key(text);
    if (SYNOD_STD(is_constant_evaluated)() && std::is_trivially_copyable_v<Text>) {
      text_.size = given.size();
      text_.elsewhere = given.data();
    } else {
      copy(given);
    }
  }

  constexpr node_text(node_text const& other) : text_(other.text_) {
    if (text_.owned) copy(other);
  }
  constexpr node_text(node_text&& other) noexcept : text_(std::exchange(other.text_, {})) {}
  constexpr node_text& operator=(node_text const& other) { return *this = node_text{other}; }
  constexpr node_text& operator=(node_text&& other) noexcept {
    node_text taken{std::move(other)};
    std::swap(text_, taken.text_);
    return *this;
  }
  constexpr ~node_text() {
    if (text_.owned) delete[] text_.elsewhere;
  }

  /// Good while this text is there, and neither moves nor changes: so not of one that is about to
  /// vanish.
  constexpr operator std::string_view() const& noexcept {
    return {text_.elsewhere != nullptr ? text_.elsewhere : text_.here, text_.size};
  }
  operator std::string_view() const&& = delete;
  constexpr std::size_t size() const noexcept { return text_.size; }
  constexpr bool empty() const noexcept { return text_.size == 0; }

  /// By their characters, as texts of any kind.
  template <class Text>
    requires std::convertible_to<Text const&, std::string_view>
  friend constexpr bool operator==(node_text const& a, Text const& b) noexcept {
    return std::string_view{a} == detail::text_of_key(b);
  }
  template <class Text>
    requires std::convertible_to<Text const&, std::string_view>
  friend constexpr std::strong_ordering operator<=>(node_text const& a, Text const& b) noexcept {
    return std::string_view{a} <=> detail::text_of_key(b);
  }
  /// To any stream that takes a std::string_view.
  template <class Stream>
  friend auto operator<<(Stream& out, node_text const& text)
      -> decltype(out << std::string_view{}) {
    return out << std::string_view{text};
  }

 private:
  static constexpr std::size_t room = 15;

  constexpr void copy(std::string_view text) {
    text_.size = text.size();
    char* to = text_.here;
    if (text.size() > room) {
      text_.elsewhere = to = new char[text.size()];
      text_.owned = true;
    }
    text.copy(to, text.size());
  }

  struct characters {
    std::size_t size = 0;
    char const* elsewhere = nullptr;  // null: they are here
    bool owned = false;               // what is elsewhere
    char here[room] = {};
  };
  characters text_;
};

}  // namespace synod::inline SYNOD_ABI
