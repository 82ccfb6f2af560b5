// SPDX-License-Identifier: BSL-1.0
// Backup and restore of a whole sharded service (docs/backups.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <numeric>
#include <source_location>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/base/abi.hpp"
#include "synod/service/era_options.hpp"
#include "synod/shard/detail/image_transfer.hpp"
#include "synod/shard/sharded.hpp"

namespace synod::inline SYNOD_ABI {

struct sharded_backup_info {
  std::uint32_t shards = 0;
  std::uint64_t bytes = 0;      ///< the size of the file
  std::uint64_t era_bound = 0;  ///< the era floor of a restore must exceed it
};

namespace detail::sharding {

using adapters::detail::throw_backup_error;

template <class T>
T backup_step(std::string const& path, std::string const& step, reply<T> outcome) {
  if (outcome.status() == call_status::already_exists)
    throw_backup_error(path,
                       "the service has already executed commands or been restored; restore into a "
                       "new one that is started with awaits_restore");
  if (outcome.status() == call_status::not_found)
    throw_backup_error(path, step +
                                 ": its image is gone; raise transactions.image_ttl_ms or "
                                 "transactions.max_images with set_limit");
  if (outcome.status() == call_status::value_too_large)
    throw_backup_error(
        path, step + ": a shard is too large; raise transactions.max_image_bytes with set_limit");
  if (!outcome) throw_backup_error(path, step + ": " + name_of(as_not_done(outcome.status())));
  return std::move(outcome).value();
}

/// The `context::index` at which the image was taken; 0 unless this is its first chunk.
inline std::uint64_t index_in(image_chunk const& chunk) {
  image_header header;
  return chunk.offset == 0 && byte_reader{chunk.bytes}.get(header) ? header.index.value : 0;
}

/// Calls `visit(manifest, chunk)`, which must change nothing for good: damage may follow.
sharded_backup_info read_sharded_backup(std::string const& path, auto const& visit) {
  backup_record_reader records;
  std::uint64_t index = 0;
  backup_info const file =
      adapters::detail::read_backup(path, [&](log_batch const&, payload frame) {
        auto const chunk = records.add(frame);
        if (!chunk) return;
        index = std::max(index, index_in(*chunk));
        visit(records.manifest(), *chunk);
      });
  if (char const* const problem = records.problem(file)) throw_backup_error(path, problem);
  return {static_cast<std::uint32_t>(records.manifest().image_bytes.size()), file.bytes,
          std::max(index, file.era_bound)};
}

inline sharded_backup_info save_shards(image_transfer& from, std::vector<machine_version> known,
                                       std::string const& path) {
  adapters::detail::backup_output file{path};
  std::uint32_t const shards = backup_step(path, "connecting", from.connect());
  backup_manifest const contents{std::move(known),
                                 backup_step(path, "capturing the shards", from.capture())};
  auto const& sizes = contents.image_bytes;
  file.require_space(std::reduce(sizes.begin(), sizes.end()));
  backup_record_writer frames;
  std::uint64_t bound = unix_microseconds();
  file.append(frames.header(contents, bound));
  file.append(frames.manifest(contents));
  for (group_id shard = 0; shard < shards; ++shard) {
    std::string const step = "reading shard " + std::to_string(shard);
    for (std::uint64_t offset = 0; offset < sizes[shard]; offset += backup_chunk_bytes) {
      byte_string const chunk = backup_step(path, step, from.read(shard, offset));
      if (chunk.size() != chunk_size(sizes[shard], offset))
        throw_backup_error(path, step + ": its replicas disagree about its size");
      bound = std::max(bound, index_in({shard, offset, chunk}));
      file.append(frames.record(chunk));
    }
  }
  return {shards, file.publish([] {}).bytes, bound};
}

inline void require_match(std::string const& path, backup_manifest const& contents,
                          std::vector<machine_version> const& known, std::uint32_t shards) {
  if (!contents.suits(known))
    throw_backup_error(path, "the backup is of another state machine, or of a newer version of it");
  if (contents.image_bytes.size() != shards) {
    throw_backup_error(path, "the backup has " + std::to_string(contents.image_bytes.size()) +
                                 " shards, but the service has " + std::to_string(shards));
  }
}

inline void require_eras(image_transfer const& to, std::string const& path) {
  call_status const status = to.check_eras();
  if (status == call_status::not_understood) {
    throw_backup_error(path,
                       "the service cannot begin an era until all its nodes have connected with "
                       "this release; start, upgrade or remove the others");
  }
  backup_step<void>(path, "checking the shards", status);
}

inline sharded_backup_info load_shards(image_transfer& to,
                                       std::vector<machine_version> const& known,
                                       std::string const& path, era_options const& next_era) {
  auto const verified = read_sharded_backup(path, [](auto const&, auto const&) {});
  auto const floor = choose_era_floor(
      next_era, SYNOD_MUTANT(sharded_restore_ignores_clock, verified.era_bound, 0));
  if (!floor) throw_backup_error(path, era_error_text(floor.error()));
  std::uint32_t const shards = backup_step(path, "connecting", to.connect());
  if (*floor != 0) require_eras(to, path);
  auto const info =
      read_sharded_backup(path, [&](backup_manifest const& contents, image_chunk const& chunk) {
        require_match(path, contents, known, shards);
        backup_step(path, "writing shard " + std::to_string(chunk.shard), to.write(chunk));
      });
  call_status const loaded = to.load(*floor);
  if (loaded == call_status::unknown)
    throw_backup_error(path,
                       "unknown whether all shards or none were restored; repeat the restore");
  if (loaded == call_status::invalid_argument)
    throw_backup_error(path, "the state machine cannot decode the state in the backup");
  backup_step<void>(path, "loading the shards", loaded);
  return info;
}

}  // namespace detail::sharding

/// Writes one state of all shards to a new file. It contains every write that was acknowledged
/// before the call. Blocks, and throws `service_error`. The timeout applies to each step.
template <class Machine>
sharded_backup_info backup(sharded<Machine> const& service, std::string const& path,
                           call_options const& options = {},
                           std::source_location by = std::source_location::current()) {
  detail::sharding::image_transfer from{detail::sharding::runner_of(service), options, by};
  return save_shards(from, typed_machine<Machine>::known_versions(), path);
}

/// Checks every byte of such a file. Throws `service_error`.
inline sharded_backup_info verify_sharded_backup(std::string const& path) {
  return detail::sharding::read_sharded_backup(path, [](auto const&, auto const&) {});
}

/// Restores all shards or none. The service has as many shards as the backup, and has not executed
/// any command. Blocks, and throws `service_error`. The timeout applies to each step.
/// It begins an `era`, and rejects a clock that is earlier than the backup.
template <class Machine, std::same_as<era_options> Era>  // deduced, so `{}` means `call_options`
sharded_backup_info restore(sharded<Machine>& service, std::string const& path, Era const& next_era,
                            call_options const& options = {},
                            std::source_location by = std::source_location::current()) {
  detail::sharding::image_transfer to{detail::sharding::runner_of(service), options, by};
  return load_shards(to, typed_machine<Machine>::known_versions(), path, next_era);
}

/// Takes the era's floor from the system clock.
template <class Machine>
sharded_backup_info restore(sharded<Machine>& service, std::string const& path,
                            call_options const& options = {},
                            std::source_location by = std::source_location::current()) {
  return synod::restore(service, path, era_options{}, options, by);
}

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
