// SPDX-License-Identifier: BSL-1.0
// Parses "1=10.0.0.1:7379/zone=a/weight=2,2=...".
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/service/detail/service_error.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Returns the error, if any.
inline std::optional<std::string> parse_node_attribute(std::string_view name,
                                                       std::string_view value, map_node& node) {
  if (name == "zone=") {
    node.zone = value;
    if (!value.empty() && value.size() <= max_zone_bytes) return std::nullopt;
    return "a zone has 1 to " + std::to_string(max_zone_bytes) + " characters";
  }
  if (name != "weight=") return "only /zone=NAME and /weight=NUMBER may follow the address";
  char const* const first = value.data();
  char const* const end = first + value.size();
  node.weight = 0;
  bool const is_number = std::from_chars(first, end, node.weight).ptr == end;
  if (is_number && node.weight != 0 && node.weight <= max_node_weight) return std::nullopt;
  return "a weight is an integer from 1 to " + std::to_string(max_node_weight);
}

/// Returns the error, if any. `node` keeps its zone and weight unless the entry has them.
inline std::optional<std::string> parse_node(std::string_view entry, map_node& node,
                                             bool needs_port = true) {
  auto const is_forbidden = [](unsigned char c) { return c <= ' ' || c == ',' || c == ';'; };
  if (std::any_of(entry.begin(), entry.end(), is_forbidden))
    return "unexpected separator or control character";
  std::size_t slash = entry.find('/');
  adapters::peer_location peer;
  if (auto wrong = adapters::detail::read_peer(entry.substr(0, slash), peer)) return wrong;
  if (peer.node != node_of(peer.node)) return "a node ID must be below 2^32";
  if (needs_port && peer.at.port == 0) return "port 0: the other nodes must know the port";
  node.id = node.ring_name = peer.node;
  node.address = adapters::to_text(peer.at);
  if (node.address.size() > max_address_bytes) {
    return "an address has at most " + std::to_string(max_address_bytes) + " characters";
  }
  std::vector<std::string_view> seen;
  while (slash != entry.npos) {
    entry.remove_prefix(slash + 1);
    slash = entry.find('/');
    std::string_view const text = entry.substr(0, slash);
    std::string_view const name = text.substr(0, text.find('=') + 1);
    if (std::find(seen.begin(), seen.end(), name) != seen.end())
      return "an attribute is given twice";
    if (auto wrong = parse_node_attribute(name, text.substr(name.size()), node)) return wrong;
    seen.push_back(name);
  }
  return std::nullopt;
}

/// `nodes` is sorted by ID. A single node may have port 0.
inline maybe_error parse_nodes(std::string_view list, std::vector<map_node>& nodes) {
  nodes.clear();
  bool const has_several = list.find(',') != list.npos;
  auto const add = [&](std::string_view entry) -> std::optional<std::string> {
    if (nodes.size() == max_map_nodes)
      return "more than " + std::to_string(max_map_nodes) + " nodes";
    map_node node;
    if (auto wrong = parse_node(entry, node, has_several)) return wrong;
    for (map_node const& other : nodes) {
      if (other.id == node.id) return "the ID is given twice";
      if (other.address == node.address) return "the address is given twice";
    }
    nodes.push_back(std::move(node));
    return std::nullopt;
  };
  if (auto const wrong = adapters::detail::read_entries(list, add)) return service_error{*wrong};
  std::sort(nodes.begin(), nodes.end(),
            [](map_node const& a, map_node const& b) { return a.id < b.id; });
  return std::nullopt;
}

/// How the entries of `peers` differ from the map. An entry need not repeat a zone or a weight.
inline std::vector<std::string> disagreements(std::vector<map_node> const& peers,
                                              shard_map const& map) {
  std::vector<std::string> found;
  std::string id;
  auto const compare = [&](char const* setting, std::string const& given,
                           std::string const& actual) {
    if (given == actual) return;
    found.push_back("`peers` has " + id + setting + given + ", but the cluster has " + id +
                    setting + actual + "; correct `peers`, or run `synodctl members set " + id +
                    setting + given + "`");
  };
  for (map_node const& own : peers) {
    map_node const* const listed = map.find(own.id);
    if (listed == nullptr) continue;
    id = std::to_string(own.id.value);
    compare("=", own.address, listed->address);
    if (!own.zone.empty()) compare("/zone=", own.zone, listed->zone);
    if (own.weight != 1)
      compare("/weight=", std::to_string(own.weight), std::to_string(listed->weight));
  }
  return found;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
