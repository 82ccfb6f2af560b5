// SPDX-License-Identifier: BSL-1.0
// A store that can lose power: what is on disk, beside what the process believes.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/store_hooks.hpp"

namespace synod::inline SYNOD_ABI {

template <class Store>
concept keeps_snapshots =
    requires(Store& store, basic_snapshot_info<member_capacity_of<Store>> const& info,
             std::span<std::byte const> bytes) { store.keep_snapshot(info, bytes, 0); };

/// Sees what a process asks of its disk, before the disk does. False: the power has failed, and
/// nothing more reaches it, whatever the process goes on to believe.
template <class Batch>
class disk_watcher {
 public:
  virtual bool on_write(Batch const& batch, payload entries, write_id id) noexcept = 0;
  virtual bool on_snapshot(basic_snapshot_info<member_capacity_of<Batch>> const& info) noexcept = 0;

 protected:
  ~disk_watcher() = default;
};

/// Any copyable in-memory store (`recover()`, `write(batch, payload, id)`, `poll(now)`), kept
/// twice: `live()`, with every write issued, and `image()`, with those that are on disk. Between
/// the two stands a journal of writes on their way. Writes reach the disk in the order issued, so
/// a crash leaves a prefix of them.
///
/// A snapshot that is kept and a compaction stand in the journal too, in their order: the live
/// store shows them at once, and a crash may lose them.
///
/// Reads as the live store does, and so can be a core's storage itself. Costs twice the memory and
/// twice the writes of the store; allocates nothing once the journal has reached its size. Running
/// out of memory in `write` ends the program.
template <class Store, class Batch = basic_log_batch<member_capacity_of<Store>>>
class crashable : public completes_writes {
  static_assert(sizeof(typename detail::wrapped_store_finding<Store>::report) != 0);

 public:
  using synod_checked_wrapper = void;
  static constexpr std::size_t member_capacity = member_capacity_of<Store>;
  using snapshot_info = basic_snapshot_info<member_capacity>;

  crashable() = default;
  /// Both begin as this store, all of it on disk.
  explicit crashable(Store const& begin) : live_(begin), image_(begin) {}

  Store const& live() const noexcept { return live_; }
  Store const& image() const noexcept { return image_; }
  /// Writes (and snapshots kept, and compactions) issued and not yet on disk.
  std::size_t outstanding() const noexcept { return journal_.size() - head_; }

  template <class Who>
  auto bootstrap(Who const& who) {
    (void)image_.bootstrap(who);
    return live_.bootstrap(who);
  }

  /// A start of the process, after `crash` or at the very first. Without a crash before it: an
  /// orderly end, which left everything on disk.
  auto recover() {
    settle(outstanding());
    (void)image_.recover();
    return live_.recover();
  }

  /// From now on completions are in the hands of a host: `collect` tells it which writes could
  /// complete, and `poll` reports those that it has let `complete`. The watcher lives as long.
  void put_in_hand(disk_watcher<Batch>* watcher = nullptr) noexcept {
    in_hand_ = true;
    watcher_ = watcher;
  }

  void write(Batch const& batch, payload entries, write_id id) noexcept {
    if (watcher_ != nullptr && !watcher_->on_write(batch, entries, id)) has_power_ = false;
    live_.write(batch, entries, id);
    if (!has_power_) return;
    journal_.push_back({batch, id, entries.bytes.size(), entries.entries});
    bytes_.insert(bytes_.end(), entries.bytes.begin(), entries.bytes.end());
  }

  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset = 0) noexcept
    requires keeps_snapshots<Store>
  {
    bool const is_whole = offset + bytes.size() == info.bytes;
    if (is_whole && watcher_ != nullptr && !watcher_->on_snapshot(info)) has_power_ = false;
    live_.keep_snapshot(info, bytes, offset);
    add({info, offset, {}}, bytes);
  }
  void compact(log_index upto) noexcept
    requires keeps_snapshots<Store>
  {
    live_.compact(upto);
    add({std::nullopt, 0, upto}, {});
  }

  /// The oldest n writes reach the disk.
  void settle(std::size_t n) noexcept {
    for (n = std::min(n, outstanding()); n != 0; --n) {
      pending const& oldest = journal_[head_];
      payload const content{{bytes_.data() + bytes_head_, oldest.bytes}, oldest.entries};
      if (is_write(oldest)) {
        image_.write(oldest.batch, content, oldest.id);
        while (image_.poll(instant{std::numeric_limits<std::uint64_t>::max()})) {
        }
      } else if constexpr (keeps_snapshots<Store>) {
        upkeep const what = upkeep_.front();
        upkeep_.erase(upkeep_.begin());
        what.kept ? image_.keep_snapshot(*what.kept, content.bytes, what.offset)
                  : image_.compact(what.upto);
      }
      bytes_head_ += oldest.bytes;
      ++head_;
    }
    drop_settled();
  }
  /// This write and all before it reach the disk; what was kept or compacted right behind it
  /// waits for the next one. Without effect where it already has, or was lost.
  void settle_through(write_id id) noexcept {
    for (std::size_t n = 0; n < outstanding(); ++n) {
      if (journal_[head_ + n].id == id) return settle(n + 1);
    }
  }

  /// The power fails: of what is outstanding the oldest `keep` reach the disk, the others never do,
  /// and the process finds what the disk holds. Tells how many of the former are writes. Then
  /// `recover`.
  std::size_t crash(std::size_t keep) {
    auto const begin = journal_.begin() + static_cast<std::ptrdiff_t>(head_);
    auto const end = begin + static_cast<std::ptrdiff_t>(std::min(keep, outstanding()));
    auto const writes = static_cast<std::size_t>(std::count_if(begin, end, is_write));
    settle(keep);
    journal_.clear();
    upkeep_.clear();
    bytes_.clear();
    head_ = bytes_head_ = 0;
    live_ = image_;
    completed_.clear();
    has_power_ = true;
    return writes;
  }

  /// What the live store reports as durable, which settles it; or what the host has completed.
  std::optional<completion> poll(instant now) noexcept {
    if (in_hand_) {
      if (completed_.empty()) return std::nullopt;
      completion const done = completed_.front();
      completed_.erase(completed_.begin());
      return done;
    }
    std::optional<completion> const done = live_.poll(now);
    if (done) settle_through(done->id());
    return done;
  }
  std::optional<completion> collect(instant now) noexcept { return live_.poll(now); }
  void complete(completion const& done) {
    settle_through(done.id());
    completed_.push_back(done);
  }

  std::optional<instant> next_completion() const noexcept
    requires requires(Store const& store) { store.next_completion(); }
  {
    return in_hand_ ? std::nullopt : live_.next_completion();
  }
  auto run_at(log_index i) const noexcept
    requires requires(Store const& store) { store.run_at(i); }
  {
    return live_.run_at(i);
  }
  auto fits(log_index first, log_index last, std::uint64_t bytes) const noexcept
    requires requires(Store const& store) { store.fits(first, last, bytes); }
  {
    return live_.fits(first, last, bytes);
  }
  auto bytes_of(log_index first, log_index last) const noexcept
    requires requires(Store const& store) { store.bytes_of(first, last); }
  {
    return live_.bytes_of(first, last);
  }
  auto base() const noexcept
    requires requires(Store const& store) { store.base(); }
  {
    return live_.base();
  }
  auto configuration_before(log_index i) const noexcept
    requires requires(Store const& store) { store.configuration_before(i); }
  {
    return live_.configuration_before(i);
  }
  auto snapshot() const noexcept
    requires keeps_snapshots<Store>
  {
    return live_.snapshot();
  }
  auto read_snapshot(snapshot_chunk const& part) const noexcept
    requires keeps_snapshots<Store>
  {
    return live_.read_snapshot(part);
  }
  auto failure() const noexcept
    requires requires(Store const& store) { store.failure(); }
  {
    return live_.failure();
  }
  auto read(entry_run const& which) const noexcept
    requires requires(Store const& store) { store.read(which); }
  {
    return live_.read(which);
  }

 private:
  struct pending {
    Batch batch;
    write_id id;
    std::size_t bytes = 0;
    std::uint32_t entries = 0;
  };
  // What stands in the journal beside the writes, under no name of a write.
  struct upkeep {
    std::optional<snapshot_info> kept;
    std::uint64_t offset = 0;  // of the part of it
    log_index upto;
  };

  static bool is_write(pending const& p) noexcept { return p.id != write_id{}; }

  void add(upkeep const& what, std::span<std::byte const> bytes) {
    if (!has_power_) return;
    upkeep_.push_back(what);
    journal_.push_back({Batch{}, write_id{}, bytes.size(), 0});
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
  }

  // Forgets the settled front once it is at least half of the journal: amortised O(1).
  void drop_settled() noexcept {
    if (head_ * 2 < journal_.size()) return;
    journal_.erase(journal_.begin(), journal_.begin() + static_cast<std::ptrdiff_t>(head_));
    bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(bytes_head_));
    head_ = bytes_head_ = 0;
  }

  Store live_;
  Store image_;
  std::vector<pending> journal_;  // from head_ on: outstanding, oldest first
  std::vector<upkeep> upkeep_;    // of those in the journal that are no writes
  std::vector<std::byte> bytes_;  // from bytes_head_ on: their payloads, one after another
  std::size_t head_ = 0;
  std::size_t bytes_head_ = 0;
  disk_watcher<Batch>* watcher_ = nullptr;
  std::vector<completion> completed_;  // by the host, and not yet reported
  bool in_hand_ = false;
  bool has_power_ = true;
};

}  // namespace synod::inline SYNOD_ABI
