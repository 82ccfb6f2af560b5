// SPDX-License-Identifier: BSL-1.0
// Connects a program that restricts its clients by rules of its own with its node.
#pragma once

#include <functional>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Once one node of a cluster has had rules, every node needs them to serve clients.
struct access_requirement {
  bool has_rules = false;    ///< set by the program, before the node starts
  bool is_required = false;  ///< set by the node
  /// Must close all client connections. It runs before the node gets any data from its peers.
  std::function<void()> on_blocked{};

  bool blocks_clients() const noexcept { return is_required && !has_rules; }
};

}  // namespace synod::inline SYNOD_ABI::runtime
