// SPDX-License-Identifier: BSL-1.0
// Names the call and the member in which a program differs from a cluster.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/program_types.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// For an `error`, which does not own its text. The last 32 texts stay valid.
inline char const* kept_text(std::string const& text) noexcept {
  static char slots[32][768];
  static std::size_t count = 0;
  auto& slot = slots[SYNOD_REFCOUNT_INCREMENT(count) % 32];
  slot[text.copy(slot, sizeof slot - 1)] = 0;
  return slot;
}

inline std::string type_text(type_view type) {
  std::string const bits = std::to_string(8 * type.width());
  std::string const children = std::to_string(type.children());
  std::uint64_t const amount = type.amount();
  switch (type.kind()) {
    case type_kind::boolean: return "bool";
    case type_kind::character: return type.width() == 1 ? "char" : "wchar_t";
    case type_kind::integer: return "int" + bits;
    case type_kind::natural: return "uint" + bits;
    case type_kind::floating: return type.width() == 4 ? "float" : "double";
    case type_kind::identifier: return "an ID";
    case type_kind::bytes: return "a string";
    case type_kind::optional: return "an optional";
    case type_kind::sequence: return "a vector";
    case type_kind::collection:
      return type.width() == 0   ? "a list"
             : type.width() == 1 ? "a map or set"
                                 : "an unordered map or set";
    case type_kind::record:
    case type_kind::open: return "a " + children + "-member struct";
    case type_kind::part: return "a part";
    case type_kind::variant: return "a " + children + "-way variant";
    case type_kind::enumeration: return "an enum" + bits + " up to " + std::to_string(amount);
    case type_kind::bounded: return "a fixed_vector of " + std::to_string(amount);
    case type_kind::array: return "an array of " + std::to_string(amount);
    case type_kind::time:
      return (type.width() == 0   ? "a duration in "
              : type.width() == 1 ? "a time in "
                                  : "a steady time in ") +
             std::to_string(amount >> 32) + "/" + std::to_string(amount & UINT32_MAX) + " s";
    default: return "a recursive type";
  }
}

/// Descends to the first child that is `worst`, and returns its place.
inline std::size_t enter_mismatch(type_view& own, type_view& other, type_match worst) noexcept {
  std::size_t place = 0;
  for (own = own.child(), other = other.child(); own && match_types(own, other) != worst; ++place)
    own = own.next(), other = other.next();
  return place;
}

inline std::string call_text(program_types types, std::size_t list, std::size_t place) {
  std::string text = "call " + std::to_string(list * numbers_per_list + place);
  if (list < types.size() && place < types[list].calls.size()) {
    if (auto const name = types[list].calls[place].name) text.append(" (").append(name()) += ')';
  }
  return text;
}
inline std::string state_text(std::size_t list) {
  return list == 0 ? "the state" : "the state of part " + std::to_string(list);
}

inline std::string moved_name_text(moved_name const& moved, program_types types, std::size_t list) {
  std::size_t const first = moved.own.is_call() ? 0 : 1;
  auto const place_text = [&](name_entry at) { return std::to_string(at.position() + first); };
  std::vector<own_name> names;
  if (list < types.size()) names = name_collector{types[list]}.names;
  auto const find = [&](std::uint32_t key) {
    return std::find_if(names.begin(), names.end(),
                        [&](own_name const& each) { return each.entry.key == key; });
  };
  auto const own = find(moved.own.key);
  if (own == names.end()) {
    return std::string{moved.own.is_call() ? "a call" : "a member or enumerator"} +
           " has moved from position " + place_text(moved.theirs) + " to " + place_text(moved.own);
  }
  std::string text = std::string{own->kind} + " `" + std::string{own->text} + "`";
  if (!moved.own.is_call())
    text += " in " + (own->item == 0 ? state_text(list)
                                     : call_text(types, list, own->item - 1) + " or its response");
  text += " has moved from position " + place_text(moved.theirs) + " to " + place_text(moved.own);
  for (own_name const& each : names) {
    if (each.list != own->list) continue;
    if (each.entry.place == moved.theirs.place)
      text += ", and `" + std::string{each.text} + "` has taken its place";
  }
  return text;
}

/// How to make the change that the cluster rejects.
inline std::string remedy_for(type_view own, type_view other) {
  if (find_moved_name(own, other)) {
    return "restore the order, and append what is new, under a name that the cluster does not know";
  }
  if (find_undescribable_call(own, other)) return "append a call that is a struct";
  if (match_types(own.child(), other.child()) == type_match::conflicts) {
    return "members may only be appended: keep this one, append one of the new type, raise "
           "`version`, and convert in `migrate`";
  }
  return "members may only be appended: add a new call instead";
}

/// `own` is the schema of `types[list]`, if there is that list. Empty if it covers `other`.
inline std::string schema_mismatch(type_view own, type_view other, program_types types,
                                   std::size_t list) {
  if (auto const moved = find_moved_name(own, other)) return moved_name_text(*moved, types, list);
  type_match const worst = match_types(own, other);
  if (auto const call = find_undescribable_call(own, other); call && worst != type_match::conflicts)
    return call_text(types, list, *call) + " is no struct, so the structs in it cannot grow";
  if (worst == type_match::covers) return {};
  if (match_outside(own, other) == worst)
    return call_text({}, list, own.children() - 1) + " is missing here";
  std::size_t const item = enter_mismatch(own, other, worst);
  std::string subject = item == 0 ? state_text(list) : call_text(types, list, item - 1);
  type_node const* node = list < types.size() ? types[list].state : nullptr;
  if (item != 0) {
    if (!own || match_outside(own, other) == worst) return subject;
    std::size_t const role = enter_mismatch(own, other, worst);
    if (role != 0)
      subject.insert(0, role == 1 ? "the response to " : "the response of `prepare` to ");
    node = own && list < types.size() ? types[list].calls[item - 1].roles[role] : nullptr;
  }
  std::string path;
  while (own && match_outside(own, other) != worst) {
    type_kind const kind = own.kind();
    std::size_t const place = enter_mismatch(own, other, worst);
    if (!own || (node != nullptr && node->kind == type_kind::time)) node = nullptr;
    if (kind == type_kind::open || kind == type_kind::record || kind == type_kind::variant) {
      path += path.empty() ? "member " : ".";
      auto const names = node != nullptr ? names_of(*node) : std::vector<std::string_view>{};
      path += place < names.size() && !names[place].empty() ? std::string{names[place]}
                                                            : std::to_string(place + 1);
    }
    if (node != nullptr) node = node->children[place];
  }
  if (!path.empty()) path += " of ";
  return path + subject + " is " + type_text(own) + " here, but " + type_text(other) +
         " in the cluster";
}

/// As `schema_mismatch`, but also for a cluster that has no schema. It begins with a colon.
inline std::string version_mismatch(machine_version const& own, machine_version const& other,
                                    program_types types, std::size_t list) {
  std::string text = schema_mismatch(schema_of(own), schema_of(other), types, list);
  for (std::size_t item = 0; text.empty() && item <= own.calls.size() && item <= other.calls.size();
       ++item) {
    auto const mine = state_layout{(item == 0 ? own.state : own.calls[item - 1]).members}.members;
    auto const theirs =
        state_layout{(item == 0 ? other.state : other.calls[item - 1]).members}.members;
    std::size_t same = 0;
    while (same < mine.size() && same < theirs.size() && mine[same] == theirs[same]) ++same;
    if (same == mine.size() || same == theirs.size()) continue;
    text = "member " + std::to_string(same + 1) + " of " +
           (item == 0 ? state_text(list) : call_text(types, list, item - 1)) +
           " has another type in the cluster";
  }
  return text.empty() ? text : text.insert(0, ": ");
}

}  // namespace synod::inline SYNOD_ABI::detail
