// SPDX-License-Identifier: BSL-1.0
// Takes the stubs and full snapshots of a machine on disk, and loads received ones, off the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/disk/disk_host.hpp"
#include "synod/runtime/disk/disk_loader.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Does one of these at a time. The driver's worker streams full snapshots, and sees this object as
/// a replica that never asks for anything. Without such a worker, everything runs in place.
class disk_host::disk_worker final : public worker, private target {
 public:
  disk_worker(disk_host& host, target& replica,
              std::function<std::unique_ptr<worker>(target&)> const& make_inner)
      : host_(host), replica_(replica), inner_(make_inner(*this)) {}

  /// Begins a stub, for the compactor. The driver's worker calls it too, for a full snapshot.
  bool begin_snapshot() override {
    if (!host_.replay_.is_starting_full && is_busy()) return false;
    if (!replacing_ && !replica_.begin_snapshot()) return false;
    if (host_.replay_.is_starting_full) {
      host_.writes_full_at_ = host_.applied_;
      host_.database.scanned_bytes = 0;
      return true;
    }
    stub_ = snapshot_of(machine());
    *awaits_database_ = true;
    // Also while the node stops.
    host_.thread.post([&host = host_, waits = awaits_database_] {
      host.executor->commit();
      return host.thread.reply([waits] { *waits = false; }), true;
    });
    if (inner_) return true;
    host_.thread.drain();
    sync();
    add_stub();
    return true;
  }

  void serve() override {
    if (inner_ && inner_->is_busy()) inner_->serve();
    if (inner_ && (inner_->is_busy() || inner_->has_job())) return;
    host_.writes_full_at_.reset();
    if (host_.database.has_failed() || *awaits_database_) return;
    if (!stub_.empty()) return host_.syncs_since_ ? add_stub() : sync();
    if (load_) return continue_load();
    if (auto const whole = replica_.snapshot_to_restore()) return begin_load(*whole);
    if (replacing_) host_.inspected_ = {};
    if (host_.has_full_snapshot()) {
      host_.wants_full_ = false;
    } else if (replacing_ && replacing_->is_written() && holds(replacing_->stub)) {
      return;  // the log shows it once it is durable
    }
    replacing_.reset();
    if (host_.wants_full_) return await_view();
    if (replica_.snapshot_due() || replica_.snapshot_needs_retry() || host_.is_full_unneeded())
      begin_snapshot();
  }

  /// A backup's pin would otherwise make the compactor ask in every turn.
  bool is_busy() override {
    return !stub_.empty() || load_ || replacing_ || host_.wants_full_ || host_.keeps_snapshot() ||
           (inner_ && inner_->is_busy());
  }

 private:
  /// A full snapshot at the index of the log's stub. The replica does not know of it.
  struct replacement {
    detail::wide_snapshot_info stub;
    std::uint64_t offset = 0;
    std::uint64_t total = 1;

    bool is_written() const noexcept { return offset == total; }
  };

  /// The database's thread has it while `awaits_database_`.
  struct load {
    disk_loader loader;
    disk_outcome state;
  };

  bool holds(detail::wide_snapshot_info const& snapshot) const {
    auto const held = host_.log_->wide().snapshot();
    return held && held->at == snapshot.at;
  }

  void sync() {
    host_.syncs_since_ = host_.now_;
    auto const job = [this] {
      host_.database.attempt("sync", [this] { host_.database.machine().sync(); });
      if (host_.on_sync) host_.on_sync();
    };
    inner_ ? inner_->start_job(job) : job();
  }
  void add_stub() {
    host_.syncs_since_.reset();
    std::vector<std::byte> const bytes = std::exchange(stub_, {});
    if (host_.database.failure().code == errc::ok) replica_.add_to_snapshot(bytes, bytes.size());
  }

  void await_view() {
    if (!host_.barrier_) return host_.now_ >= next_view_at_ ? host_.request_barrier() : void();
    if (host_.barrier_->index > host_.applied_) return;
    if (host_.barrier_->index == host_.applied_) {
      host_.replay_.view.swap(host_.barrier_->view);
      begin_full();
    }
    next_view_at_ = host_.now_ + commit_interval;  // in case this attempt fails
    host_.lift_barrier();
  }
  void begin_full() {
    auto const held = host_.log_->wide().snapshot();
    if (held && held->at.index == host_.applied_) {
      // A later index needs a commit, and that may need the follower which waits for this snapshot.
      if (!host_.log_->wide().can_replace_snapshot()) {
        host_.needs_entry_ = std::exchange(asked_at_, host_.applied_) != host_.applied_;
        return;
      }
      replacing_ = replacement{*held};
    }
    host_.replay_.is_starting_full = true;
    if (inner_) {
      inner_->begin_snapshot();
    } else if (begin_snapshot()) {
      host_.database.attempt("scan", [this] {
        auto view = machine().freeze();
        stream_snapshot(view, [this](auto bytes, std::uint64_t total) {
          return add_to_snapshot(bytes, total);
        });
      });
    }
    host_.replay_.is_starting_full = false;
    if (!inner_ || !inner_->is_busy()) host_.writes_full_at_.reset();
  }

  void begin_load(detail::wide_snapshot_info const& whole) {
    // The snapshot must be durable before the records that it replaces are removed.
    if (host_.log_->sync().code != errc::ok) return;
    auto opened = disk_loader::open(*host_.log_, whole);
    if (host_.log_->failure()) return;
    loaded_ = opened ? machine().restored(opened->state()) : opened.error();
    if (!*loaded_) return install(whole);
    load_ = std::make_shared<load>(load{std::move(opened).value(), {}});
    continue_load();
  }

  void continue_load() {
    if (load_->loader.is_done()) {
      auto const done = std::exchange(load_, nullptr);
      host_.continue_from(done->state, **loaded_);
      return install(done->loader.snapshot());
    }
    if (!load_->loader.read(*host_.log_)) return load_.reset();  // a newer snapshot has arrived
    *awaits_database_ = true;
    auto const write = [&host = host_, next = load_, waits = awaits_database_] {
      host.executor->load(next->loader);
      if (next->loader.is_done()) next->state = host.executor->describe();
      return host.thread.reply([waits] { *waits = false; }), true;
    };
    host_.post(write, true);
  }

  void install(detail::wide_snapshot_info const& whole) {
    (void)replica_.install_machine(*std::exchange(loaded_, {}), whole);
  }

  // --- for the driver's worker ---

  sessions const& machine() const override { return replica_.machine(); }
  bool add_to_snapshot(std::span<std::byte const> bytes, std::uint64_t total) override {
    if (!replacing_) return replica_.add_to_snapshot(bytes, total);
    if (!holds(replacing_->stub)) return false;
    detail::wide_snapshot_info whole = replacing_->stub;
    whole.bytes = replacing_->total = total;
    host_.log_->wide().keep_snapshot(whole, bytes, replacing_->offset,
                                     detail::replaces_same_index{});
    replacing_->offset += bytes.size();
    return true;
  }
  void give_up_snapshot() override { replica_.give_up_snapshot(); }
  std::size_t unwritten_snapshot_parts() const override {
    return replica_.unwritten_snapshot_parts();
  }
  std::optional<std::span<std::byte const>> read_snapshot(
      snapshot_chunk const& part) const override {
    return replica_.read_snapshot(part);
  }
  result<sessions> install_machine(result<sessions> saved,
                                   detail::wide_snapshot_info const& info) override {
    return replica_.install_machine(std::move(saved), info);
  }
  void give_up_restore() override { replica_.give_up_restore(); }

  disk_host& host_;
  target& replica_;
  std::vector<std::byte> stub_;  // waits for the commit and the sync
  std::shared_ptr<bool> awaits_database_ = std::make_shared<bool>(false);
  std::shared_ptr<load> load_;
  instant next_view_at_;
  std::optional<result<sessions>> loaded_;
  std::optional<replacement> replacing_;
  log_index asked_at_;
  std::unique_ptr<worker> inner_;  // last, so that its jobs end first
};

inline auto disk_host::make_worker(
    target& replica, std::function<std::unique_ptr<worker>(target&)> const& make_inner)
    -> std::unique_ptr<worker> {
  return std::make_unique<disk_worker>(*this, replica, make_inner);
}

}  // namespace synod::inline SYNOD_ABI::runtime
