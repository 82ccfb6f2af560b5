// SPDX-License-Identifier: BSL-1.0
// Backup and restore of a whole sharded service (docs/backups.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#include "synod/runtime/shard/backup/image_versions.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <numeric>
#include <optional>
#include <source_location>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/backup/image_transfer.hpp"
#include "synod/service/detail/era_options.hpp"
#include "synod/shard/sharded.hpp"

namespace synod::inline SYNOD_ABI {

struct sharded_backup_info {
  std::uint32_t shards = 0;
  std::uint64_t bytes = 0;      ///< the size of the file
  std::uint64_t era_bound = 0;  ///< the era floor of a restore must exceed it
  /// Those that were unavailable. A restore leaves them in their initial state.
  std::vector<std::uint32_t> missing_shards{};
  /// In doubt, and saved as if they had been aborted. Only `backup` sets it.
  std::uint64_t omitted_transactions = 0;
};

struct sharded_backup_options {
  /// Leaves out the shards that do not respond within the timeout, and the transactions that are
  /// in doubt, instead of failing.
  bool skips_unavailable_shards = false;
};

namespace runtime::sharding {

using adapters::detail::throw_backup_error;

template <class T>
T backup_step(std::string const& path, std::string const& step, reply<T> outcome) {
  if (outcome.status() == call_status::already_exists)
    adapters::detail::throw_backup_error(
        path,
        "the service has already executed commands or been restored; restore into a "
        "new one that is started with awaits_restore");
  if (outcome.status() == call_status::not_found)
    adapters::detail::throw_backup_error(
        path, step +
                  ": its image is gone; raise transactions.image_ttl_ms or "
                  "transactions.max_images with set_limit or `synodctl limits set`");
  if (outcome.status() == call_status::value_too_large)
    adapters::detail::throw_backup_error(
        path, step +
                  ": a shard is too large; raise transactions.max_image_bytes with "
                  "set_limit or `synodctl limits set`");
  if (!outcome) throw_backup_error(path, step + ": " + name_of(as_not_done(outcome.status())));
  return std::move(outcome).value();
}

/// The `context::index` at which the image was taken; 0 unless this is its first chunk.
inline std::uint64_t index_in(image_chunk const& chunk) {
  image_header header;
  return chunk.offset == 0 && detail::byte_reader{chunk.bytes}.get(header) ? header.index.value : 0;
}

struct verified_backup {
  sharded_backup_info info;
  std::uint64_t cluster_id = 0;  ///< 0 if the file does not name its cluster
};

/// Calls `visit(manifest, chunk)`, which must change nothing for good: damage may follow.
verified_backup read_sharded_backup(std::string const& path, auto const& visit) {
  backup_record_reader records;
  std::uint64_t index = 0;
  backup_info const file =
      adapters::detail::read_backup(path, [&](log_batch const&, payload frame) {
        auto const chunk = records.add(frame);
        if (!chunk) return;
        index = std::max(index, index_in(*chunk));
        visit(records.manifest(), *chunk);
      });
  if (char const* const problem = records.problem(file))
    adapters::detail::throw_backup_error(path, problem);
  return {{static_cast<std::uint32_t>(records.manifest().image_bytes.size()), file.bytes,
           std::max(index, file.era_bound), records.manifest().missing_shards()},
          file.cluster_id};
}

/// Empty if an image was lost, as when a shard's leader changes, and `may_retry`.
inline std::optional<sharded_backup_info> save_images(image_transfer& from,
                                                      backup_manifest contents,
                                                      node_view const& seen,
                                                      std::string const& path, bool may_retry) {
  auto const is_lost = [&](call_status status) {
    return may_retry && (status == call_status::not_found || status == call_status::conflict);
  };
  adapters::detail::backup_output file{path};
  call_status const captured = from.capture();
  if (is_lost(captured)) return std::nullopt;
  if (captured == call_status::shard_unavailable || captured == call_status::timed_out) {
    adapters::detail::throw_backup_error(
        path, std::string{"capturing the shards: "} + name_of(captured) +
                  "; `synodctl transactions` lists any that are in doubt");
  }
  backup_step<void>(path, "capturing the shards", captured);
  auto& sizes = contents.image_bytes;
  for (group_id shard = 0; shard < sizes.size(); ++shard) {
    if (sizes[shard] == 0) continue;
    reply<std::uint64_t> const size = from.size_of(shard);
    if (is_lost(size.status())) return std::nullopt;
    sizes[shard] = backup_step(path, "measuring shard " + std::to_string(shard), size);
  }
  file.require_space(std::reduce(sizes.begin(), sizes.end()));
  backup_record_writer frames;
  std::uint64_t bound = detail::unix_microseconds();
  file.append(frames.header(contents, bound, seen.best_id()));
  file.append(frames.manifest(contents));
  for (group_id shard = 0; shard < sizes.size(); ++shard) {
    std::string const step = "reading shard " + std::to_string(shard);
    for (std::uint64_t offset = 0; offset < sizes[shard]; offset += backup_chunk_bytes) {
      reply<byte_string> response = from.read(shard, offset);
      if (is_lost(response.status())) return std::nullopt;
      byte_string const chunk = backup_step(path, step, std::move(response));
      if (chunk.size() != chunk_size(sizes[shard], offset))
        adapters::detail::throw_backup_error(path, step + ": its replicas disagree about its size");
      if (begins_without_version({shard, offset, chunk}) &&
          needs_conversion(seen.original.versions, contents.machine))
        adapters::detail::throw_backup_error(path,
                                             step + ": it is being upgraded; repeat the backup");
      bound = std::max(bound, index_in({shard, offset, chunk}));
      file.append(frames.record(chunk));
    }
  }
  return sharded_backup_info{static_cast<std::uint32_t>(sizes.size()), file.publish([] {}).bytes,
                             bound, contents.missing_shards()};
}

inline sharded_backup_info save_shards(image_transfer& from, std::vector<machine_version> known,
                                       std::string const& path,
                                       sharded_backup_options const& wanted) {
  constexpr int max_attempts = 4;
  std::uint32_t const shards = backup_step(path, "connecting", from.connect());
  node_view const seen = backup_step(path, "connecting", from.view());
  auto const missing =
      backup_step(path, "reaching the shards", from.exclude_unavailable(seen.lost_shards));
  if (!missing.empty() && (!wanted.skips_unavailable_shards || missing.size() == shards)) {
    adapters::detail::throw_backup_error(
        path, std::to_string(missing.size()) + " of " + std::to_string(shards) +
                  " shards do not respond, such as shard " + std::to_string(missing.front()) +
                  (missing.size() == shards ? ""
                                            : "; skips_unavailable_shards saves the others, as "
                                              "does `synodctl backup --partial`"));
  }
  if (!seen.original.is_left && !seen.original.versions.empty()) known = seen.original.versions;
  backup_manifest contents{std::move(known),
                           std::vector<std::uint64_t>(shards, 1)};  // until measured
  for (group_id const shard : missing) contents.image_bytes[shard] = 0;
  for (int attempt = 1;; ++attempt) {
    std::size_t omitted = 0;
    if (wanted.skips_unavailable_shards)
      omitted = backup_step(path, "listing the transactions", from.pass_undecidable());
    auto saved = save_images(from, contents, seen, path, attempt < max_attempts);
    if (!saved) continue;
    saved->omitted_transactions = omitted;
    return *std::move(saved);
  }
}

inline void require_match(std::string const& path, backup_manifest const& contents,
                          std::vector<machine_version> const& known, std::uint32_t shards) {
  if (!contents.suits(known))
    adapters::detail::throw_backup_error(
        path, "the backup is of another state machine, or of a newer version of it" +
                  mismatch_text(known, contents.machine));
  if (contents.image_bytes.size() != shards) {
    adapters::detail::throw_backup_error(
        path, "the backup has " + std::to_string(contents.image_bytes.size()) +
                  " shards, but the service has " + std::to_string(shards));
  }
}

inline void require_eras(image_transfer const& to, std::string const& path) {
  call_status const status = to.check_eras();
  if (status == call_status::not_understood) {
    adapters::detail::throw_backup_error(
        path,
        "the service cannot begin an era until all its nodes have connected with "
        "one state machine; start, upgrade or remove the others");
  }
  backup_step<void>(path, "checking the shards", status);
}

inline std::uint64_t era_floor_for(std::string const& path, era_options const& wanted,
                                   std::uint64_t reached) {
  auto const floor = detail::choose_era_floor(wanted, reached);
  if (!floor) adapters::detail::throw_backup_error(path, detail::era_error_text(floor.error()));
  return *floor;
}
inline sharded_backup_info stage_images(image_transfer& to,
                                        std::vector<machine_version> const& known,
                                        std::string const& path, std::uint32_t shards) {
  node_view const seen = backup_step(path, "connecting", to.view());
  version_splicer with_version;
  auto const stage = [&](backup_manifest const& contents, image_chunk const& chunk) {
    require_match(path, contents, known, shards);
    if (!to.includes(chunk.shard)) return;
    std::string const shard = std::to_string(chunk.shard);
    bool const converts = !contents.machine.empty() &&
                          detail::schema_of(contents.machine.front()) &&
                          (needs_conversion(contents.machine, seen.versions) ||
                           needs_conversion(contents.machine, seen.original.versions));
    backup_step(path, "writing shard " + shard,
                to.write(converts ? with_version(chunk, contents) : chunk));
    if (chunk.offset + chunk.bytes.size() == contents.image_bytes[chunk.shard])
      backup_step(path, "decoding shard " + shard, to.stage(chunk.shard));
  };
  return read_sharded_backup(path, stage).info;
}
/// All shards but the `empty` ones are staged.
inline void load_staged(image_transfer& to, std::vector<group_id> const& empty,
                        std::string const& path, std::uint64_t floor) {
  for (group_id const shard : empty)
    backup_step(path, "preparing shard " + std::to_string(shard), to.stage_empty(shard));
  call_status const loaded = to.load(floor);
  if (loaded == call_status::unknown)
    adapters::detail::throw_backup_error(
        path, "unknown whether all shards or none were restored; repeat the restore");
  if (loaded == call_status::invalid_argument)
    adapters::detail::throw_backup_error(path,
                                         "the state machine cannot decode the state in the backup");
  backup_step<void>(path, "loading the shards", loaded);
}

inline sharded_backup_info load_shards(image_transfer& to,
                                       std::vector<machine_version> const& known,
                                       std::string const& path, era_options const& next_era) {
  auto const verified = read_sharded_backup(path, [](auto const&, auto const&) {});
  std::uint64_t const floor = era_floor_for(path, next_era, verified.info.era_bound);
  std::uint32_t const shards = backup_step(path, "connecting", to.connect());
  require_eras(to, path);
  sharded_backup_info info = stage_images(to, known, path, shards);
  // Clients must not arrive at an empty service that serves them.
  bool const holds_clients = to.awaits_restore();
  auto const note_restore = [&] { return to.note_restore(verified.cluster_id, floor); };
  if (holds_clients) {
    reply<void> const noted = note_restore();  // nodes of 0.3.0 do not know it
    if (noted.status() != call_status::not_understood)
      backup_step(path, "recording the restore", noted);
  }
  load_staged(to, info.missing_shards, path, floor);
  // The restore is done. If this fails, clients of the old cluster say that they need a restart.
  if (!holds_clients) (void)note_restore();
  return info;
}

/// Gives lost shards the states in a backup, or their initial ones if `path` is empty. `wanted` is
/// sorted; empty: all lost shards. Returns those that it has recreated.
inline std::vector<group_id> recreate_shards(image_transfer& to, std::vector<group_id> wanted,
                                             std::string const& path, std::uint64_t era_floor = 0,
                                             bool allows_other_cluster = false) {
  std::string const subject = path.empty() ? "recreating shards" : path;
  auto const backup =
      path.empty() ? verified_backup{} : read_sharded_backup(path, [](auto const&, auto const&) {});
  std::uint32_t const shards = backup_step(subject, "connecting", to.connect());
  node_view const seen = backup_step(subject, "connecting", to.view());
  if (are_other_clusters(backup.cluster_id, seen.best_id()) && backup.cluster_id != seen.origin &&
      !allows_other_cluster) {
    adapters::detail::throw_backup_error(
        subject,
        "the backup is of another cluster; if this one was restored from that, "
        "pass --other-cluster to `synodctl shards recreate`");
  }
  if (wanted.empty()) wanted = seen.lost_shards;
  for (group_id const shard : wanted) {
    if (!std::ranges::binary_search(seen.lost_shards, shard))
      adapters::detail::throw_backup_error(
          subject, "shard " + std::to_string(shard) +
                       " is not lost; see `synodctl shards` and `synodctl recover --help`");
    if (std::ranges::count(backup.info.missing_shards, shard) != 0)
      adapters::detail::throw_backup_error(subject,
                                           "the backup lacks shard " + std::to_string(shard));
  }
  if (wanted.empty()) return wanted;
  std::uint64_t const floor =
      era_floor_for(subject, {era_floor}, std::max(backup.info.era_bound, seen.era_floor));
  to.restrict_to(wanted);
  if (!path.empty()) stage_images(to, seen.versions, path, shards);
  load_staged(to, path.empty() ? wanted : std::vector<group_id>{}, subject, floor);
  return wanted;
}

}  // namespace runtime::sharding

/// Writes one state of all shards to a new file. It contains every write that was acknowledged
/// before the call. Blocks, and throws `service_error`. The timeout applies to each step.
template <class Machine, std::same_as<sharded_backup_options> Wanted>  // `{}` means `call_options`
sharded_backup_info backup(sharded<Machine> const& service, std::string const& path,
                           Wanted const& wanted, call_options const& options = {},
                           std::source_location by = std::source_location::current()) {
  runtime::sharding::image_transfer from{runtime::sharding::runner_of(service), options, by};
  return save_shards(from, typed_machine<Machine>::known_versions(), path, wanted);
}

/// Needs all shards.
template <class Machine>
sharded_backup_info backup(sharded<Machine> const& service, std::string const& path,
                           call_options const& options = {},
                           std::source_location by = std::source_location::current()) {
  return synod::backup(service, path, sharded_backup_options{}, options, by);
}

/// Checks every byte of such a file. Throws `service_error`.
inline sharded_backup_info verify_sharded_backup(std::string const& path) {
  return runtime::sharding::read_sharded_backup(path, [](auto const&, auto const&) {}).info;
}

/// Restores all shards or none. The service has as many shards as the backup, and has not executed
/// any command. Blocks, and throws `service_error`. The timeout applies to each step.
/// It begins an `era`, and rejects a clock that is earlier than the backup.
template <class Machine, std::same_as<era_options> Era>  // deduced, so `{}` means `call_options`
sharded_backup_info restore(sharded<Machine>& service, std::string const& path, Era const& next_era,
                            call_options const& options = {},
                            std::source_location by = std::source_location::current()) {
  runtime::sharding::image_transfer to{runtime::sharding::runner_of(service), options, by};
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
