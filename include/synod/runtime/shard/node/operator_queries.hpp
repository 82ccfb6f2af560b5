// SPDX-License-Identifier: BSL-1.0
// The queries that a node answers itself, for tools.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/node_view.hpp"
#include "synod/runtime/shard/map/metadata_calls.hpp"
#include "synod/runtime/shard/node/node_health.hpp"
#include "synod/runtime/shard/transactions/key_names.hpp"
#include "synod/runtime/shard/transactions/resolver.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline recovery_verdict verdict_on(recovery_state const& recovery, transaction id,
                                   open_transaction const& part) {
  if (!part.decider || recovery.history().plans.empty()) return recovery_verdict::none;
  if (recovery.history().committed.contains(id) || recovery.progress().committed.contains(id))
    return recovery_verdict::committed;
  if (recovery.history().aborted.contains(id) || recovery.progress().aborted.contains(id))
    return recovery_verdict::aborted;
  // Neither a read nor the load that recreates a shard needs an operator.
  if (std::ranges::count(part.prepared, action::prepare, &shard_operation::what) == 0)
    return recovery_verdict::none;
  if (recovery.history().held.contains(id)) return recovery_verdict::held;
  return recovery.is_lost(part.decider->shard) ? recovery_verdict::decider_lost
                                               : recovery_verdict::none;
}

class operator_queries {
 public:
  /// The references outlive this object.
  operator_queries(node_id self, node_network& network, shard_host const& host,
                   machine_versions const& versions)
      : self_(self), network_(network), host_(host), versions_(versions) {}

  /// Returns the response, or nothing if the query is for a replica.
  std::optional<byte_string> serve(group_id group, byte_view query) const {
    if (std::ranges::equal(query, node_view_query)) return to_bytes(view());
    if (!host_.leads(group)) return std::nullopt;
    if (std::ranges::equal(query, leader_query)) return to_bytes(true, self_, versions_);
    if (group == metadata_group) {
      if (std::ranges::equal(query, finalize_query))
        return network_.finalize_upgrade(), to_bytes(true);
      if (!query.empty() && query[0] == restore_query) {
        auto const news = decode<restore_notice>(query.subspan(1));
        if (news) network_.share_restore(*news);
        return to_bytes(news.has_value());
      }
      if (!std::ranges::equal(query, metadata::query_bytes(metadata::read_health{})))
        return std::nullopt;
      return to_bytes(true, node_health{network_, host_}.cluster());
    }
    if (!is_listing(query)) return std::nullopt;
    auto const request = decode<data_request>(query);
    if (!request) return std::nullopt;
    if (auto const* const wanted = std::get_if<list_torn>(&*request)) return torn(*wanted);
    return to_bytes(true, prepared(group, std::get<list_prepared>(*request)));
  }
  static bool is_listing(byte_view query) {
    static std::size_t const prepared = data_request{list_prepared{}}.index();
    static std::size_t const torn = data_request{list_torn{}}.index();
    std::size_t const kind = query.empty() ? 0 : std::to_integer<std::size_t>(query[0]);
    return kind == prepared || kind == torn;
  }

 private:
  static constexpr std::size_t page_bytes = 256U << 10;

  node_view view() const {
    node_health const health{network_, host_};
    recovery_state const& recovery = network_.recovery();
    node_view all{true,
                  self_,
                  encode_map(*network_.map()),
                  health.cluster(),
                  health.reaches_majority(metadata_group),
                  true,
                  versions_,
                  network_.cluster_id(),
                  network_.origin(),
                  recovery.history().era_floor};
    for (group_id const shard : recovery.history().emptied) {
      if (recovery.is_lost(shard)) all.lost_shards.push_back(shard);
    }
    for (map_node const& each : network_.map()->nodes) {
      if (network_.is_lost(each.id)) all.lost_nodes.push_back(each.id);
      if (network_.is_up(each.id))
        all.protocols.emplace_back(each.id, network_.protocol_of(each.id));
    }
    all.shortage = health.shortage();
    all.upgrade = network_.machines().upgrade();
    all.original.versions =
        network_.machines().original() ? *network_.machines().original() : versions_;
    all.original.is_left = !network_.machines().goal().is_original;
    return all;
  }
  std::vector<prepared_part> prepared(group_id shard, list_prepared const& wanted) const {
    auto const& open = static_cast<shard_state const&>(host_.state(shard)).transactions().open;
    std::vector<prepared_part> page;
    std::size_t bytes = 0;
    for (auto at = open.upper_bound(wanted.after); at != open.end() && bytes < page_bytes; ++at) {
      open_transaction const& part = at->second;
      recovery_verdict const verdict = verdict_on(network_.recovery(), at->first, part);
      if (is_final(verdict)) continue;  // the resolver ends it
      bool const needs_operator = verdict != recovery_verdict::none;
      if (!part.decider || (wanted.only_in_doubt && !part.is_in_doubt && !needs_operator)) continue;
      page.push_back(
          {at->first, part.decider->shard, needs_operator, key_names(part.locks, part.prepared)});
      bytes += encoded_size(page.back());
    }
    return page;
  }
  byte_string torn(list_torn const& wanted) const {
    recovery_state const& recovery = network_.recovery();
    recovery_progress news{recovery.history().last_plan(), {}, {}, wanted.commit, wanted.abort};
    std::vector<torn_transaction> left;
    for (torn_transaction const& each : recovery.history().torn) {
      if (std::ranges::count(wanted.dismiss, each.id) != 0) {
        news.dismissed.insert(each.id);
      } else if (!recovery.progress().dismissed.contains(each.id)) {
        left.push_back(each);
      }
    }
    network_.share(news);
    return to_bytes(true, left);
  }

  node_id self_;
  node_network& network_;
  shard_host const& host_;
  machine_versions const& versions_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
