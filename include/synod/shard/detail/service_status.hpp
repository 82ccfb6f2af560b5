// SPDX-License-Identifier: BSL-1.0
// The state of a plain or sharded service, as `admin` reports it.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/cluster_status.hpp"
#include "synod/service/detail/member_status.hpp"
#include "synod/service/detail/upgrade_status.hpp"

namespace synod::inline SYNOD_ABI {

struct service_status {
  std::vector<member_status> members{};
  bool is_settled = false;  ///< no node is joining or leaving, and no replica has to move
  /// Why the node that responded cannot serve, or what holds up a move. Empty if nothing does.
  std::string problem{};
  std::optional<cluster_status> sharded{};  ///< if set, `node` to `quota_bytes` are 0

  std::uint64_t node = 0;    ///< that responded
  std::uint64_t leader = 0;  ///< 0: it knows none
  std::uint64_t term = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t state_bytes = 0;
  std::uint64_t quota_bytes = 0;  ///< 0: none

  /// What needs an operator, even if the service serves: members that are down, shards that are
  /// short of replicas, and a full quota, disk or log. Empty if the node knows of nothing.
  std::string degraded{};
  /// The newest `protocol_version` of each connected member, by ID.
  std::map<std::uint64_t, std::uint32_t> protocols{};
  /// No majority has confirmed this status, so it is one node's view, and may be out of date.
  /// `is_settled` is then false.
  bool is_stale = false;
  upgrade_status upgrade{};
};

}  // namespace synod::inline SYNOD_ABI
