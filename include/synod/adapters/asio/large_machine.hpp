// SPDX-License-Identifier: BSL-1.0
// Saves and restores a large machine beside the loop of its replica.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/asio/detail/blocked_signals.hpp"
#include "synod/adapters/asio/snapshot_saver.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/snapshots.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Of one replica, by one loop, which both outlive it. The machine is saved by a `snapshot_saver`,
/// and restored, and ended, by a thread. A failed attempt is counted and retried after a pause.
template <class Machine>
class large_machine {
 public:
  /// `like` has the limits of the replica's.
  large_machine(boost::asio::io_context& loop, Machine like)
      : loop_(loop), like_(std::move(like)) {}
  large_machine(large_machine const&) = delete;
  large_machine& operator=(large_machine const&) = delete;
  ~large_machine() {
    *is_gone_ = true;
    if (saving_) saving_->stop();
    if (thread_.joinable()) thread_.join();
  }

  /// To be called in every turn of the loop. `became(result<Machine>, snapshot_info)` is told of a
  /// machine that was restored, and gives the one that is of no more use.
  template <class Replica, class Log, class Became>
  void serve(Replica& of, Log const& log, Became&& became) {
    if (is_saving_) return read_saved(log);
    if (is_restoring_) return;
    if (saving_ && saving_->is_over()) saving_.reset();
    if (retry_at_ && clock::now() < *retry_at_) return;
    retry_at_.reset();
    if (of.snapshot_due() || needs_retry(of)) begin_snapshot(of, log);
    if (is_thread_busy_) return;  // it still destroys the previous machine
    if (auto const whole = of.snapshot_to_restore()) {
      is_restoring_ = true;
      bytes_.clear();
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
      if (all) return void(pause_ = first_pause);
      of.give_up_snapshot();
      if (needs_retry(of)) back_off();
    };
    saving_ = std::make_shared<snapshot_saver>(loop_, snapshot_saver::listener{part, ended});
    is_saving_ = true;
    saving_->begin(of.machine());
    saving_->read();
    return is_saving_;
  }

  /// Whether `serve` has work in progress, or a failed attempt to repeat.
  bool is_busy() {
    if (!is_thread_busy_ && thread_.joinable()) thread_.join();
    return saving_ || is_restoring_ || thread_.joinable() || retry_at_;
  }

 private:
  static constexpr std::uint64_t part_bytes = std::uint64_t{256} << 10;
  static constexpr std::uint64_t fork_bytes = std::uint64_t{4} << 20;
  using clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds first_pause{100};
  static constexpr std::chrono::milliseconds longest_pause{10'000};

  /// The last size accounts for the responses that sessions keep, which are not measured.
  bool is_cheaper_than_fork(Machine const& machine) const noexcept {
    return !detail::has_frozen_view(machine) && last_bytes_ <= fork_bytes &&
           synod::detail::saves_within(machine, fork_bytes, false);
  }
  static bool needs_retry([[maybe_unused]] auto const& of) noexcept {
    if constexpr (requires { of.snapshot_needs_retry(); }) {
      return SYNOD_MUTANT(failed_snapshots_are_forgotten, of.snapshot_needs_retry(), false);
    }
    return false;
  }
  void back_off() noexcept {
    retry_at_ = clock::now() + pause_;
    pause_ = std::min(2 * pause_, longest_pause);
  }

  /// No faster than the disk takes it.
  template <class Log>
  void read_saved(Log const& log) {
    if (SYNOD_MUTANT(saves_faster_than_the_disk, log.unwritten_snapshot_parts() < 16, true))
      saving_->read();
  }

  /// A part a turn.
  template <class Log, class Became>
  void read(auto& of, Log const& log, auto const& whole, Became became) {
    std::uint64_t const count = std::min(part_bytes, whole.bytes - bytes_.size());
    auto const part = log.read_snapshot(
        {whole.at, bytes_.size(), static_cast<std::uint32_t>(count), whole.bytes});
    if (!part) return void(is_restoring_ = false);  // there is a newer one
    if (bytes_.empty()) bytes_.reserve(static_cast<std::size_t>(whole.bytes));
    bytes_.insert(bytes_.end(), part->begin(), part->end());
    later([this, &of, &log, whole, became] {
      bytes_.size() < whole.bytes ? read(of, log, whole, became) : restore(of, whole, became);
    });
  }
  template <class Became>
  void restore([[maybe_unused]] auto& of, auto const& whole, Became became) {
    bool const has_begun = run([this, whole, became] {
      auto made = std::make_shared<result<Machine>>(machine_of(bytes_, like_));
      free_bytes();
      later([this, whole, became, made] {
        auto before = std::make_shared<result<Machine>>(became(std::move(*made), whole));
        is_restoring_ = false;
        run([before = std::move(before)]() mutable { before.reset(); });
      });
    });
    if (has_begun) return;
    free_bytes();
    is_restoring_ = false;
    if constexpr (requires { of.give_up_restore(); }) of.give_up_restore();
    back_off();
  }

  /// Piece by piece: while the system takes memory back, no other thread gets any from it.
  void free_bytes() noexcept {
    constexpr std::size_t piece = std::size_t{2} << 20;
    std::size_t at = piece - reinterpret_cast<std::uintptr_t>(bytes_.data()) % piece;
    for (; at + piece <= bytes_.size(); at += piece) ::madvise(&bytes_[at], piece, MADV_DONTNEED);
    std::vector<std::byte>{}.swap(bytes_);
  }

  template <class Do>
  void later(Do&& act) {
    boost::asio::post(loop_, [is_gone = is_gone_, act = std::forward<Do>(act)] {
      if (!*is_gone) act();
    });
  }
  /// One thread at a time; who comes second has nothing but the end of the first to wait for.
  /// Returns false, and destroys `act`, if no thread can be started.
  template <class Do>
  bool run(Do&& act) {
    if (thread_.joinable()) thread_.join();
    detail::blocked_signals const inherited;
    is_thread_busy_ = true;
    try {
      thread_ = std::thread([this, work = std::forward<Do>(act)]() mutable {
        work();
        is_thread_busy_ = false;
      });
    } catch (std::system_error const&) {
      is_thread_busy_ = false;
    }
    return thread_.joinable();
  }

  boost::asio::io_context& loop_;
  Machine like_;
  std::shared_ptr<bool> is_gone_ =
      std::make_shared<bool>(false);  // read and set by the loop's thread
  std::shared_ptr<snapshot_saver> saving_;
  bool is_saving_ = false;
  bool is_restoring_ = false;
  std::vector<std::byte> bytes_;  // of the snapshot that is restored
  std::thread thread_;
  std::atomic<bool> is_thread_busy_{false};
  std::uint64_t last_bytes_ = 0;  // of the last snapshot saved here
  std::optional<clock::time_point> retry_at_;
  std::chrono::milliseconds pause_ = first_pause;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
