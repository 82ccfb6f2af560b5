// SPDX-License-Identifier: BSL-1.0
// The options of a sharded service. Its clients take `client_options`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI {

/// Members without a comment mean what they do in `service_options`.
struct sharded_options {
  /// This node's ID in `peers`, from 1 to 2^32 - 1. A node that lost its disk needs a new one.
  std::uint64_t id = 0;
  /// The initial nodes, the same on all of them: "1=10.0.0.1:7379/zone=a/weight=2,2=...". A node
  /// that joins lists itself and at least one running node.
  std::string peers;
  std::string data = {};
  /// Fixed when the service is created, and the same on all nodes.
  std::uint32_t shards = 64;
  /// Replicas of each shard, from 1 to 6. Fixed like `shards`.
  std::uint32_t replicas = 3;
  /// With an empty directory: wait for `add_node` or `replace_node` instead of bootstrapping.
  bool joins = false;
  std::string clients = {};
  std::string status = {};
  open_encryption tls = {};
  std::string cluster = "synod";
  clamped_duration call_timeout = seconds(10);
  /// Also about how long a silent node takes to count as failed.
  clamped_duration election_timeout = milliseconds(1000);
  std::size_t max_calls = 100'000;
  /// For each shard.
  std::uint64_t snapshot_entries = 10'000;
  std::function<void(std::string_view)> events = print_event;
  bootstrap_policy bootstrap = bootstrap_policy::all;
  std::string peer_listen = {};
  std::uint32_t max_clients = 10'000;
  /// For each shard of a new service, and the same on its initial nodes. `set_limit` changes it.
  std::uint32_t max_sessions = 32'768;
  /// A shard without requests stops its heartbeats after this time.
  clamped_duration sleep_after = seconds(2);
  /// Replicas that move at the same time, in the whole cluster.
  std::uint32_t max_moves = 8;
  /// Snapshots that this node sends at the same time.
  std::uint32_t max_snapshot_transfers = 4;
  /// Once the log entries of all shards take more memory, the longest logs are compacted.
  std::uint64_t max_log_bytes = std::uint64_t{128} << 20;
  /// A larger shard is restored in another thread, and saved there if it is cheap to copy. Any
  /// other above 4 MiB is saved by a child process.
  std::uint64_t snapshot_in_place_bytes = std::uint64_t{1} << 20;
  /// The nodes finish a transaction whose client has been silent for this long.
  clamped_duration abandon_after = seconds(3);
  /// For a new service, like `max_sessions`.
  transaction_limits transactions = {};
  /// For the initial nodes of a service that a backup will be restored into: until then, commands
  /// are rejected and queries wait. Otherwise the old service's clients would use the empty shards.
  bool awaits_restore = false;
  /// For each shard.
  std::uint64_t quota_bytes = 0;
  std::uint64_t disk_reserve_bytes = std::uint64_t{32} << 20;
  /// For all shards of this node together.
  std::uint32_t state_check_percent = 2;
  /// For all snapshots to one peer together. 0: no limit.
  std::uint64_t snapshot_bytes_per_second = 0;
  std::vector<std::string> administrators = {};
  /// The shards of this node get equal parts of it.
  std::uint64_t memory_bytes = 0;
  std::uint64_t max_client_bytes = std::uint64_t{256} << 20;
  bool trusts_network = false;
  bool status_shows_names = false;
  bool holds_upgrades = false;
};

}  // namespace synod::inline SYNOD_ABI
