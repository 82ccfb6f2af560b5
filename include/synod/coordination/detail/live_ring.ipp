// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/live_ring.hpp.
#pragma once

#include "synod/coordination/live_ring.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE result<hash_ring> live_ring::current() const {
  if (auto const last = built_.load(); last->list == view_.current()) return last->ring;
  published_ring::writer writer{built_};
  auto latest = view_.current();
  if (auto const last = built_.load(); last->list == latest) return last->ring;
  std::vector<hash_ring::node> nodes;
  for (instance const& one : latest->instances)
    nodes.push_back({one.address, one.weight, one.zone});
  auto made = hash_ring::make(nodes);
  if (made) writer.store({std::move(latest), *made});
  return made;
}

}  // namespace synod::inline SYNOD_ABI::coordination
