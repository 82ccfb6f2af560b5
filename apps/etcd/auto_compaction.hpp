// SPDX-License-Identifier: BSL-1.0
// Automatic compaction. The leader proposes it like a client, so members' settings may differ.
#pragma once

#include <cstdint>

#include "apps/etcd/member.hpp"

namespace synod_etcd {

/// The history to keep. Zero disables a limit.
struct retention {
  std::int64_t revisions = 0;
  member::clock::duration period{};
};

void start_auto_compaction(member& node, retention keep);

}  // namespace synod_etcd
