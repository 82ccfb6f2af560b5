// SPDX-License-Identifier: BSL-1.0
// A plain node's disk: the shipped file log on simulated files, written under virtual time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/service/detail/any_log.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "tests/runtime/sim/volume.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// The log is open even while no process runs, so that the oracles can read it.
class file_disk {
  struct writer : test::stepped_writer {
    writer(wal::journal<test::memory_files> journal, file_disk& owner)
        : basic_stepped_writer(std::move(journal)), disk(&owner) {}

    void issue(auto const& change) {
      basic_stepped_writer::issue(change);
      disk->on_issue();
    }
    void drain() {
      while (!failed() && has_work()) disk->step();
    }

    file_disk* disk;
  };
  using file_log = basic_file_log<writer, largest_group_size>;

 public:
  /// Those of the process that uses the disk.
  struct observers {
    std::function<void()> on_progress;
    std::function<void(wide_log_batch const&)> before_write;
    std::function<void(payload)> on_entries;  ///< sees written entries and snapshot chunks
    std::function<void(log_index)> on_applied;
  };

  class log : public file_log {
   public:
    using file_log::file_log;
    using file_log::writer;

    void write(log_batch const& batch, payload entries, write_id id) noexcept {
      observers const& told = writer().disk->hooks;
      if (told.before_write) told.before_write(batch);
      file_log::write(batch, entries, id);
      if (told.on_entries && (batch.entries || batch.chunk)) told.on_entries(entries);
    }
    void committed(log_index upto) noexcept {
      file_disk const& disk = *writer().disk;
      if (disk.stores_commit || upto.value == max_index) file_log::committed(upto);
      if (disk.hooks.on_applied && upto > std::exchange(applied_, upto))
        disk.hooks.on_applied(upto);
    }
    std::optional<std::uint64_t> available_bytes() const noexcept {
      return std::uint64_t{1} << (writer().disk->is_nearly_full ? 12 : 40);
    }

   private:
    log_index applied_;
  };

  file_disk(world& sim, std::size_t node, duration sync_delay, test::disk_content content = {})
      : sim_(sim), node_(node), sync_delay_(sync_delay), volume_(std::move(content)) {
    reopen();
  }

  bool is_nearly_full = false;  ///< less than any reserve is free
  bool is_full = false;         ///< the next write fails
  bool stores_commit = true;    ///< which is optional for a store
  instant hung_until;
  observers hooks;

  log& live() const { return *log_; }
  any_log opened() const { return any_log{log_}; }
  std::uint64_t incarnation() const { return log_->incarnation(); }
  std::optional<std::string> note(std::string_view name) const { return log_->note(name); }
  bool has_failed() const { return log_->writer().failed(); }
  bool is_synced() const { return !has_failed() && !log_->writer().has_work(); }

  /// What a volume snapshot taken now would restore.
  std::shared_ptr<file_disk> copy() const {
    auto made = std::make_shared<file_disk>(sim_, node_, sync_delay_, volume_.content());
    made->stores_commit = stores_commit;
    return made;
  }
  /// The process has ended, perhaps in the middle of a batch.
  void crash(bool loses_power) {
    if (!is_full && log_->writer().has_work()) {
      std::size_t const operations = sim_.below(4);
      if (volume_.crash_during(operations, loses_power, sim_.bits(), [this] { step(); }))
        sim_.count("seen: unsynced writes lost");
    }
    if (loses_power) volume_.lose_power();
    reopen();
  }
  /// Runs a tool on the log, in batches of any size.
  void run_tool(std::function<void(any_log&)> const& tool) {
    run(tool);
    reopen();
  }
  /// The same, up to a power loss at a random step. Returns why the log then does not open; in that
  /// case, call `erase`.
  std::string interrupt_tool(std::function<void(any_log&)> const& tool) {
    std::size_t const operations = sim_.below(16);
    volume_.crash_during(operations, true, sim_.bits(), [&] { run(tool); });
    return open();
  }
  void erase() {
    volume_.erase();
    reopen();
  }

 private:
  std::string open() {
    hooks = {};
    is_scheduled_ = false;
    std::string why;
    test::memory_files const files = volume_.files();
    log_identity const who{"synod", {node_}};
    wal::recovery_options const how{sim_.bits(), test::test_segment_bytes, 1024};
    volume_.use(false, [&] {
      auto held = wal::recovery<test::memory_files, largest_group_size>(files, who, how, why).run();
      if (!held) return;
      writer to{{files, *held, test::test_segment_bytes}, *this};
      log_ = std::make_shared<log>(std::move(to), std::move(held).value(), std::size_t{4096});
    });
    return why;
  }
  void reopen() {
    std::string const why = open();
    if (why.empty()) return;
    sim_.fail("disk: the log of node " + std::to_string(node_) + " does not open: " + why);
    erase();
  }
  void run(std::function<void(any_log&)> const& tool) {
    any_log in_use = opened();
    runs_tool_ = true;
    tool(in_use);
    runs_tool_ = false;
  }

  void step() {
    volume_.use(is_full, [this] { log_->writer().step(); });
  }
  void on_issue() {
    if (runs_tool_) return sim_.one_in(2) ? step() : void();
    if (!std::exchange(is_scheduled_, true)) later(sync_delay_, &file_disk::write_batch);
  }
  void write_batch() {
    if (sim_.now() < hung_until)
      return later(std::min(hung_until - sim_.now(), milliseconds(100)), &file_disk::write_batch);
    is_scheduled_ = false;
    if (log_->writer().has_work()) step();
    if (hooks.on_progress) hooks.on_progress();
    if (has_failed()) return;
    if (log_->writer().has_work()) return on_issue();
    if (sim_.one_in(16)) later(milliseconds(200), &file_disk::mark_last_batch);
  }
  /// With an empty one, which also stores the commit index.
  void mark_last_batch() {
    if (is_synced() && !is_full && sim_.now() >= hung_until) step();
  }
  void later(duration delay, void (file_disk::*action)()) {
    sim_.after(delay, [this, action, of = std::weak_ptr{log_}] {
      if (!of.expired()) (this->*action)();
    });
  }

  world& sim_;
  std::size_t node_;
  duration sync_delay_;
  test::simulated_volume volume_;
  std::shared_ptr<log> log_;
  bool is_scheduled_ = false;
  bool runs_tool_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
