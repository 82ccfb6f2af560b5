// SPDX-License-Identifier: BSL-1.0
// Files in memory that remember all that was done to them, so that a test can look at what a crash
// would leave at any moment; and a writer that goes step by step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/store/detail/file_log/basic_file_log.hpp"
#include "synod/store/detail/file_log/files.hpp"
#include "synod/store/detail/file_log/journal.hpp"
#include "synod/store/detail/file_log/recovery.hpp"

namespace synod::test {

using disk_content = std::map<std::string, std::vector<std::byte>>;

struct disk_operation {
  enum class what { write, sync, create, remove } does = what::write;
  std::string name;
  std::uint64_t offset = 0;  // of `create`: the length
  std::vector<std::byte> bytes;
  int completed = 0;  // what the owner of the log had been told by then
};

inline constexpr error injected_error{errc::write_failed, "injected I/O error", 0};

struct simulated_disk {
  disk_content files;
  /// Of files whose creation failed or was interrupted, until the directory is synced.
  std::set<std::string> unsynced_names;
  std::vector<disk_operation> history;
  int completed = 0;
  std::size_t fails_at = std::numeric_limits<std::size_t>::max();  // place in the history
  std::size_t tried_after_failure = 0;
  // A single transient failure, after so many operations of any kind.
  std::uint64_t fails_once_after = UINT64_MAX;
  std::string failed_operation;
  std::string failed_file;

  void forget_unsynced_names() {
    for (std::string const& name : std::exchange(unsynced_names, {})) files.erase(name);
  }
  bool injects(char const* operation, std::string const& name) {
    if (fails_once_after-- != 0) return false;
    failed_operation = operation;
    failed_file = name;
    return true;
  }

  error done(disk_operation::what does, std::string const& name, std::uint64_t offset = 0,
             std::span<std::byte const> bytes = {}) {
    constexpr char const* names[] = {"write", "sync", "create", "remove"};
    if (injects(names[static_cast<int>(does)], name)) return injected_error;
    if (history.size() >= fails_at) {
      ++tried_after_failure;
      return {errc::write_failed, "the disk has failed", 0};
    }
    history.push_back({does, name, offset, {bytes.begin(), bytes.end()}, completed});
    return {};
  }
};

class memory_files {
 public:
  using what = disk_operation::what;

  class file {
   public:
    file(simulated_disk& disk, std::string name) : disk_(&disk), name_(std::move(name)) {}

    result<std::uint64_t> size() const noexcept {
      if (disk_->injects("size", name_)) return injected_error;
      return std::uint64_t{bytes().size()};
    }
    error read(std::uint64_t offset, std::span<std::byte> to) const noexcept {
      if (disk_->injects("read", name_)) return injected_error;
      if (offset + to.size() > bytes().size()) return {errc::corrupt, "ends too early", 0};
      std::copy_n(bytes().begin() + static_cast<std::ptrdiff_t>(offset), to.size(), to.begin());
      return {};
    }
    error write(std::uint64_t offset, std::span<std::byte const> from) noexcept {
      if (auto const bad = disk_->done(what::write, name_, offset, from); bad.code != errc::ok) {
        return bad;
      }
      auto& all = disk_->files[name_];
      all.resize(std::max<std::size_t>(all.size(), offset + from.size()));
      std::copy(from.begin(), from.end(), all.begin() + static_cast<std::ptrdiff_t>(offset));
      return {};
    }
    error sync() noexcept { return disk_->done(what::sync, name_); }
    error settle() noexcept { return disk_->injects("settle", name_) ? injected_error : error{}; }

   private:
    std::vector<std::byte> const& bytes() const { return disk_->files.at(name_); }

    simulated_disk* disk_;
    std::string name_;
  };

  explicit memory_files(simulated_disk& disk) : disk_(&disk) {}

  result<std::vector<std::string>> list() const {
    if (disk_->injects("list", "")) return injected_error;
    std::vector<std::string> names;
    for (auto const& [name, bytes] : disk_->files) names.push_back(name);
    return names;
  }
  result<file> open(std::string const& name) const {
    if (disk_->injects("open", name)) return injected_error;
    if (disk_->files.count(name) == 0) return error{errc::unknown, "no such file", 0};
    return file{*disk_, name};
  }
  result<file> create(std::string const& name, std::uint64_t bytes) const {
    error const bad = disk_->done(what::create, name, bytes);
    bool const was_interrupted = disk_->tried_after_failure == 1 && !disk_->files.contains(name);
    if (bad.code != errc::ok && !was_interrupted) return bad;
    disk_->files[name].assign(static_cast<std::size_t>(bytes), std::byte{});
    disk_->unsynced_names.insert(name);
    if (bad.code != errc::ok) return bad;
    disk_->unsynced_names.clear();
    return file{*disk_, name};
  }
  error sync() const {
    if (disk_->injects("sync directory", "")) return injected_error;
    disk_->unsynced_names.clear();
    return {};
  }
  error remove(std::string const& name) const {
    if (auto const bad = disk_->done(what::remove, name); bad.code != errc::ok) return bad;
    disk_->files.erase(name);
    return {};
  }
  std::string explain(error const& bad) const { return bad.what; }

 private:
  simulated_disk* disk_;
};
static_assert(wal::file_directory<memory_files>);

/// The place of the last write in a history.
inline std::size_t last_write(std::vector<disk_operation> const& history) {
  std::size_t last = history.size() - 1;
  while (history[last].does != disk_operation::what::write) --last;
  return last;
}

/// What a disk does with the sectors of a write that was not synced when the power failed.
enum class fate { none, all, some, first_bytes, last_bytes, elsewhere };
inline constexpr fate all_fates[] = {fate::none,        fate::all,        fate::some,
                                     fate::first_bytes, fate::last_bytes, fate::elsewhere};

/// Follows a history, and tells what the disk holds if the power fails there.
class disk_after_crash {
 public:
  explicit disk_after_crash(disk_content begin = {}) : synced_(std::move(begin)) {}

  void follow(disk_operation const& o) {
    using what = disk_operation::what;
    auto const of_this = [&](disk_operation const& p) { return p.name == o.name; };
    switch (o.does) {
      case what::write: pending_.push_back(o); return;
      case what::sync:
        for (auto const& p : pending_) {
          if (of_this(p)) put(synced_, p.name, p.offset, p.bytes);
        }
        break;
      case what::create:
        synced_[o.name].assign(static_cast<std::size_t>(o.offset), std::byte{});
        removed_.clear();
        break;
      case what::remove:
        removed_[o.name] = synced_[o.name];
        synced_.erase(o.name);
        break;
    }
    pending_.erase(std::remove_if(pending_.begin(), pending_.end(), of_this), pending_.end());
  }

  disk_content content(fate how, splitmix64& draw) const {
    disk_content all = synced_;
    if (draw.below(2) == 0) all.insert(removed_.begin(), removed_.end());
    for (auto const& p : pending_) strike(all, p, how, draw);
    return all;
  }
  std::vector<disk_operation> const& pending() const noexcept { return pending_; }

  static void put(disk_content& all, std::string const& name, std::uint64_t offset,
                  std::span<std::byte const> bytes) {
    auto& file = all[name];
    file.resize(std::max<std::size_t>(file.size(), offset + bytes.size()));
    std::copy(bytes.begin(), bytes.end(), file.begin() + static_cast<std::ptrdiff_t>(offset));
  }

 private:
  static void strike(disk_content& all, disk_operation const& p, fate how, splitmix64& draw) {
    std::span<std::byte const> const bytes{p.bytes};
    std::size_t const cut = draw.below(bytes.size() + 1);
    switch (how) {
      case fate::none: return;
      case fate::all: return put(all, p.name, p.offset, bytes);
      case fate::first_bytes: return put(all, p.name, p.offset, bytes.first(cut));
      case fate::last_bytes: return put(all, p.name, p.offset + cut, bytes.subspan(cut));
      case fate::some:
        for (std::size_t at = 0; at < bytes.size(); at += 512) {
          if (draw.below(2) == 0) continue;
          put(all, p.name, p.offset + at,
              bytes.subspan(at, std::min<std::size_t>(512, bytes.size() - at)));
        }
        return;
      case fate::elsewhere: {  // further behind, where nothing is that was synced
        std::uint64_t const offset = p.offset + 4096 * (1 + draw.below(3));
        if (offset + bytes.size() <= all[p.name].size()) put(all, p.name, offset, bytes);
        return;
      }
    }
  }

  disk_content synced_;
  disk_content removed_;  // may come back: a directory is synced when a file is made
  std::vector<disk_operation> pending_;
};

/// A writer of `basic_file_log` without a thread.
template <class Files>
class basic_stepped_writer {
 public:
  explicit basic_stepped_writer(wal::journal<Files> journal) : journal_(std::move(journal)) {}

  template <class Change>
  void issue(Change&& change) {
    change(queue_);
  }
  void step() {
    if (failed_) return;
    queue_.take(in_hand_);
    failed_ = journal_.write(in_hand_, commit_).code != errc::ok;
    if (failed_) return;
    durable_ = in_hand_.sequence;
    if (in_hand_.kept != 0) kept_ = in_hand_.kept;
    if (++steps_ % 3 == 0) make_file();
  }
  bool has_work() const noexcept { return queue_.has_work(); }
  void drain() {
    while (!failed_ && has_work()) step();
  }
  void begin_life() {
    queue_.begin_life();
    durable_ = 0;
  }
  void note_commit(log_index upto) noexcept { commit_ = upto; }
  std::uint64_t durable() const noexcept { return durable_; }
  std::uint64_t kept() const noexcept { return kept_; }
  bool failed() const noexcept { return failed_; }
  std::string const& failure() const noexcept { return journal_.why(); }
  Files const& files() const noexcept { return journal_.files(); }

 private:
  // As a log's thread does ahead of need, so that some are there and others not.
  void make_file() {
    std::string const name = journal_.wanted_file();
    if (name.empty()) return;
    auto made = files().create(name, journal_.wanted_bytes());
    if (made) journal_.add(name, std::move(made).value());
  }

  wal::journal<Files> journal_;
  wal::write_queue queue_;
  wal::queued_batch in_hand_;
  log_index commit_;
  std::uint64_t durable_ = 0;
  std::uint64_t kept_ = 0;
  std::uint64_t steps_ = 0;
  bool failed_ = false;
};

using stepped_writer = basic_stepped_writer<memory_files>;

inline constexpr std::size_t test_segment_bytes = 32u << 10;

}  // namespace synod::test
