// SPDX-License-Identifier: BSL-1.0
// Verifies a backup, and restores it as a new cluster (docs/backups.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <algorithm>
#include <string>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/plain/fill_from_backup.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/store/detail/backup_info.hpp"

namespace synod::inline SYNOD_ABI {

/// Checks every byte of a backup. Throws `service_error`.
inline backup_info verify_backup(std::string const& path) {
  backup_info info = adapters::detail::read_backup(path, [](log_batch const&, payload) {});
  if (!keeps_term_and_vote(info.protocol))
    adapters::detail::throw_backup_error(
        path, info.protocol == "sharded" ? "the backup of a sharded service; use `synodctl restore`"
                                         : "unsupported consensus protocol");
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

}  // namespace detail

/// Creates the first node of a new cluster, with a new cluster ID, from a backup. Pass the options
/// that the node will start with: `data` is a missing or empty directory, and `peers` names this
/// node only. Its ID, address and cluster name are free to choose. Throws `service_error`; nothing
/// is written if the backup is damaged or from another `program`, or if the clock is earlier than
/// the backup.
inline backup_info restore_backup(std::string const& path, service_options const& options,
                                  std::string const& program = service_tuning{}.program,
                                  era_options next_era = {}) {
  auto const nodes = runtime::check(options);
  if (nodes.size() != 1)
    runtime::refuse("peers", "a restore creates one node; the others join it afterwards");
  if (!adapters::detail::is_directory(options.data))
    runtime::refuse("data", "a restore needs a directory, and no `open_log`");
  backup_info const verified = verify_backup(path);
  if (std::string const& source = verified.program; !source.empty() && source != program) {
    adapters::detail::throw_backup_error(
        path, "this is a backup of '" + source + "', not of '" + program +
                  "'; see --etcd, --coordinator and --service of `synod-log restore`");
  }
  auto const floor =
      detail::choose_era_floor(next_era, std::max(verified.era_bound, verified.index.value));
  if (!floor) adapters::detail::throw_backup_error(path, detail::era_error_text(floor.error()));
  next_era.floor = *floor;
  detail::require_empty_directory(options.data);

  node_id const self{options.id};
  std::string why;
  any_log log =
      adapters::open_data(options.data, {options.cluster, self, adapters::random_bits(), {}}, why);
  if (!log) throw service_error(why, failure_kind::data);
  auto const check = [&](error const& outcome) {
    if (outcome.code == errc::ok) return;
    adapters::detail::throw_backup_error(options.data,
                                         log.failure() ? log.last_error() : outcome.what);
  };
  auto const read = [&](auto const& write) { return adapters::detail::read_backup(path, write); };
  return runtime::restore_into(log, self, to_text(nodes.front().at), adapters::random_bits(),
                               next_era, read, check);
}

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
