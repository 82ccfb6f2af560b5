// SPDX-License-Identifier: BSL-1.0
// The names of a schema's calls, members, alternatives and enumerators. They are stored as hashes,
// each with its position, so that a later program notices one that has moved.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/reflect/detail/type_node.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Where a name stands. The `key` is a hash of the name, and of the positions that lead to its
/// list.
struct name_entry {
  static constexpr std::uint32_t call_bit = 1U << 31;
  std::uint32_t key = 0;
  std::uint32_t place = 0;  ///< from 0; that of a call has `call_bit`

  bool is_call() const noexcept { return (place & call_bit) != 0; }
  std::size_t position() const noexcept { return place & ~call_bit; }
};

/// A name of this program.
struct own_name {
  name_entry entry;
  std::uint64_t list = 0;  ///< the same for its siblings
  std::string_view text;
  char const* kind = "";  ///< such as "member"
  std::size_t item = 0;   ///< 0: in the state; otherwise in this call, from 1
};

/// Lists the names of a machine or a part.
class name_collector {
 public:
  explicit name_collector(list_description const& list) {
    if (list.state != nullptr) visit(*list.state, 0, nullptr);
    std::vector<std::string_view> calls;
    for (call_description const& call : list.calls) {
      ++item_;
      for (std::size_t role = 0; role < 3; ++role) {
        if (call.roles[role] != nullptr)
          visit(*call.roles[role], below(below(1, item_), role), nullptr);
      }
      std::string_view const type = call.name != nullptr ? call.name() : "";
      bool const is_named = !type.empty() && call.roles[0]->is_open && !type.starts_with("std::");
      calls.push_back(is_named ? last_identifier(type) : "");
    }
    add(calls, 1, "call", name_entry::call_bit);
  }

  std::vector<own_name> names;

 private:
  static std::uint64_t below(std::uint64_t list, std::uint64_t step) noexcept {
    return mix64(mix64(list + 1) ^ step);
  }

  void visit(type_node const& node, std::uint64_t list, node_path const* outer) {
    for (node_path const* each = outer; each != nullptr; each = each->outer) {
      if (each->node == &node) return;
    }
    add(names_of(node), list,
        node.kind == type_kind::enumeration ? "enumerator"
        : node.kind == type_kind::variant   ? "alternative"
                                            : "member");
    node_path const path{&node, outer};
    for (std::size_t place = 0; node.children != nullptr && node.children[place] != nullptr;
         ++place)
      visit(*node.children[place], below(list, place), &path);
  }

  /// Leaves out a name that occurs twice, as it may in two namespaces.
  void add(std::vector<std::string_view> const& siblings, std::uint64_t list, char const* kind,
           std::uint32_t mark = 0) {
    for (std::uint32_t place = 0; place < siblings.size(); ++place) {
      std::string_view const text = siblings[place];
      if (text.empty() || std::count(siblings.begin(), siblings.end(), text) != 1) continue;
      std::uint64_t key = list;
      for (char const each : text) key = below(key, static_cast<unsigned char>(each));
      names.push_back({{static_cast<std::uint32_t>(key), place | mark}, list, text, kind, item_});
    }
  }

  std::size_t item_ = 0;
};

/// The stored names: a pseudo-type after the schema, with two words for each entry, sorted by key.
/// Its width has flags.
class name_table {
 public:
  static constexpr std::uint32_t held_flag = 1;

  /// Empty for a schema without names, as release 0.3.0 wrote it.
  explicit name_table(type_view schema) noexcept : stored_(schema.next()) {}

  explicit operator bool() const noexcept { return static_cast<bool>(stored_); }
  /// The node that has announced these names holds upgrades.
  bool is_held() const noexcept { return (stored_.width() & held_flag) != 0; }

  static void append(type_words& out, list_description const& list) {
    std::vector<std::uint64_t> all;
    for (own_name const& each : name_collector{list}.names)
      all.push_back(std::uint64_t{each.entry.key} << 32 | each.entry.place);
    std::sort(all.begin(), all.end());
    std::size_t const start = begin_type(out, type_kind::any);
    for (std::size_t i = 0; i < all.size(); ++i) {
      auto const key = static_cast<std::uint32_t>(all[i] >> 32);
      bool const collides =
          (i != 0 && all[i - 1] >> 32 == key) || (i + 1 < all.size() && all[i + 1] >> 32 == key);
      if (!collides) out.insert(out.end(), {key, static_cast<std::uint32_t>(all[i])});
    }
    end_type(out, start);
  }
  /// The entries that both have; nothing unless both have a table.
  void append_common(type_words& out, name_table const& other) const {
    if (!*this || !other) return;
    std::size_t const start = begin_type(out, type_kind::any);
    for_each_shared(other, [&](name_entry own, name_entry theirs) {
      if (own.place == theirs.place) out.insert(out.end(), {own.key, own.place});
    });
    end_type(out, start);
  }

  /// Whether it has all that `other` has.
  bool includes(name_table const& other) const noexcept {
    if (!other || !*this) return !other;
    std::size_t same = 0;
    for_each_shared(other,
                    [&](name_entry own, name_entry theirs) { same += own.place == theirs.place; });
    return same == other.size();
  }
  /// `visit(own, theirs)` for each key that both have.
  void for_each_shared(name_table const& other, auto const& visit) const {
    for (std::size_t i = 0, j = 0; i < size() && j < other.size();) {
      name_entry const own = at(i);
      name_entry const theirs = other.at(j);
      if (own.key == theirs.key) visit(own, theirs);
      i += own.key <= theirs.key ? 1 : 0;
      j += theirs.key <= own.key ? 1 : 0;
    }
  }

 private:
  std::size_t size() const noexcept { return stored_ ? (stored_.words().size() - 1) / 2 : 0; }
  name_entry at(std::size_t i) const noexcept {
    return {stored_.words()[1 + 2 * i], stored_.words()[2 + 2 * i]};
  }

  type_view stored_;
};

struct moved_name {
  name_entry own;
  name_entry theirs;
};

/// A name that stands elsewhere in the other schema: a call if there is one, or else the first by
/// position. A new call may take the name of a retired one.
inline std::optional<moved_name> find_moved_name(type_view own, type_view other) noexcept {
  auto const is_retired = [](type_view schema, name_entry call) {
    type_view const found = schema.child(1 + call.position());
    return found && found.child().kind() == type_kind::any;
  };
  auto const rank = [](name_entry one) { return one.place ^ name_entry::call_bit; };
  std::optional<moved_name> found;
  name_table{own}.for_each_shared(name_table{other}, [&](name_entry mine, name_entry theirs) {
    if (mine.place == theirs.place || mine.is_call() != theirs.is_call()) return;
    if (mine.is_call() && (is_retired(own, theirs) || is_retired(other, mine))) return;
    if (!found || rank(mine) < rank(found->own)) found = {mine, theirs};
  });
  return found;
}

}  // namespace synod::inline SYNOD_ABI::detail
