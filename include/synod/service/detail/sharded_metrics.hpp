// SPDX-License-Identifier: BSL-1.0
// The state of one node of a sharded service.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

struct shard_replica_metrics {
  std::uint32_t shard = 0;
  bool leads = false;
  bool is_asleep = false;
  std::uint64_t applied = 0;  ///< a log index
};

struct sharded_metrics {
  std::uint64_t map_version = 0;  ///< 0 until a joining node is added
  std::size_t connected = 0;      ///< other nodes
  std::size_t calls = 0;          ///< made in this process, and unfinished
  std::size_t requests = 0;       ///< that this node is serving
  std::uint64_t relayed = 0;      ///< requests passed on for clients without a direct connection
  std::size_t clients = 0;
  std::uint64_t client_rejections = 0;
  /// The earliest expiry in the certificate chain, in seconds since 1970; 0: there is no TLS.
  std::uint64_t certificate_expires_at = 0;
  std::vector<shard_replica_metrics> replicas = {};  ///< of data shards, on this node
  std::uint64_t client_bytes = 0;                    ///< as counted against `max_client_bytes`
  std::uint64_t client_evictions = 0;
};

}  // namespace synod::inline SYNOD_ABI
