// SPDX-License-Identifier: BSL-1.0
// The `machine_version` that a program derives from the types of a machine.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/detail/open_struct.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A `struct_layout` as a constant, so that it needs no function for each type.
struct constant_layout {
  bool is_retired = false;
  std::span<std::uint32_t const> members{};

  struct_layout copy() const { return {is_retired, {members.begin(), members.end()}}; }
};
template <class T>
inline constexpr auto layout_numbers_of = member_layouts<T>();
template <class T>
inline constexpr constant_layout layout_of{false, layout_numbers_of<T>};
template <>
inline constexpr constant_layout layout_of<retired>{true};

template <class... Calls>
std::vector<struct_layout> layouts_of(calls<Calls...>) {
  static constexpr std::array<constant_layout, sizeof...(Calls)> layouts{layout_of<Calls>...};
  std::vector<struct_layout> all;
  all.reserve(layouts.size());
  for (constant_layout const& each : layouts) all.push_back(each.copy());
  return all;
}

template <class Machine, class List>
machine_version version_known(List list) {
  return {declared_version<Machine>, layout_of<Machine>.copy(), layouts_of(list)};
}

inline void add_schemas(std::vector<machine_version>& known, program_types types) {
  for (std::size_t list = 0; list < known.size(); ++list) {
    type_words& words = known[list].state.members;
    std::size_t const members = words.size();
    append_schema(words, types[list]);
    name_table::append(words, types[list]);
    state_layout::end(words, members);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
