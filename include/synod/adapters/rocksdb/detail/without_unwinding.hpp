// SPDX-License-Identifier: BSL-1.0
// Ends the program where RocksDB's opening throws, for lack of memory or of a thread. Unwinding it
// can hang, keep a lock, or leave a half-opened database at work in the background.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include <initializer_list>
#include <thread>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Returns `open()`, from a thread that has no handler: `noexcept` would still unwind the frames
/// below it. The thread pools of `env` start first, so a failure there is the caller's exception.
template <class Open>
::rocksdb::Status without_unwinding(::rocksdb::Env& env, Open const& open) {
  for (auto const pool : {::rocksdb::Env::LOW, ::rocksdb::Env::HIGH}) {
    env.IncBackgroundThreadsIfNeeded(1, pool);
    // A pool whose thread has once failed to start tries again only when it gets a job.
    env.Schedule([](void*) {}, nullptr, pool);
  }
  ::rocksdb::Status status;
  std::thread{[&] { status = open(); }}.join();
  return status;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
