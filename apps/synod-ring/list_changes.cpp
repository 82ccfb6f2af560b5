// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-ring/list_changes.hpp"

#include <cstddef>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "apps/synod-ring/node_row.hpp"
#include "apps/text/escape.hpp"
#include "apps/tool/files.hpp"

namespace synod_ring {
namespace {

synod::ring_node node_in_option(std::string const& option, std::string const& argument,
                                row_layout const& layout, bool needs_weight) {
  std::string const both = option + " " + text::excerpt(argument);
  table::csv_reader rows{text::from_memory(argument, both), ','};
  table::csv_row row;
  if (table::csv_row second; !rows.next(row) || rows.next(second))
    throw tool::bad_input{option + ": expected exactly one node"};
  if (needs_weight && row.fields.size() < 2)
    throw tool::bad_input{both + ": a weight is missing; write name,weight"};
  try {
    return node_of(row, layout);
  } catch (bad_row const& wrong) {
    throw tool::bad_input{option + ": " + wrong.cause};
  }
}

}  // namespace

std::vector<synod::ring_node> changed(std::vector<synod::ring_node> nodes,
                                      list_changes const& changes) {
  std::unordered_map<std::string, std::size_t> indices;
  for (std::size_t i = 0; i < nodes.size(); ++i) indices[std::string{nodes[i].name}] = i;
  auto const existing = [&](std::string const& option, std::string const& name) -> auto& {
    auto const found = indices.find(name);
    if (found == indices.end())
      throw tool::bad_input{option + ": there is no node " + text::excerpt(name)};
    return nodes[found->second];
  };

  for (auto const& name : changes.removed) {
    existing("--remove", name).weight = 0;  // erased below, in one pass
    indices.erase(name);
  }
  for (auto const& argument : changes.reweighted) {
    auto const node =
        node_in_option("--reweight", argument, {{column::name, column::weight}}, true);
    existing("--reweight", std::string{node.name}).weight = node.weight;
  }
  for (auto const& argument : changes.added) {
    auto node = node_in_option("--add", argument, {}, false);
    if (!indices.emplace(std::string{node.name}, nodes.size()).second) {
      throw tool::bad_input{"--add: there is a node " + text::excerpt(node.name) + " already"};
    }
    nodes.push_back(std::move(node));
  }
  std::erase_if(nodes, [](auto const& node) { return node.weight == 0; });
  if (nodes.empty()) throw tool::bad_input{"--remove: no node would be left"};
  return nodes;
}

}  // namespace synod_ring
