// SPDX-License-Identifier: BSL-1.0
// The thread that brings a log on plain files to disk: all that came in during one sync goes
// together into the next batch (group commit).
#pragma once

#include <atomic>
#include <concepts>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "synod/adapters/detail/directory_watch.hpp"
#include "synod/adapters/detail/file_log_check.hpp"
#include "synod/adapters/files/detail/direct_writes.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/or_else_abandon.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/files.hpp"
#include "synod/store/detail/file_log/journal.hpp"
#include "synod/store/detail/file_log/write_queue.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// How a log's thread works.
struct log_thread_options {
  duration mark_after;
  duration sync_delay;
  std::function<void()> on_progress;
  /// Unused segment files beyond this many are truncated, one per second; empty: none is.
  std::optional<std::size_t> spare_files{};
};

/// A writer of `basic_file_log`. Its end is an orderly one: what was issued is written first.
template <wal::file_directory Files>
class log_thread {
 public:
  log_thread(wal::journal<Files> journal, log_thread_options options)
      : m_(std::make_unique<shared>(std::move(journal), std::move(options))) {}

  /// If `change` throws, the log has failed: the queue may end with part of a record.
  template <class Change>
  void issue(Change&& change) {
    bool wake = false;
    {
      std::lock_guard const lock(m_->mutex);
      synod::detail::or_else_abandon([&] { change(m_->queue); }, [this] { m_->abandon(); });
      wake = std::exchange(m_->waiting, false);
    }
    if (wake) m_->wake.notify_one();
  }
  void drain() { (void)rested(); }
  void begin_life() {
    auto const lock = rested();  // a batch under way would tell of writes of the old life
    m_->queue.begin_life();
    m_->durable = 0;
  }
  void note_commit(log_index upto) noexcept {
    m_->commit.store(upto.value, std::memory_order_relaxed);
  }

  std::uint64_t durable() const noexcept { return m_->durable.load(std::memory_order_acquire); }
  std::uint64_t kept() const noexcept { return m_->kept.load(std::memory_order_acquire); }
  bool failed() const noexcept { return m_->failed.load(std::memory_order_acquire); }
  /// Only after `failed`.
  std::string const& failure() const noexcept {
    if (m_->is_abandoned) return m_->out_of_memory;
    return m_->lost.empty() ? m_->journal.why() : m_->lost;
  }
  Files const& files() const noexcept { return m_->journal.files(); }
  std::uint64_t syncs() const noexcept { return m_->syncs.load(std::memory_order_relaxed); }
  std::size_t outgoing_parts() const noexcept {
    std::lock_guard const lock(m_->mutex);
    return m_->queue.outgoing_parts();
  }

 private:
  std::unique_lock<std::mutex> rested() {
    std::unique_lock lock(m_->mutex);
    m_->drained.wait(lock, [&] { return m_->failed || (!m_->queue.has_work() && !m_->writing); });
    return lock;
  }

  struct shared {
    using clock = detail::periodic_check::clock;

    shared(wal::journal<Files>&& to, log_thread_options&& how)
        : journal(std::move(to)), options(std::move(how)) {
      thread = std::thread{[this] { run(); }};
    }
    ~shared() {
      {
        std::lock_guard const lock(mutex);
        stopping = true;
      }
      wake.notify_one();
      thread.join();
      if (maker.joinable()) maker.join();
    }

    // Under the mutex. The thread ends at its next check.
    void abandon() noexcept {
      if (failed.load()) return;
      is_abandoned = true;
      failed.store(true, std::memory_order_release);
    }

    void run() noexcept {
      std::unique_lock lock(mutex);
      while (!failed) {
        if (!queue.has_work()) {
          drained.notify_all();
          if (!wait_for_work(lock) && !unmarked) break;  // stopping, and all is marked
        }
        check_files(lock);
        if (failed) break;
        unmarked = queue.has_work();
        queue.take(in_hand, stopping ? 64 : 1);  // nothing more comes that would wait for them
        writing = true;
        lock.unlock();
        write();
        lock.lock();
        writing = false;
      }
      drained.notify_all();
    }
    // False: nothing has come, and the last batch is to be marked as done, or the end has come.
    bool wait_for_work(std::unique_lock<std::mutex>& lock) {
      auto const woken = [&] { return stopping || queue.has_work(); };
      waiting = true;
      auto const mark_at = clock::now() + to_chrono(options.mark_after);
      while (!failed) {
        bool const marks = unmarked && mark_at <= checks.due();
        if (wake.wait_until(lock, marks ? mark_at : checks.due(), woken) || marks) break;
        check_files(lock);
      }
      waiting = false;
      return queue.has_work();
    }

    void check_files(std::unique_lock<std::mutex>& lock) {
      if (failed || clock::now() < checks.due()) return;
      lock.unlock();
      lost = checks.run([&] { return find_loss(); });
      if (lost.empty() && options.spare_files) release_file(*options.spare_files);
      if (!lost.empty()) {
        failed.store(true, std::memory_order_release);
        if (options.on_progress) options.on_progress();
      }
      lock.lock();
    }
    // A log that fills segments quickly would soon create the file again.
    void release_file(std::size_t spare) {
      std::uint64_t const newest = journal.header().sequence;
      quiet_checks = std::exchange(checked_sequence, newest) == newest ? quiet_checks + 1 : 0;
      take_file(false);
      if (quiet_checks >= 2 && !maker.joinable()) journal.release_file(spare);
    }
    std::string find_loss() {
      if constexpr (std::same_as<Files, posix_files>) return file_check.run(journal);
      return {};
    }

    void write() {
      take_file(journal.lacks_file(in_hand.records.size()));
      error const bad = write_batch({commit.load(std::memory_order_relaxed)});
      if (options.sync_delay.ns != 0) std::this_thread::sleep_for(to_chrono(options.sync_delay));
      if (bad.code == errc::ok) {
        syncs.fetch_add(1, std::memory_order_relaxed);
        if (in_hand.kept != 0) kept.store(in_hand.kept, std::memory_order_release);
        durable.store(in_hand.sequence, std::memory_order_release);
      } else {
        lost = find_loss();
        if (!lost.empty()) lost = journal.why() + "; " + lost;
        failed.store(true, std::memory_order_release);
      }
      if (options.on_progress) options.on_progress();
      if (bad.code == errc::ok) make_file();
    }

    // Most batches are one write, which takes one call.
    error write_batch(log_index committed) {
      bool const is_short = in_hand.records.size() <= direct_writes::most_bytes;
      if (is_short && direct.open(journal.files(), journal.current_file())) {
        if (auto const sealed = journal.seal(in_hand, committed)) {
          error const bad = direct.write(sealed->offset, in_hand.records);
          if (bad.code != errc::ok) return journal.failed(*sealed, bad);
          journal.written(*sealed, in_hand.records);
          return {};
        }
      }
      return journal.write(in_hand, committed);
    }

    // Zeros are written by a thread of their own, ahead of need.
    void make_file() {
      if (maker.joinable() || made_none) return;
      making = journal.wanted_file();
      if (making.empty()) return;
#if defined(__cpp_exceptions)
      try {
        start_maker();
      } catch (std::system_error const&) {
        return;  // no thread is available: the journal creates the file when it needs it
      }
#else
      start_maker();
#endif
    }
    void start_maker() {
      is_made = false;
      maker = std::thread{[this, name = making, bytes = journal.wanted_bytes()] {
        auto file = journal.files().create(name, bytes);
        if (file) made.emplace(std::move(file).value());
        is_made.store(true, std::memory_order_release);
      }};
    }
    void take_file(bool needed) {
      if (!maker.joinable() || (!needed && !is_made.load(std::memory_order_acquire))) return;
      maker.join();
      made_none = !made;  // whoever needs it will try, and say what is wrong
      if (made) journal.add(making, std::move(*made));
      made.reset();
    }

    wal::journal<Files> journal;  // the thread's own, but for its files and, at the end, the error
    log_thread_options options;
    std::mutex mutex;
    std::condition_variable wake;
    std::condition_variable drained;
    // Under the mutex.
    wal::write_queue queue;
    bool writing = false;
    bool waiting = false;
    bool stopping = false;
    // The thread's own.
    wal::queued_batch in_hand;
    direct_writes direct;
    detail::periodic_check checks;
    detail::file_log_check file_check;
    std::string lost;       // other threads read it after `failed`
    bool unmarked = false;  // the last batch is one that a crash in its middle would lose
    bool made_none = false;
    std::uint64_t checked_sequence = 0;  // of the newest segment, at the last check
    std::uint64_t quiet_checks = 0;      // since it was begun
    std::string making;
    std::thread maker;
    std::optional<typename Files::file> made;
    std::atomic<bool> is_made{false};
    // Between the threads.
    std::atomic<std::uint64_t> commit{0};
    std::atomic<std::uint64_t> durable{0};
    std::atomic<std::uint64_t> kept{0};
    std::atomic<std::uint64_t> syncs{0};
    std::atomic<bool> failed{false};
    std::atomic<bool> is_abandoned{false};
    std::string const out_of_memory = "out of memory";
    std::thread thread;
  };

  std::unique_ptr<shared> m_;
};

}  // namespace synod::inline SYNOD_ABI::adapters
