// SPDX-License-Identifier: BSL-1.0
// What the command line says.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "apps/proxy/balancing.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod_proxy {

using synod::adapters::peer_address;

struct proxy_options {
  peer_address listen{"127.0.0.1", 8080};
  std::optional<peer_address> status;
  bool trusts_network = false;
  std::vector<peer_address> backends;
  bool tcp = false;
  policy by = policy::least_request;

  std::uint32_t attempts = 3;
  std::uint32_t attempt_timeout_ms = 3000;
  std::uint32_t timeout_ms = 10'000;
  std::uint32_t hedge_after_ms = 0;  ///< 0: no second copies
  std::uint32_t retry_percent = 20;  ///< of the requests, besides 10 a second
  std::uint32_t eject_after = 5;     ///< failures in a row
  std::uint32_t eject_for_ms = 30'000;
  std::uint32_t max_ejected_percent = 100;

  std::uint32_t max_clients = 10'000;
  std::uint32_t max_requests = 10'000;  ///< under way at the backends
  std::uint32_t max_body_kib = 1024;    ///< of a request
  std::uint32_t idle_timeout_ms = 60'000;
  /// Client and backend connections together; derived from the descriptor limit.
  std::uint64_t max_sockets = std::numeric_limits<std::uint32_t>::max();
};

/// The number of clients that leaves descriptors for the backends. An idle HTTP client needs none.
inline std::uint64_t client_capacity(proxy_options const& options) {
  return options.tcp ? options.max_sockets / 2 : options.max_sockets * 7 / 8;
}

}  // namespace synod_proxy
