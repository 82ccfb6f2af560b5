// SPDX-License-Identifier: BSL-1.0
// Copies the contents of a backup into an empty log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/abi.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/service/any_log.hpp"
#include "synod/store/backup_info.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `read(write)` runs a `backup_decoder` and returns its result. `check(error)` throws on failure.
backup_info fill_from_backup(any_log& log, node_id self, auto const& read, auto const& check) {
  membership alone;
  alone.add_voter(self);
  check(log.bootstrap(alone).error());
  check(log.recover().error());
  write_id id{log.current_life(), 0};
  return read([&](log_batch batch, payload bytes) {
    ballot const term = batch.chunk ? batch.chunk->at.ballot : batch.entries->first.ballot;
    batch.hard = raft::term_and_vote{term, {}}.to_hard_state();
    if (batch.chunk) batch.who = alone;
    ++id.sequence;
    log.write(batch, bytes, id);
    if (id.sequence % 16 != 0) return;
    check(log.sync());  // limits memory
    while (log.poll({})) continue;
  });
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
