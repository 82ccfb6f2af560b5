// SPDX-License-Identifier: BSL-1.0
// The options of `etcd_client`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI {

/// PEM files. They are read for each new connection, so they can be replaced while a client runs.
struct etcd_tls {
  std::string certificate{};  ///< of this client, if etcd requires one
  std::string key{};          ///< without a password
  std::string authorities{};  ///< default: those of the system
  std::string server_name{};  ///< expected in the members' certificates; default: their hosts
};

struct etcd_options {
  /// Members of one cluster: "a:2379,b:2379". `http://` or `https://` may precede each. The client
  /// starts with the first, and stays with a member for as long as that works.
  std::string endpoints{};
  std::string user{};
  std::string password{};
  std::optional<etcd_tls> tls{};  ///< implied by `https://`
  clamped_duration call_timeout = seconds(10);
  /// If the member does not pass a health check within this time, the others are tried too.
  clamped_duration failover_timeout = milliseconds(500);
  /// For one attempt to connect, check health or log in.
  clamped_duration connect_timeout = seconds(5);
  /// How often idle watches advance, so that they can resume after a compaction.
  clamped_duration watch_progress_interval = seconds(5);
  std::size_t max_calls = 100'000;  ///< pending at a time; more are `overloaded`
  std::size_t max_pending_bytes = std::size_t{64} << 20;  ///< of their requests; likewise
  std::size_t max_watches = 10'000;                       ///< including waiting locks; likewise
  /// Of one txn's response, one range that is not sorted by key, or the events of one revision.
  std::size_t max_response_bytes = std::size_t{64} << 20;
  /// At most etcd's `--max-txn-ops`. `transact` nests a commit that has more operations.
  std::size_t max_txn_operations = 128;
  /// Receives the reasons for failures, in the client's thread. Repetitions are omitted.
  std::function<void(std::string_view)> events = print_event;
  /// After it has noticed a restore, the client takes no lock for this long, because a holder that
  /// is cut off may still rely on one. At least the longest TTL of any client's locks.
  clamped_duration recovery_delay = seconds(60);
};

}  // namespace synod::inline SYNOD_ABI
