// SPDX-License-Identifier: BSL-1.0
// The stored form of a type, and how two are compared. docs/stored-formats.md has the encoding.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// These numbers are stored.
enum class type_kind : std::uint8_t {
  any,  ///< unknown, such as that of a retired call; it matches every type
  boolean,
  character,
  integer,
  natural,
  floating,
  identifier,
  bytes,
  optional,
  sequence,
  collection,  ///< filled by `insert`. Width 1: by ordered keys; 2: by hashed keys
  record,      ///< may get further children; for its width, see `has_grown`
  part,
  open,     ///< a call, a response or a state; it tells how many of its children it has
  variant,  ///< may get further children
  // These have an amount.
  enumeration = 16,  ///< its last value, which may grow
  bounded,           ///< the capacity, which may grow
  array,             ///< the length
  time,              ///< the period. Width 1: a point in time; 2: of a steady clock
  ancestor,          ///< the type that encloses it, or one so many levels further out
};

using type_words = std::vector<std::uint32_t>;

/// Append the children, and pass the result to `end_type`.
inline std::size_t begin_type(type_words& out, type_kind kind, std::uint32_t width = 0,
                              std::uint64_t amount = 0) {
  std::size_t const start = out.size();
  out.resize(start + (kind < type_kind::enumeration ? 1 : 3));
  out[start] = static_cast<std::uint32_t>(kind) | width << 5;
  if (kind < type_kind::enumeration) return start;
  out[start + 1] = static_cast<std::uint32_t>(amount);
  out[start + 2] = static_cast<std::uint32_t>(amount >> 32);
  return start;
}
inline void end_type(type_words& out, std::size_t start) noexcept {
  out[start] |= static_cast<std::uint32_t>(out.size() - start) << 10;
}

/// A type and its later siblings. It is empty after the last one, and for malformed words.
class type_view {
 public:
  /// Bounds the recursion on malformed words.
  static constexpr int max_depth = 1024;

  type_view() = default;
  explicit type_view(std::span<std::uint32_t const> all) noexcept : words_(all) {
    if (size() < head_size() || size() > all.size()) words_ = {};
  }

  explicit operator bool() const noexcept { return !words_.empty(); }
  type_kind kind() const noexcept { return static_cast<type_kind>(head() & 31); }
  std::uint32_t width() const noexcept { return head() >> 5 & 31; }
  std::uint64_t amount() const noexcept {
    return head_size() == 1 ? 0 : words_[1] | std::uint64_t{words_[2]} << 32;
  }
  std::span<std::uint32_t const> words() const noexcept { return words_.first(size()); }

  type_view next() const noexcept { return type_view{words_.subspan(size())}; }
  type_view child(std::uint64_t place = 0) const noexcept {
    type_view found = *this ? type_view{words().subspan(head_size())} : *this;
    for (; found && place != 0; --place) found = found.next();
    return found;
  }
  std::size_t children() const noexcept {
    std::size_t count = 0;
    for (type_view each = child(); each; each = each.next()) ++count;
    return count;
  }

  friend bool operator==(type_view a, type_view b) noexcept {
    return a.size() == b.size() &&
           std::equal(a.words_.data(), a.words_.data() + a.size(), b.words_.data());
  }

 private:
  std::uint32_t head() const noexcept { return words_.empty() ? 0 : words_[0]; }
  std::size_t size() const noexcept { return head() >> 10; }
  std::size_t head_size() const noexcept { return kind() < type_kind::enumeration ? 1 : 3; }

  std::span<std::uint32_t const> words_;
};

/// How a type relates to another, from best to worst.
enum class type_match : std::uint8_t {
  covers,    ///< it has all values of the other
  lacks,     ///< the other has further members, alternatives or enumerators
  conflicts  ///< the same bytes mean something else
};

/// Without regard to the children's types.
inline type_match match_outside(type_view own, type_view other) noexcept {
  type_kind const kind = own.kind();
  if (kind != other.kind() || (kind != type_kind::record && own.width() != other.width()))
    return type_match::conflicts;
  if (own.amount() == other.amount() && own.children() == other.children())
    return type_match::covers;
  if (kind != type_kind::record && (kind < type_kind::open || kind > type_kind::bounded))
    return type_match::conflicts;
  return own.amount() < other.amount() || own.children() < other.children() ? type_match::lacks
                                                                            : type_match::covers;
}

inline type_match match_types(type_view own, type_view other, int depth = 0) noexcept {
  if (own.kind() == type_kind::any || other.kind() == type_kind::any || own == other)
    return type_match::covers;
  type_match worst =
      depth < type_view::max_depth ? match_outside(own, other) : type_match::conflicts;
  for (own = own.child(), other = other.child(); own && other && worst != type_match::conflicts;
       own = own.next(), other = other.next()) {
    if (type_match const inner = match_types(own, other, depth + 1); inner > worst) worst = inner;
  }
  return worst;
}

/// Whether a nested struct of `a` has more members than the one at the same place in `b`.
inline bool has_larger_struct(type_view a, type_view b, int depth = 0) noexcept {
  if (a.kind() != b.kind() || a == b || depth == type_view::max_depth) return false;
  bool const is_struct = a.kind() == type_kind::record;
  for (a = a.child(), b = b.child(); a && b; a = a.next(), b = b.next()) {
    if (has_larger_struct(a, b, depth + 1)) return true;
  }
  return is_struct && a;
}
inline bool structs_differ(type_view a, type_view b) noexcept {
  return has_larger_struct(a, b) || has_larger_struct(b, a);
}
inline bool has_struct(type_view type, int depth = 0) noexcept {
  for (type_view each = type.child(); each && depth < type_view::max_depth; each = each.next()) {
    if (has_struct(each, depth + 1)) return true;
  }
  return type.kind() == type_kind::record;
}

/// `own`, without the members of nested structs that `other` lacks.
inline void append_narrowed_type(type_words& out, type_view own, type_view other) {
  if (own.kind() != other.kind()) other = {};
  std::size_t const start = begin_type(out, own.kind(), own.width(), own.amount());
  bool const is_limited = other && own.kind() == type_kind::record;
  for (own = own.child(), other = other.child(); own && (other || !is_limited);
       own = own.next(), other = other.next())
    append_narrowed_type(out, own, other);
  end_type(out, start);
}

/// What both have. Where they conflict, it follows `a`.
inline void append_common_type(type_words& out, type_view a, type_view b, int depth = 0) {
  if (a.kind() == type_kind::any) a = b;
  if (match_outside(a, b) == type_match::conflicts) b = a;
  std::size_t const start = begin_type(out, a.kind(), a.width(), std::min(a.amount(), b.amount()));
  for (a = a.child(), b = b.child(); a && b && depth < type_view::max_depth;
       a = a.next(), b = b.next())
    append_common_type(out, a, b, depth + 1);
  end_type(out, start);
}

}  // namespace synod::inline SYNOD_ABI::detail
