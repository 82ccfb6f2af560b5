// SPDX-License-Identifier: BSL-1.0
// Verifies a backup, and restores it as a new cluster (docs/backups.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <string>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/adapters/files/data_log.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/node/checked_options.hpp"
#include "synod/node/node_notes.hpp"
#include "synod/node/service_tuning.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/service/service_options.hpp"
#include "synod/store/backup_info.hpp"

namespace synod::inline SYNOD_ABI {

/// Checks every byte of a backup. Throws `service_error`.
inline backup_info verify_backup(std::string const& path) {
  backup_info info = adapters::detail::read_backup(path, [](log_batch const&, payload) {});
  if (!keeps_term_and_vote(info.protocol))
    adapters::detail::throw_backup_error(path, "unsupported consensus protocol");
  return info;
}

namespace detail {

inline void require_empty_directory(std::string const& path) {
  std::string why;
  auto const files = adapters::posix_files::open(path, why);
  if (!files) throw service_error(why, failure_kind::data);
  auto const names = files->list();
  adapters::detail::check_backup_io(path, names.error());
  if (!names->empty()) adapters::detail::throw_backup_error(path, "the directory is not empty");
}

// `check(error)` throws on failure.
backup_info fill_from_backup(any_log& log, std::string const& path, node_id self,
                             auto const& check) {
  membership alone;
  alone.add_voter(self);
  check(log.bootstrap(alone).error());
  check(log.recover().error());
  write_id id{log.current_life(), 0};
  return adapters::detail::read_backup(path, [&](log_batch batch, payload bytes) {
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

}  // namespace detail

/// Creates the first node of a new cluster, with a new cluster ID, from a backup. Pass the options
/// that the node will start with: `data` is a missing or empty directory, and `peers` names this
/// node only. Its ID, address and cluster name are free to choose. Throws `service_error`; nothing
/// is written if the backup is damaged or from another `program`.
inline backup_info restore_backup(std::string const& path, service_options const& options,
                                  std::string const& program = service_tuning{}.program) {
  namespace checked = adapters::detail;
  auto const nodes = checked::check(options);
  if (nodes.size() != 1)
    checked::refuse("peers", "a restore creates one node; the others join it afterwards");
  if (options.data.empty() || options.open_log)
    checked::refuse("data", "a restore needs a directory, and no `open_log`");
  if (std::string const source = verify_backup(path).program;
      !source.empty() && source != program) {
    checked::throw_backup_error(path, "this is a backup of '" + source + "', not of '" + program +
                                          "'; see --etcd and --service of `synod-log restore`");
  }
  detail::require_empty_directory(options.data);

  node_id const self{options.id};
  std::string why;
  any_log log =
      adapters::open_data(options.data, {options.cluster, self, adapters::random_bits(), {}}, why);
  if (!log) throw service_error(why, failure_kind::data);
  auto const check = [&](error const& outcome) {
    if (outcome.code == errc::ok) return;
    checked::throw_backup_error(options.data, log.failure() ? log.last_error() : outcome.what);
  };
  log.put_note(wal::restoring_note, "1");
  backup_info info = detail::fill_from_backup(log, path, self, check);
  log.put_note(protocol_note, info.protocol);
  check(go_on_alone(log, self, to_text(nodes.front().at), adapters::random_bits()));
  log.committed({max_index});  // all of it, so that the old list of nodes is never acted on
  check(adapters::write_note(log, wal::restoring_note, ""));
  return info;
}

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
