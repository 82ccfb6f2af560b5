// SPDX-License-Identifier: BSL-1.0
// Turns an empty log into the first node of a new cluster, with the contents of a backup.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/store/detail/backup_info.hpp"
#include "synod/store/detail/file_log/recovery.hpp"

namespace synod::inline SYNOD_ABI::runtime {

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

/// Until it returns, the log is marked so that it does not open again.
backup_info restore_into(any_log& log, node_id self, std::string_view address,
                         std::uint64_t entropy, era_options const& next_era, auto const& read,
                         auto const& check) {
  log.put_note(wal::restoring_note, "1");
  backup_info info = fill_from_backup(log, self, read, check);
  log.put_note(protocol_note, info.protocol);
  log.put_note(detail::history_note,
               std::to_string(info.cluster_id));  // for the ID of its successor
  check(go_on_alone(log, self, address, entropy, next_era));
  if (detail::backup_requires_rules(log, info.index)) log.put_note(detail::access_note, "1");
  // At a new address it is a copy, which may run beside its source.
  if (!detail::lists_address(log.note(detail::former_nodes_note).value_or(""), address))
    log.put_note(detail::former_nodes_note, "");
  log.committed({max_index});  // all of it, so that the old list of nodes is never acted on
  log.put_note(wal::restoring_note, "");
  check(log.sync());
  return info;
}

}  // namespace synod::inline SYNOD_ABI::runtime
