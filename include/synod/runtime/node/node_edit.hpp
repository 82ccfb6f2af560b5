// SPDX-License-Identifier: BSL-1.0
// Parses changes to the settings of nodes: "1/zone=a/weight=2,2=10.0.0.9:7379/learner".
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// What an entry omits stays as it is.
struct node_edit {
  node_id node;
  std::optional<adapters::peer_address> address;
  std::optional<std::string> zone;
  std::optional<std::uint32_t> weight;
  std::optional<bool> is_learner;
  std::optional<std::uint8_t> priority;

  bool needs_shards() const noexcept { return zone || weight; }
  bool needs_one_group() const noexcept { return is_learner || priority; }
};

template <class Number>
bool read_number_within(std::string_view text, Number least, Number most, Number& into) {
  char const* const first = text.data();
  auto const [end, wrong] = std::from_chars(first, first + text.size(), into);
  return wrong == std::errc{} && end == first + text.size() && least <= into && into <= most;
}

/// Returns the error, if any, like the next.
inline std::optional<std::string> read_setting(std::string_view text, node_edit& into) {
  std::string_view const value = text.substr(text.find('=') + 1);
  if (text.starts_with("zone=") && !into.zone) {
    into.zone = value;
    if (value.size() > 63 || std::ranges::any_of(value, [](unsigned char c) { return c <= ' '; }))
      return "a zone has at most 63 printable characters";
  } else if (text.starts_with("weight=") && !into.weight) {
    if (!read_number_within<std::uint32_t>(value, 1, 100, into.weight.emplace()))
      return "a weight is an integer from 1 to 100";
  } else if (text.starts_with("priority=") && !into.priority) {
    if (!read_number_within<std::uint8_t>(value, 0, 9, into.priority.emplace()))
      return "a priority is an integer from 0 to 9";
  } else if ((text == "learner" || text == "voter") && !into.is_learner) {
    into.is_learner = text == "learner";
  } else {
    return "expected /zone=NAME, /weight=N, /priority=N, /learner or /voter, each at most once";
  }
  return std::nullopt;
}

inline std::optional<std::string> parse_node_edits(std::string_view list,
                                                   std::vector<node_edit>& edits) {
  return adapters::detail::read_entries(
      list, [&](std::string_view entry) -> std::optional<std::string> {
        if (edits.size() == 1000) return "more than 1000 nodes";
        node_edit edit;
        std::size_t slash = entry.find('/');
        std::string_view const head = entry.substr(0, slash);
        if (head.find('=') != head.npos) {
          adapters::peer_location moved;
          if (auto wrong = adapters::detail::read_peer(head, moved)) return wrong;
          if (moved.at.port == 0) return "port 0: the other nodes must know the port";
          edit.node = moved.node;
          edit.address = moved.at;
        } else if (slash == entry.npos ||
                   !read_number_within<std::uint64_t>(head, 1, UINT64_MAX, edit.node.value)) {
          return "expected ID=HOST:PORT or ID/SETTING";
        }
        while (slash != entry.npos) {
          entry.remove_prefix(slash + 1);
          slash = entry.find('/');
          if (auto wrong = read_setting(entry.substr(0, slash), edit)) return wrong;
        }
        if (std::ranges::count(edits, edit.node, &node_edit::node) != 0)
          return "the ID is given twice";
        edits.push_back(edit);
        return std::nullopt;
      });
}

}  // namespace synod::inline SYNOD_ABI::runtime
