// SPDX-License-Identifier: BSL-1.0
// The settings of a `kubernetes_client`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI {

struct kubernetes_options {
  /// API servers of one cluster: "https://a:6443". Default: the cluster of this pod, with the
  /// token, authority and namespace in `service_account`.
  std::string endpoints{};
  std::string namespace_name{};  ///< required with `endpoints`; otherwise that of the pod
  std::string token{};
  std::string token_file{};          ///< instead of `token`; read again for each request
  std::optional<backend_tls> tls{};  ///< implied by `https://`
  std::string service_account = "/var/run/secrets/kubernetes.io/serviceaccount";
  /// The default for operations that do not wait for other clients.
  clamped_duration call_timeout = seconds(10);
  /// A request is repeated, on the next endpoint and with more time, if its response takes longer.
  clamped_duration response_timeout = seconds(2);
  /// Each takes a connection. Further waiters and observers poll once a second.
  std::size_t max_watches = 64;
  /// Unfinished calls, held locks and registrations together, and separately leases; more are
  /// `overloaded`.
  std::size_t max_calls = 100'000;
  /// Receives the reasons for failures, in the client's thread. Repetitions are omitted.
  std::function<void(std::string_view)> events = print_event;
};

}  // namespace synod::inline SYNOD_ABI
