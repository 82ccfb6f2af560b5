// SPDX-License-Identifier: BSL-1.0
// --min-revision: advances the revision before clients are served.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "apps/etcd/local_member.hpp"

namespace synod_etcd {

/// Calls `then` once this node's store has at least that revision. An unfinished import sets the
/// revision itself, and needs clients to do so.
inline void reach_revision(local_member& self, std::int64_t revision,
                           std::function<void()> const& then) {
  if (self.revision() >= revision || self.store().is_importing) return then();
  self.calls().submit(
      advance_revision{revision}, [&self, revision, then](synod::reply<void> const&) {
        self.after(std::chrono::milliseconds{50},
                   [&self, revision, then] { reach_revision(self, revision, then); });
      });
}

}  // namespace synod_etcd
