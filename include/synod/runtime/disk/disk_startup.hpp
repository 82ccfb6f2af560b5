// SPDX-License-Identifier: BSL-1.0
// Brings a database up to the snapshot of its log, or finds that the two do not belong together.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/replica/detail/logged_commands.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/runtime/disk/disk_executor.hpp"
#include "synod/runtime/disk/disk_loader.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Runs in the database's thread, while nothing else uses the log. Errors fail the database.
class disk_startup {
  using sessions = disk_state::sessions;
  using bytes = std::span<std::byte const>;

 public:
  disk_startup(guarded_database& database, disk_executor& executor, any_log const& log)
      : database_(database), executor_(executor), log_(log), held_(log.wide().snapshot()) {}

  void run() {
    std::string stored;
    database_.attempt("checkpoint", [&] { stored = database_.machine().checkpoint(); });
    disk_checkpoint found;
    stored.empty() ? identify_records() : read_checkpoint(stored, found);
    if (database_.has_failed()) return;
    if (stored.empty() && is_log_from_memory()) return import_state();

    bool const has_entries = stored.empty() ? log_.base().index == log_index{} : holds(found.at);
    if (!has_entries && held_ && found.at.index < held_->at.index) return load(*held_, found.at);
    if (!has_entries) return reject(found.at, "which the log lacks: one of them is an old copy");
    database_.migration = found.migration;
    if (!stored.empty()) {
      if (!executor_.resume(found.state, found.at)) return;
      // A process that was killed may have left this checkpoint unsynced.
      database_.attempt("sync", [this] { database_.machine().sync(); });
    }
    executor_.describe();  // gives the machine the logged limits
    finish_entry();
    if (held_) execute_up_to(held_->at);
  }

 private:
  static constexpr char const* advice =
      ". Start with the right directories, or replace the node (docs/disk-machines.md)";
  /// Imported records need no comparison: a restored cluster has one node.
  static constexpr std::uint64_t imported_origin = 1;

  void fail(errc code, std::string text) { (void)database_.fail(code, std::move(text)); }
  void reject(log_position found, std::string const& why) {
    fail(errc::corrupt,
         "the database is at index " + std::to_string(found.index.value) + ", " + why + advice);
  }
  bool holds(log_position at) const noexcept {
    auto const run = log_.run_at(at.index);
    return at.index != log_index{} && (run ? run->first.ballot == at.ballot : at == log_.base());
  }
  /// Calls `each(position, command)`. Returns the position of the last entry, of any kind.
  log_position for_each_command(log_position after, log_index last, auto const& each) {
    while (after.index < last && !database_.has_failed()) {
      auto const run = log_.run_at(next(after.index));
      if (!run) break;
      after = {next(after.index), run->first.ballot};
      detail::for_each_logged_command(log_, previous(after.index), after.index,
                                      [&](bytes command) { each(after, command); });
    }
    return after;
  }

  void read_checkpoint(std::string const& stored, disk_checkpoint& found) {
    auto const read = disk_checkpoint::decode(bytes_in(stored));
    if (!read) {
      return fail(
          errc::corrupt,
          std::string{"the database's checkpoint is damaged, or from a newer version of synod: "} +
              read.error().what);
    }
    found = *read;
    if (found.incarnation == log_.incarnation()) return;
    fail(errc::not_empty,
         std::string{"the database belongs to another node, or to an earlier log of this one"} +
             advice);
  }
  /// Of a database without a checkpoint.
  void identify_records() {
    detail::xxhash::xxh3_stream hash;
    hash.reset();
    bool has_records = false;
    auto const add = [&](std::string_view text) {
      std::array<std::byte, 8> length{};
      detail::put_number(length.data(), text.size(), length.size());
      hash.add(length.data(), length.size());
      hash.add(bytes_in(text).data(), text.size());
    };
    auto const view = database_.freeze();
    database_.attempt("scan", [&] {
      view->scan([&](std::string_view key, std::string_view value) {
        has_records = true;
        return add(key), add(value), database_.is_adopted;
      });
    });
    if (!has_records) return;
    if (!database_.is_adopted) {
      return fail(errc::not_empty,
                  "the database has records but no checkpoint: begin with an empty one, or found "
                  "the cluster on it with synod::adopt_database (docs/disk-machines.md)");
    }
    database_.attempt("sync", [this] { database_.machine().sync(); });
    executor_.holder().origin = std::max(hash.digest(), imported_origin + 1);
  }

  void finish_entry() {
    for (disk_outcome unused; !executor_.finish(unused);) continue;
  }
  void execute_up_to(log_position last) {
    auto const execute = [this](log_position at, bytes command) {
      disk_outcome unused;
      executor_.execute(at, command, unused);
      finish_entry();
      if (executor_.is_commit_due()) executor_.commit();
    };
    if (executor_.at().index >= last.index) return;
    executor_.skip_to(for_each_command(executor_.at(), last.index, execute));
    executor_.commit();
    database_.attempt("sync",
                      [this] { database_.machine().sync(); });  // the log may be compacted now
  }
  void load(detail::wide_snapshot_info const& held, log_position found) {
    if (auto const trailer = read_trailer(log_, held); trailer && !trailer->is_full) {
      return reject(found, "behind the log's snapshot at " + std::to_string(held.at.index.value) +
                               ": it is new or an old copy, or lost a sync");
    }
    auto loader = disk_loader::open(log_, held);
    if (!loader) return void(database_.check(loader.error()));
    while (!loader->is_done() &&
           database_.check(loader->read(log_) ? error{} : unreadable_snapshot))
      executor_.load(*loader);
  }

  // --- the log of a machine in memory ---

  bool is_log_from_memory() {
    if (held_) {
      auto const trailer = read_trailer(log_, *held_);
      return !trailer && trailer.error().code == errc::bad_input;
    }
    // An initial state ends like a snapshot. Releases that logged none had no machines on disk.
    std::optional<bool> verdict;
    detail::for_each_logged_command(log_, {}, {max_index}, [&](bytes command) {
      if (verdict || command.empty()) return;
      auto const verb = static_cast<machine::session_verb>(command.front());
      if (verb == machine::session_verb::request) verdict = true;
      if (verb == machine::session_verb::initial_state) verdict = !disk_trailer::decode(command);
    });
    return verdict.value_or(false);
  }
  /// Any other log may be the only copy of the state, and the import replaces its snapshot.
  bool is_just_restored() const {
    bool is_restored = false;
    detail::for_each_logged_command(log_, log_.base().index, {max_index}, [&](bytes command) {
      if (command.empty()) return;
      auto const verb = static_cast<machine::session_verb>(command.front());
      if (verb == machine::session_verb::era) is_restored = true;
      if (verb == machine::session_verb::request || verb == machine::session_verb::direct)
        is_restored = false;
    });
    return is_restored;
  }
  /// All entries of a sole member count as committed. One transaction takes the whole state.
  void import_state() {
    auto const members = log_.wide().configuration_before({max_index});
    if (database_.hooks.import_state == nullptr || executor_.holder().origin != 0 || !members ||
        members->who.members.size() != 1 || !is_just_restored()) {
      return fail(
          errc::bad_input,
          "the log is of a state machine in memory, not of one on disk. To move it, restore "
          "a final backup beside an empty database, and give the machine `imports_from` and "
          "`import_state` (docs/disk-machines.md)");
    }
    result<sessions> old = from_snapshot();
    if (!old) return void(database_.check(old.error()));
    std::vector<std::byte> buffer;
    bool was_sealed = false;  // when the restore began its era
    auto const apply = [&](log_position at, bytes command) {
      machine::detail::session_history const before = sessions::history_access::of(*old);
      buffer.resize(old->max_response_bytes());
      old->apply(at.index, command, buffer);
      database_.check(old->halted());
      if (sessions::history_access::of(*old).era_floor != before.era_floor)
        was_sealed = before.is_sealed;
    };
    log_position const last =
        for_each_command(held_ ? held_->at : log_position{}, {max_index}, apply);
    if (database_.has_failed()) return;
    if (!was_sealed) {
      return fail(errc::bad_input,
                  "the log was restored from a backup that is not final, so a move would lose the "
                  "writes that the old cluster acknowledged after it. Restore one from "
                  "final_backup or `synodctl backup --final` into a new directory. If the old "
                  "cluster is gone, run the program in memory on this directory, and take it there "
                  "(docs/disk-machines.md)");
    }
    std::vector<std::byte> stub;
    sessions::history_access::save_own(*old, stub);
    executor_.holder().origin = imported_origin;
    executor_.holder().save(stub);
    if (!executor_.resume(stub, last)) return;
    executor_.describe();
    database_.attempt("import_state",
                      [&] { database_.hooks.import_state(database_.machine(), old->inner()); });
    finish_entry();
    executor_.write_checkpoint();
    // A repeated import would execute the entries that follow on the wrong machine.
    database_.attempt("sync", [this] { database_.machine().sync(); });
  }
  result<sessions> from_snapshot() const {
    sessions own = executor_.state();
    auto made = sessions::make(own.limits(), database_.hooks.make_in_memory());
    if (made) sessions::history_access::commands(*made) = sessions::history_access::commands(own);
    if (made) sessions::history_access::replay_as_service(*made);
    if (!made || !held_) return made;
    std::vector<std::byte> saved;
    if (!read_snapshot_into(saved, log_, *held_, 0, held_->bytes)) return unreadable_snapshot;
    return machine_of(saved, *made);
  }

  guarded_database& database_;
  disk_executor& executor_;
  any_log const& log_;
  std::optional<detail::wide_snapshot_info> held_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
