// SPDX-License-Identifier: BSL-1.0
// Why a service is degraded, in the same words for the status page and for `admin::status`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Does nothing for an empty cause.
inline void add_cause(std::string& causes, std::string_view cause) {
  if (!cause.empty()) causes.append(causes.empty() ? "" : "; ").append(cause);
}

/// "nodes 2, 3 are down"; empty if there is no node.
inline std::string nodes_are(std::vector<std::uint64_t> const& nodes, char const* what) {
  constexpr std::size_t max_named = 8;
  if (nodes.empty()) return {};
  std::string text = nodes.size() == 1 ? "node " : "nodes ";
  for (std::size_t i = 0; i < nodes.size() && i < max_named; ++i)
    text.append(i == 0 ? "" : ", ").append(std::to_string(nodes[i]));
  if (nodes.size() > max_named)
    text.append(" and ").append(std::to_string(nodes.size() - max_named)).append(" more");
  return text.append(nodes.size() == 1 ? " is " : " are ").append(what);
}

/// Why the service rejects growth; empty if it does not.
inline std::string shortage_text(std::vector<std::uint64_t> const& full_disks, bool is_over_quota,
                                 bool is_log_full) {
  std::string causes = nodes_are(full_disks, "short of disk space");
  if (is_over_quota) add_cause(causes, "the quota is reached");
  if (is_log_full) add_cause(causes, "a log is at its cap");
  return causes;
}

/// Empty if the service is not degraded. `short_shards` includes `unavailable_shards`.
inline std::string degradation_text(std::vector<std::uint64_t> const& down,
                                    std::string_view shortage, std::size_t short_shards = 0,
                                    std::size_t unavailable_shards = 0) {
  std::string causes = nodes_are(down, "down");
  auto const add_shards = [&](std::size_t count, char const* one, char const* many) {
    if (count != 0) add_cause(causes, std::to_string(count).append(count == 1 ? one : many));
  };
  add_shards(short_shards, " shard is short of replicas", " shards are short of replicas");
  add_shards(unavailable_shards, " shard has no majority", " shards have no majority");
  add_cause(causes, shortage);
  return causes;
}

inline void write_readiness(detail::metrics_writer& out, std::string_view unready) {
  out.add("ready", "Whether /readyz succeeds.", unready.empty() ? 1 : 0);
}

inline void write_nodes(detail::metrics_writer& out, std::size_t members,
                        std::vector<std::uint64_t> const& down) {
  out.add("nodes", "Members of the service.", members);
  out.add("nodes_down", "Members that this node is not connected to.", down.size());
  out.family("node_down", "Each member that this node is not connected to.");
  for (std::uint64_t const each : down)
    out.sample(1, detail::metrics_writer::label("node", std::to_string(each)));
}

}  // namespace synod::inline SYNOD_ABI::runtime
