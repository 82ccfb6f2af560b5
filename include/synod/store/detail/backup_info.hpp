// SPDX-License-Identifier: BSL-1.0
// What a backup contains.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"

namespace synod::inline SYNOD_ABI {

struct backup_info {
  std::uint64_t cluster_id = 0;  ///< of the source cluster; 0 if it had none yet
  log_index index;               ///< the last log entry in the backup
  std::string protocol;          ///< raft, paxos or zab
  std::uint64_t bytes = 0;       ///< the size of the file
  std::string program{};         ///< `service_tuning::program` of the source; empty in format 1
  /// The era of a restore must begin above this: the time of the backup in microseconds since 1970,
  /// or its `context::index` if that is higher. 0 before format 3.
  std::uint64_t era_bound = 0;
};

}  // namespace synod::inline SYNOD_ABI
