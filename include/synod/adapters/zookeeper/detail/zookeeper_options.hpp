// SPDX-License-Identifier: BSL-1.0
// The settings of a `zookeeper_client`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI {

struct zookeeper_options {
  /// Servers of one ensemble, and optionally a path under which all names lie: "a:2181,b:2181/app".
  std::string endpoints{};
  /// For the `digest` scheme. Nodes that this client creates are then accessible only to this user.
  std::string user{};
  std::string password{};
  /// The default for operations that do not wait for other clients.
  clamped_duration call_timeout = seconds(10);
  /// Unfinished calls, held locks and registrations together, and separately leases; more are
  /// `overloaded`.
  std::size_t max_calls = 100'000;
  /// Receives the reasons for failures, in the client's thread. Repetitions are omitted.
  std::function<void(std::string_view)> events = print_event;
};

}  // namespace synod::inline SYNOD_ABI
