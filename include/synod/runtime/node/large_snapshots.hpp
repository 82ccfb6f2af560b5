// SPDX-License-Identifier: BSL-1.0
// Saves and restores a large machine beside the loop of its replica, on any driver.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/runtime/node/snapshot_buffer.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A failed attempt is counted, and retried after a pause. `Background` is constructed from its
/// `loop`, and provides:
///
/// | member                    | purpose                                                         |
/// |---------------------------|-----------------------------------------------------------------|
/// | `now()`                   | the clock                                                       |
/// | `run(job)`, `is_running`  | one thread, after its previous job; false if none can start     |
/// | `post(action)`            | from any thread to the loop, unless it is destroyed before      |
/// | `make_saver(part, ended)` | a shared `saver`, with the members of `snapshot_saver`          |
/// | `fork_bytes()`            | the size above which a child process is cheaper than saving     |
template <class Machine, class Background>
class large_snapshots {
 public:
  /// `like` has the limits of the replica's machine. The loop outlives this object.
  large_snapshots(typename Background::loop& loop, Machine like)
      : like_(std::move(like)), background_(loop) {}
  large_snapshots(large_snapshots const&) = delete;
  large_snapshots& operator=(large_snapshots const&) = delete;
  ~large_snapshots() {
    if (saving_) saving_->stop();
  }

  /// To be called in every turn of the loop. `became(result<Machine>, snapshot_info)` is told of a
  /// machine that was restored, and gives the one that is of no more use.
  template <class Replica, class Log, class Became>
  void serve(Replica& of, Log const& log, Became&& became) {
    if (is_saving_) return read_saved(log);
    if (is_restoring_) return;
    if (saving_ && saving_->is_over()) saving_.reset();
    // The owner may have saved it in place. A pause would then only hold up its other groups.
    if (retry_at_ && background_.now() < *retry_at_ &&
        (needs_retry(of) || of.snapshot_to_restore()))
      return;
    retry_at_.reset();
    if (background_.is_running()) return;  // it still destroys the previous machine
    if (of.snapshot_due() || needs_retry(of)) begin_snapshot(of, log);
    if (auto const whole = of.snapshot_to_restore()) {
      is_restoring_ = true;
      bytes_.emplace(whole->bytes);
      read(of, log, *whole, std::forward<Became>(became));
    }
  }
  /// Whether or not one is due. False: one is under way, or as of `replica::begin_snapshot`.
  template <class Replica, class Log>
  bool begin_snapshot(Replica& of, Log const& log) {
    if (saving_ || is_restoring_ || !of.begin_snapshot()) return false;
    if (is_cheaper_than_fork(of.machine())) {
      std::vector<std::byte> const bytes = snapshot_of(of.machine());
      last_bytes_ = bytes.size();
      return of.add_to_snapshot(bytes, bytes.size());
    }
    auto const part = [this, &of, &log](std::span<std::byte const> bytes, std::uint64_t total) {
      last_bytes_ = total;
      bool const wants_more = of.add_to_snapshot(bytes, total);
      read_saved(log);
      return wants_more;
    };
    auto const ended = [this, &of](bool all) {
      is_saving_ = false;
      if (all) return void(pause_ = pauses.first);
      of.give_up_snapshot();
      if (needs_retry(of)) back_off();
    };
    saving_ = background_.make_saver(part, ended);
    is_saving_ = true;
    saving_->begin(of.machine());
    saving_->read();
    return is_saving_;
  }

  /// Whether `serve` has work in progress, or a failed attempt to repeat.
  bool is_busy() { return background_.is_running() || saving_ || is_restoring_ || retry_at_; }

 private:
  static constexpr synod::detail::backoff pauses{milliseconds(100), seconds(10)};

  /// The last size accounts for the responses that sessions keep, which are not measured.
  bool is_cheaper_than_fork(Machine const& machine) const noexcept {
    std::uint64_t const fork_bytes = background_.fork_bytes();
    return !has_frozen_view(machine) && last_bytes_ <= fork_bytes &&
           synod::detail::saves_within(machine, fork_bytes, false);
  }
  static bool needs_retry([[maybe_unused]] auto const& of) noexcept {
    if constexpr (requires { of.snapshot_needs_retry(); }) {
      return of.snapshot_needs_retry();
    }
    return false;
  }
  void back_off() noexcept {
    retry_at_ = background_.now() + pause_;
    pause_ = pauses.after(pause_);
  }

  /// No faster than the disk takes it.
  template <class Log>
  void read_saved(Log const& log) {
    if (log.unwritten_snapshot_parts() < 16) saving_->read();
  }

  /// A part a turn.
  template <class Log, class Became>
  void read(auto& of, Log const& log, auto const& whole, Became became) {
    if (!bytes_->read_part(log, whole.at)) {  // there is a newer one
      bytes_.reset();
      return void(is_restoring_ = false);
    }
    background_.post([this, &of, &log, whole, became] {
      !bytes_->is_full() ? read(of, log, whole, became) : restore(of, whole, became);
    });
  }
  template <class Became>
  void restore([[maybe_unused]] auto& of, auto const& whole, Became became) {
    bool const has_begun = background_.run([this, whole, became] {
      auto made = std::make_shared<result<Machine>>(bytes_->decode(like_));
      bytes_.reset();
      background_.post([this, whole, became, made] {
        auto before = std::make_shared<result<Machine>>(became(std::move(*made), whole));
        is_restoring_ = false;
        background_.run([before = std::move(before)]() mutable { before.reset(); });
      });
    });
    if (has_begun) return;
    bytes_.reset();
    is_restoring_ = false;
    if constexpr (requires { of.give_up_restore(); }) of.give_up_restore();
    back_off();
  }

  Machine like_;
  std::shared_ptr<typename Background::saver> saving_;
  bool is_saving_ = false;
  bool is_restoring_ = false;
  std::optional<snapshot_buffer> bytes_;  // of the snapshot that is restored
  std::uint64_t last_bytes_ = 0;          // of the last snapshot saved here
  std::optional<instant> retry_at_;
  duration pause_ = pauses.first;
  Background background_;  // last, so that its thread ends first
};

/// The `snapshot_worker` of every driver.
template <class Machine, class Background>
class background_snapshots final : public snapshot_worker {
 public:
  /// `like` has the limits of the replica's machine. The references outlive the worker.
  background_snapshots(typename Background::loop& loop, snapshot_target<Machine>& target,
                       Machine like)
      : target_(target), large_(loop, std::move(like)), jobs_(loop) {}

  bool begin_snapshot() override { return large_.begin_snapshot(target_, target_); }
  void serve() override {
    large_.serve(target_, target_,
                 [this](result<Machine>&& saved, synod::detail::wide_snapshot_info const& whole) {
                   return target_.install_machine(std::move(saved), whole);
                 });
  }
  bool is_busy() override { return large_.is_busy(); }

  void start_job(std::function<void()> const& job) override {
    if (!jobs_.run(job)) job();
  }
  bool has_job() override { return jobs_.is_running(); }

 private:
  snapshot_target<Machine>& target_;
  large_snapshots<Machine, Background> large_;
  Background jobs_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
