// SPDX-License-Identifier: BSL-1.0
// The exact types of a machine or part. They follow the members in the layout of its state, so they
// are agreed on and stored with that layout (docs/internals.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/schema_names.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The children of a call in a schema.
enum class call_role : std::uint8_t { request, response, vote };

/// Of the roles of a call in force: some nested struct had fewer members in an earlier version.
inline bool has_grown(type_view call) noexcept { return call.width() != 0; }

/// A call that is no struct cannot be described, so the structs in it and its response are fixed.
inline std::optional<std::size_t> find_undescribable_call(type_view a, type_view b) noexcept {
  std::size_t place = 0;
  for (a = a.child(1), b = b.child(1); a && b; a = a.next(), b = b.next(), ++place) {
    if (a.child().kind() != type_kind::open && structs_differ(a, b)) return place;
  }
  return std::nullopt;
}

/// Whether the same bytes mean something else by the two schemas.
inline bool schemas_conflict(type_view a, type_view b) noexcept {
  return match_types(a, b) == type_match::conflicts || find_moved_name(a, b) ||
         find_undescribable_call(a, b);
}

/// Splits the `members` of a state's layout.
struct state_layout {
  static constexpr std::uint32_t mark = 0x31484353;  // "SCH1"

  std::span<std::uint32_t const> members;
  /// Empty in data that was stored before protocol 10. Its children are the state, and then the
  /// calls. The `name_table` follows it.
  type_view schema;

  explicit state_layout(std::span<std::uint32_t const> all) noexcept : members(all) {
    if (all.size() < 3 || all.back() != mark || all[all.size() - 2] > all.size() - 3) return;
    members = all.first(all[all.size() - 2]);
    schema = type_view{all.first(all.size() - 2).subspan(members.size())};
  }
  /// After so many members and the schema.
  static void end(type_words& out, std::size_t count) {
    out.push_back(static_cast<std::uint32_t>(count));
    out.push_back(std::uint32_t{mark});
  }

  bool agrees_with(state_layout const& other) const noexcept {
    if (schema && other.schema) return !schemas_conflict(schema, other.schema);
    for (std::size_t i = 0; i < members.size() && i < other.members.size(); ++i) {
      if (members[i] != other.members[i]) return false;
    }
    return true;
  }
  /// As with members, a conflict is a matter for `agrees_with`.
  bool covers(state_layout const& other) const noexcept {
    return members.size() >= other.members.size() && (schema || !other.schema) &&
           match_types(schema, other.schema) != type_match::lacks;
  }
  type_words common_with(state_layout const& other) const {
    auto const fewer = members.size() < other.members.size() ? members : other.members;
    type_words common(fewer.begin(), fewer.end());
    if (!schema || !other.schema) return common;
    append_common_type(common, other.schema, schema);
    name_table{schema}.append_common(common, name_table{other.schema});
    end(common, fewer.size());
    return common;
  }
};

/// The response to an announcement once a schema is in force. Before, it lacks the last byte.
inline constexpr std::uint8_t schema_response[] = {1, 0, 1};

/// Of a `machine_version`.
type_view schema_of(auto const& version) noexcept {
  return state_layout{version.state.members}.schema;
}
name_table names_in_version(auto const& version) noexcept { return name_table{schema_of(version)}; }
/// Sets a bit in the width of a type of the version's own words.
void set_flag(auto& version, type_view type, std::uint32_t flag) noexcept {
  type_words& words = version.state.members;
  if (type) words[static_cast<std::size_t>(type.words().data() - words.data())] |= flag << 5;
}
/// The same types as they were stored before protocol 11.
void drop_names(auto& version) {
  state_layout const layout{version.state.members};
  if (!layout.schema) return;
  std::size_t const count = layout.members.size();
  version.state.members.resize(count + layout.schema.words().size());
  state_layout::end(version.state.members, count);
}
/// The same types as they were stored before protocol 10.
void drop_schema(auto& version) {
  version.state.members.resize(state_layout{version.state.members}.members.size());
}

inline type_view type_of_call(type_view schema, std::size_t place,
                              call_role role = call_role::request) noexcept {
  return schema.child(1 + place).child(static_cast<std::uint64_t>(role));
}

}  // namespace synod::inline SYNOD_ABI::detail
