// SPDX-License-Identifier: BSL-1.0
// The exact types of a machine or part. They follow the members in the layout of its state, so they
// are agreed on and stored with that layout (docs/decisions/0037).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The children of a call in a schema.
enum class call_role : std::uint8_t { request, response, vote };

/// Splits the `members` of a state's layout.
struct state_layout {
  static constexpr std::uint32_t mark = 0x31484353;  // "SCH1"

  std::span<std::uint32_t const> members;
  /// Empty in data that was stored before protocol 10. Its children are the state, and then the
  /// calls.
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
    for (std::size_t i = 0; i < members.size() && i < other.members.size(); ++i) {
      if (members[i] != other.members[i]) return false;
    }
    return match_types(schema, other.schema) != type_match::conflicts;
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
/// The same types as they were stored before protocol 10.
void drop_schema(auto& version) {
  version.state.members.resize(state_layout{version.state.members}.members.size());
}

inline type_view type_of_call(type_view schema, std::size_t place,
                              call_role role = call_role::request) noexcept {
  return schema.child(1 + place).child(static_cast<std::uint64_t>(role));
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
