// SPDX-License-Identifier: BSL-1.0
// Reads past encoded values by their stored type, which need not be one of this program.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/type_node.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Accepts what `decode` accepts, but does not compare the keys of a collection.
class value_scanner {
 public:
  explicit value_scanner(std::span<std::byte const> bytes) noexcept : rest_(bytes) {}
  value_scanner(value_scanner const&) = delete;
  value_scanner& operator=(value_scanner const&) = delete;
  virtual ~value_scanner() = default;

  std::size_t left() const noexcept { return rest_.size(); }
  bool skip(type_view type) { return skip({type, {}, nullptr, nullptr}, 0, 0); }

 protected:
  struct path {
    type_view type;
    type_view target;       ///< for a `value_converter`; empty: the value stays as it is
    type_node const* node;  ///< of the target; may be null
    path const* outer;

    path below(type_view child, type_view target_child, std::size_t place) const noexcept {
      bool const has_node = node != nullptr && target_child;
      return {child, target_child, has_node ? node->children[place] : nullptr, this};
    }
  };

  // Called within a struct whose target has fewer members, or more.
  virtual void end_kept_members() {}
  virtual void end_dropped_members() {}
  virtual bool add_members(type_node const* /*node*/, std::size_t /*first*/) { return false; }
  static constexpr int max_containers = 64;  // as in `byte_reader`

  bool skip(path const& at, int depth, int containers) {
    type_view const type = at.type;
    std::uint64_t count = 1;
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
      case type_kind::time: return skip_members(at, depth + 1, containers);
      case type_kind::variant:
        return read(1, count) && (!at.target || at.target.child(count)) &&
               skip(at.below(type.child(count), at.target.child(count),
                             static_cast<std::size_t>(count)),
                    depth + 1, containers);
      case type_kind::ancestor: {
        path const* outer = at.outer;
        for (count = type.amount(); outer != nullptr && count != 0; --count) outer = outer->outer;
        return outer != nullptr &&
               skip(at.target ? *outer : path{outer->type, {}, nullptr, outer->outer}, depth + 1,
                    containers);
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
    path const element = at.below(type.child(), at.target.child(), 0);
    for (; count != 0; --count) {
      std::size_t const before = left();
      if (!skip(element, depth + 1, containers)) return false;
      // If one element is empty, all are. Only an array has such elements.
      if (left() == before && (!at.target || type.kind() != type_kind::array))
        return !at.target || count == 1;
    }
    return true;
  }

  bool skip_members(path const& at, int depth, int containers) {
    type_view member = at.type.child();
    type_view target = at.target.child();
    std::size_t place = 0;
    for (; member && (target || !at.target); member = member.next(), target = target.next()) {
      if (!skip(at.below(member, target, place++), depth, containers)) return false;
    }
    if (!member) return !target || add_members(at.node, place);
    end_kept_members();
    for (; member; member = member.next()) {
      if (!skip(at.below(member, {}, 0), depth, containers)) return false;
    }
    end_dropped_members();
    return true;
  }
  bool read(std::size_t bytes, std::uint64_t& number) noexcept {
    if (bytes > left()) return false;
    number = 0;
    for (std::size_t i = bytes; i-- != 0;)
      number = number << 8 | static_cast<std::uint64_t>(rest_[i]);
    return drop(bytes);
  }

 private:
  bool drop(std::uint64_t bytes) noexcept {
    if (bytes > left()) return false;
    rest_ = rest_.subspan(static_cast<std::size_t>(bytes));
    return true;
  }

  std::span<std::byte const> rest_;
};

}  // namespace synod::inline SYNOD_ABI::detail
