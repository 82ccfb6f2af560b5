// SPDX-License-Identifier: BSL-1.0
// What the network of a sharded node needs from the rest of the node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct shard_map;
struct space_notice;

inline constexpr std::size_t max_peer_frame_bytes = std::size_t{4} << 20;

class network_host {
 public:
  /// Up and down alternate for each node.
  virtual void on_peer_up(node_id) = 0;
  virtual void on_peer_down(node_id) = 0;
  /// `node_network::reach` has changed for some node.
  virtual void on_reach() {}
  /// An error closes the connection.
  virtual std::optional<error> on_peer_frame(node_id from, byte_view) = 0;

  /// Every request is answered through `node_network::on_answer`, as `replica` would answer it.
  /// Only the leader accepts them.
  virtual void propose(group_id, ticket, payload, flow_id) = 0;
  virtual void query(group_id, ticket, byte_view, flow_id) = 0;
  virtual void cancel_query(group_id, ticket) = 0;

  /// For this node's own callers, whose queries a follower may accept too.
  virtual void query_locally(group_id group, ticket id, byte_view request, flow_id flow) {
    query(group, id, request, flow);
  }
  virtual bool serves_reads(group_id) const { return false; }
  /// See `group_state`.
  virtual bool is_administrative(byte_view) { return false; }
  virtual void on_space(node_id from, space_notice const&) = 0;
  virtual void on_map(shard_map const&) = 0;
  /// That any replica has logged; 0: none.
  virtual std::uint64_t latest_date() const { return 0; }
  /// The `version_goal` has changed.
  virtual void on_upgraded() {}
  /// The network has flushed the storage, which now needs polling.
  virtual void on_storage_write() {}
  /// The network has stopped.
  virtual void on_failure(failure_kind, std::string const&) = 0;

 protected:
  ~network_host() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
