// SPDX-License-Identifier: BSL-1.0
// The settings of a `redis_client`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod::inline SYNOD_ABI {

/// Finds the primary through Redis Sentinel.
struct redis_sentinel {
  /// All Sentinels of the primary: "a:26379,b:26379,c:26379". The client uses a server only while a
  /// majority of them name it.
  std::string endpoints{};
  std::string primary_name{};  ///< as in `sentinel monitor`
  std::string user{};          ///< of the Sentinels
  std::string password{};
};

struct redis_options {
  std::string endpoint{};  ///< HOST:PORT of the primary; resolved again for each connection
  std::string user{};      ///< empty: the default user
  std::string password{};
  std::uint32_t database = 0;
  /// Clients with the same prefix share their locks and counters, which occupy four keys.
  std::string key_prefix = "synod:";
  /// The default for operations that do not wait for other clients.
  clamped_duration call_timeout = seconds(10);
  /// A connection is replaced if connecting or the next response takes longer.
  clamped_duration response_timeout = seconds(2);
  /// After Redis may have lost data, and on first use of a prefix, no lock is granted for this
  /// long, so that holders can reclaim theirs. Default: `max_ttl`. With less, a holder that cannot
  /// reach Redis can overlap with the next one. With more, such TTLs are allowed too.
  std::optional<clamped_duration> recovery_delay{};
  /// Limits unfinished calls, and separately leases and held or awaited locks.
  std::size_t max_calls = 100'000;
  /// Receives errors and recoveries in the client's thread. Must not block.
  std::function<void(std::string_view)> events = print_event;
  std::optional<redis_sentinel> sentinel{};  ///< instead of `endpoint`
  /// Made by `redis_tls`, in synod/redis_tls.hpp. It applies to Sentinels too.
  std::function<std::unique_ptr<adapters::encrypted_stream>(std::string const& host,
                                                            std::string& error)>
      tls{};
  /// A longer TTL is `invalid_ttl`. It must be the same in all clients that share `key_prefix`.
  clamped_duration max_ttl = seconds(10);
  /// Allows counters on a server that has no append-only file, or has replicas. They can then go
  /// back, and return a number twice.
  bool accepts_counter_loss = false;
};

}  // namespace synod::inline SYNOD_ABI
