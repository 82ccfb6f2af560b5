// SPDX-License-Identifier: BSL-1.0
// The limits and counters of the transports.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace synod_etcd {

inline constexpr std::uint32_t max_concurrent_streams = 1'000'000;

/// Errors name the options given here.
struct transport_limits {
  /// --max-clients: connections.
  std::size_t max_clients = 10'000;
  /// --max-concurrent-streams: calls on one connection. Further ones wait in the client,
  /// where they cannot be rejected in time.
  std::uint32_t max_streams = 100'000;
  /// --max-request-bytes plus 512 KiB, as in etcd. Twice as much for JSON.
  std::size_t max_message_bytes = std::size_t{2} << 20;
  /// --client-memory-mib: the requests and responses of all connections.
  std::size_t max_memory_bytes = std::size_t{1} << 30;
  /// --client-timeout-ms: for a handshake, a request header, and a pause within a request.
  std::chrono::milliseconds client_timeout{30'000};
};

struct transport_counters {
  std::size_t connections = 0;
  std::size_t open_calls = 0;
  std::size_t memory_bytes = 0;
  // Totals since the start.
  std::uint64_t accepted = 0;
  std::uint64_t rejected = 0;  ///< connections beyond max_clients
  std::uint64_t evicted = 0;   ///< connections closed for memory or by the timeout
  std::uint64_t protocol_errors = 0;
  std::uint64_t calls = 0;
  std::uint64_t failed_calls = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
};

}  // namespace synod_etcd
