// SPDX-License-Identifier: BSL-1.0
// Saves and restores a large machine beside the loop of its replica.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <utility>

#include "synod/adapters/asio/detail/thread_background.hpp"
#include "synod/adapters/asio/snapshot_saver.hpp"
#include "synod/base/abi.hpp"
#include "synod/node/detail/large_snapshots.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Of one replica, by one loop, which both outlive it. The machine is saved by a `snapshot_saver`,
/// and restored, and ended, by a thread. A failed attempt is counted and retried after a pause.
/// node/detail/large_snapshots.hpp describes `serve`, `begin_snapshot` and `is_busy`.
template <class Machine>
class large_machine : public detail::large_snapshots<Machine, detail::thread_background> {
 public:
  /// `like` has the limits of the replica's.
  large_machine(boost::asio::io_context& loop, Machine like)
      : large_machine::large_snapshots(loop, std::move(like)) {}
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
