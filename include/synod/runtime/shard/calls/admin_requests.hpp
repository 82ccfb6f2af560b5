// SPDX-License-Identifier: BSL-1.0
// The operations behind `shard_admin`.
#pragma once

#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/cluster_health.hpp"
#include "synod/runtime/shard/base/node_view.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/map/metadata_calls.hpp"
#include "synod/service/detail/cluster_status.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding::metadata {

inline shard_placement placement_of(shard_map const& map, group_id group) {
  shard_placement placed;
  for (node_id const replica : map.row(group)) placed.nodes.push_back(node_of(replica).value);
  if (replica_move const* const moving = map.move_of(group)) {
    placed.moving_from = node_of(moving->from).value;
    placed.moving_to = node_of(moving->to).value;
  }
  return placed;
}

inline reply<cluster_status> read_status(byte_view response, cluster_health const& health = {}) {
  auto const report = synod::decode<map_report>(response);
  if (!report) return call_status::answer_unreadable;
  auto const map = decode_map(report->map);
  if (!map) return call_status::answer_unreadable;
  cluster_status status;
  status.version = map->version;
  status.moves_done = map->moves_done;
  status.moves_active = static_cast<std::uint32_t>(map->moves.size());
  status.moves_pending = report->moves_pending;
  status.is_balanced = status.moves_active == 0 && status.moves_pending == 0;
  for (map_node const& node : map->nodes) {
    status.nodes.push_back({node.id.value, node.address, node.zone, node.weight, node.is_draining});
    status.nodes.back().is_connected = !health.is_down(node.id);
  }
  for (group_id shard = 0; shard < map->shards(); ++shard) {
    auto const& nodes = status.shards.emplace_back(placement_of(*map, shard)).nodes;
    status.shards.back().has_majority = health.is_available(shard);
    ++status.nodes[map->index_of({nodes[0]})].preferred_leaders;
    for (std::uint64_t const node : nodes) ++status.nodes[map->index_of({node})].replicas;
  }
  status.metadata = placement_of(*map, metadata_group);
  status.obstacle = health.obstacle(*map, status.moves_pending != 0);
  return status;
}

/// The steps of one operation, which share its timeout.
class admin_request {
 public:
  admin_request(shard_calls& calls, call_options options)
      : calls_(&calls), options_(std::move(options)), started_(calls.clock().now()) {}

  /// Waits for the map first, because a new cluster has none for a moment.
  void change(command const& request, detail::completion<void> const& then) const {
    ask(await_map{},
        [self = *this, bytes = command_bytes(request), then](call_status ready, byte_view) {
          if (ready != call_status::done) return then(ready);
          self.send(delivery::exactly_once, bytes,
                    [then](call_status status, byte_view) { then(status); });
        });
  }
  void view(detail::completion<node_view> const& then) const {
    ask_bytes({node_view_query.begin(), node_view_query.end()},
              [then](call_status status, byte_view bytes) {
                if (status != call_status::done) return then(status);
                // Zeros stand for the members that an older node lacks.
                std::vector<std::byte> padded(bytes.begin(), bytes.end());
                padded.resize(padded.size() + encoded_size(upgrade_status{}) +
                              encoded_size(original_machine{}));
                auto seen = synod::decode_prefix<node_view>(padded);
                seen ? then(std::move(seen->first)) : then(call_status::answer_unreadable);
              });
  }
  void report(detail::completion<cluster_status> const& then) const {
    ask(read_health{}, [self = *this, then](call_status found, byte_view bytes) {
      if (found != call_status::done) return then(found);
      auto const health = synod::decode<std::pair<bool, cluster_health>>(bytes);
      self.send(delivery::question, query_bytes(read_map{}),
                [then, known = health ? health->second : cluster_health{}](call_status status,
                                                                           byte_view response) {
                  then(status == call_status::done ? read_status(response, known) : status);
                });
    });
  }
  void wait_until_balanced(detail::completion<void> const& then) {
    if (!options_.timeout) options_.timeout = detail::no_timeout;
    ask(await_map{true}, [then](call_status status, byte_view) { then(status); });
  }

 private:
  void ask(query const& request, shard_calls::response_handler const& then) const {
    ask_bytes(query_bytes(request), then);
  }
  void ask_bytes(std::vector<std::byte> const& request,
                 shard_calls::response_handler const& then) const {
    calls_->post(options_, [self = *this, request, then](call_status ready) {
      if (ready != call_status::done) return then(ready, {});
      self.send(delivery::question, request, then);
    });
  }
  void send(delivery how, byte_view request, shard_calls::response_handler const& then) const {
    duration const timeout = options_.timeout.value_or(calls_->default_timeout());
    duration const left = (started_ + timeout) - calls_->clock().now();
    if (left == duration{}) return then(call_status::timed_out, {});
    calls_->send(metadata_group, how, request, {left, options_.cancel},
                 [then](call_status status, byte_view response) {
                   then(outcome(status, response), response);
                 });
  }

  shard_calls* calls_;
  call_options options_;
  instant started_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::metadata
