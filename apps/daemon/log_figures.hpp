// SPDX-License-Identifier: BSL-1.0
// What SYNOD STATUS tells of a log.
#pragma once

#include <cstdint>

namespace synod_daemon {

struct log_figures {
  std::uint64_t last_index = 0;
  std::uint64_t syncs = 0;
  std::uint64_t rocksdb_memory = 0;
};

}  // namespace synod_daemon
