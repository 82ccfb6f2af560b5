// SPDX-License-Identifier: BSL-1.0
// The TLS settings of a client of Consul, Kubernetes or Redis.
// Its names are public; its path is not.
#pragma once

#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// PEM files. They are read for each new connection, so they can be replaced while a client runs.
struct backend_tls {
  std::string certificate{};  ///< of this client, if the server requires one
  std::string key{};          ///< without a password
  std::string authorities{};  ///< default: those of the system
  std::string server_name{};  ///< expected in the server's certificate; default: its host
};

}  // namespace synod::inline SYNOD_ABI
