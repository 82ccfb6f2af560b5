// SPDX-License-Identifier: BSL-1.0
// Which version of a machine all nodes of a service have, as they tell each other through the log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/schema.hpp"

namespace synod::inline SYNOD_ABI {

/// The members of a struct, by what their bytes look like.
struct struct_layout {
  bool is_retired = false;  ///< nobody uses it any more: any node may know less
  std::vector<std::uint32_t> members;

  /// Whether one has only got further members at its end.
  bool agrees_with(struct_layout const& other) const noexcept {
    std::size_t const both = std::min(members.size(), other.members.size());
    return is_retired || other.is_retired ||
           std::equal(members.begin(), members.begin() + static_cast<std::ptrdiff_t>(both),
                      other.members.begin());
  }
  bool covers(struct_layout const& other) const noexcept {
    return is_retired || (!other.is_retired && members.size() >= other.members.size());
  }
};

/// The place of the first call that both lists have, and with other types.
inline std::optional<std::size_t> first_difference(std::vector<struct_layout> const& a,
                                                   std::vector<struct_layout> const& b) noexcept {
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    if (!a[i].agrees_with(b[i])) return i;
  }
  return std::nullopt;
}

/// What a program knows of a machine.
struct machine_version {
  std::uint32_t rules = 0;  ///< the machine's own `version`, if it has one
  struct_layout state;  ///< after the members, it has the exact types of the state and the calls
  std::vector<struct_layout> calls;

  bool empty() const noexcept { return layout().members.empty() && calls.empty(); }
  bool covers(machine_version const& other) const noexcept {
    return rules >= other.rules && layout().covers(other.layout()) &&
           calls.size() >= other.calls.size() &&
           std::equal(other.calls.begin(), other.calls.end(), calls.begin(),
                      [](auto const& theirs, auto const& mine) { return mine.covers(theirs); });
  }
  /// Whether each can read what the other writes, as far as it knows it.
  bool agrees_with(machine_version const& other) const noexcept {
    bool const have_schemas = layout().schema && other.layout().schema;
    return layout().agrees_with(other.layout()) &&
           (have_schemas || !first_difference(calls, other.calls));
  }
  /// Whether it covers the other, and has its names too. A new name keeps no program out.
  bool records(machine_version const& other) const noexcept {
    return covers(other) &&
           detail::names_in_version(*this).includes(detail::names_in_version(other));
  }
  bool has_names() const noexcept { return static_cast<bool>(detail::names_in_version(*this)); }
  /// Whether the node that has announced it holds upgrades.
  bool is_held() const noexcept { return detail::names_in_version(*this).is_held(); }
  void hold() noexcept {
    detail::set_flag(*this, layout().schema.next(), detail::name_table::held_flag);
  }
  /// What both know.
  template <int = 0>  // so that only its callers compile it
  void lower_to(machine_version const& other) {
    rules = std::min(rules, other.rules);
    if (state.members != other.state.members) state.members = layout().common_with(other.layout());
    calls.resize(std::min(calls.size(), other.calls.size()));
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (calls[i].covers(other.calls[i])) calls[i] = other.calls[i];
    }
  }

 private:
  detail::state_layout layout() const noexcept { return detail::state_layout{state.members}; }
};

struct node_version {
  node_id node;
  machine_version known;
};
/// What a node says into the log; `version_announcer` decides when.
struct version_announcement {
  node_version of;
  std::vector<node_id> nodes;  ///< of the service
};

namespace detail {
/// `versions` has that of the machine, and then those of its parts.
template <int = 0>  // so that only its callers compile it
std::vector<std::byte> announcement_of(node_id from, std::vector<node_id> nodes,
                                       std::vector<machine_version> const& versions) {
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, announcement_number,
                          version_announcement{{from, versions.front()}, std::move(nodes)});
  for (std::size_t n = 1; n < versions.size(); ++n) machine::detail::append(bytes, versions[n]);
  return bytes;
}
}  // namespace detail

/// Replicated state: the same on all nodes after the same entries of the log.
struct agreed_version {
  /// What every node knows; nothing, before any of them has said what it does. It never falls, so
  /// that a node with an older program cannot come back.
  machine_version in_force;
  std::vector<node_version> heard;  ///< of each node the last

  /// Whether some node has retired that call: then no node executes it any more.
  bool is_retired(std::size_t call) const noexcept {
    auto const in = [&](machine_version const& known) {
      return call < known.calls.size() && known.calls[call].is_retired;
    };
    for (node_version const& each : heard) {
      if (in(each.known)) return true;
    }
    return in(in_force);
  }

  /// `is_first`: nobody has said anything in this log before, so this node decides.
  template <int = 0>  // so that only its callers compile it
  void hear(version_announcement const& news, bool is_first) {
    std::erase_if(heard, [&](node_version const& each) {
      return each.node == news.of.node ||
             std::find(news.nodes.begin(), news.nodes.end(), each.node) == news.nodes.end();
    });
    heard.push_back(news.of);
    if (is_first) in_force = news.of.known;
    if (heard.size() < news.nodes.size()) return;
    machine_version all = news.of.known;
    for (node_version const& each : heard) all.lower_to(each.known);
    if (!all.covers(in_force) || !all.agrees_with(in_force)) return;
    detail::type_view before = detail::schema_of(in_force).child(1);
    for (detail::type_view call = detail::schema_of(all).child(1); call && before;
         call = call.next(), before = before.next()) {
      if (detail::has_grown(before) || detail::has_larger_struct(call, before))
        detail::set_flag(all, call, 1);
    }
    in_force = all;
  }
};

}  // namespace synod::inline SYNOD_ABI
