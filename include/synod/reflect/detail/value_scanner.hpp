// SPDX-License-Identifier: BSL-1.0
// Reads past encoded values by their stored type, which need not be one of this program.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Accepts what `decode` accepts, but does not compare the keys of a collection.
class value_scanner {
 public:
  explicit value_scanner(std::span<std::byte const> bytes) noexcept : rest_(bytes) {}

  std::size_t left() const noexcept { return rest_.size(); }
  bool skip(type_view type) noexcept { return skip({type, nullptr}, 0, 0); }

 private:
  struct path {
    type_view type;
    path const* outer;
  };
  static constexpr int max_containers = 64;  // as in `byte_reader`

  bool skip(path const& at, int depth, int containers) noexcept {
    type_view const type = at.type;
    std::uint64_t count = 1;
    type_view element = type.child();
    if (depth == type_view::max_depth) return false;
    switch (type.kind()) {
      case type_kind::boolean: return read(1, count) && count <= 1;
      case type_kind::enumeration: return read(type.width(), count) && count <= type.amount();
      case type_kind::character:
      case type_kind::integer:
      case type_kind::natural:
      case type_kind::floating:
      case type_kind::identifier: return drop(type.width());
      case type_kind::bytes: return containers < max_containers && read(4, count) && drop(count);
      case type_kind::record:
      case type_kind::time:
        while (element && skip({element, &at}, depth + 1, containers)) element = element.next();
        return !element;
      case type_kind::variant:
        return read(1, count) && skip({type.child(count), &at}, depth + 1, containers);
      case type_kind::ancestor: {
        path const* outer = at.outer;
        for (count = type.amount(); outer != nullptr && count != 0; --count) outer = outer->outer;
        return outer != nullptr && skip(*outer, depth + 1, containers);
      }
      case type_kind::optional:
        if (!read(1, count) || count > 1) return false;
        break;
      case type_kind::array: count = type.amount(); break;
      case type_kind::bounded:
        if (!read(4, count) || count > type.amount()) return false;
        break;
      case type_kind::sequence:
      case type_kind::collection:
        if (containers++ == max_containers || !read(4, count)) return false;
        break;
      default: return false;
    }
    for (std::size_t before = left() + 1; count != 0 && left() < before; --count) {
      before = left();  // if one element is empty, all are
      if (!skip({element, &at}, depth + 1, containers)) return false;
    }
    return true;
  }
  bool read(std::size_t bytes, std::uint64_t& number) noexcept {
    if (bytes > left()) return false;
    number = 0;
    for (std::size_t i = bytes; i-- != 0;)
      number = number << 8 | static_cast<std::uint64_t>(rest_[i]);
    return drop(bytes);
  }
  bool drop(std::uint64_t bytes) noexcept {
    if (bytes > left()) return false;
    rest_ = rest_.subspan(static_cast<std::size_t>(bytes));
    return true;
  }

  std::span<std::byte const> rest_;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
