// SPDX-License-Identifier: BSL-1.0
// The shared log on a simulated disk.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/runtime/shard/log/shared_storage.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Runs one sync at a time, which covers what was flushed before it began. A simulation may derive
/// one that keeps the batches elsewhere.
class memory_device : public log_device {
 public:
  void append(device_batch& batch) override {
    failed_ = failed_ || is_full_;
    // Copying a small batch costs less than growing another buffer for the next.
    std::vector<std::byte> buffer;
    if (batch.frames.size() <= 4096)
      buffer = std::exchange(batch.frames, std::vector(batch.frames));
    unsynced_.push_back(std::move(batch));
    batch.frames = std::move(buffer);  // NOLINT(bugprone-use-after-move): an assignment
  }
  void flush(instant now) override {
    flushed_ = durable_ + unsynced_.size();
    poll(now);
  }
  void sync() override { persist(durable_ + unsynced_.size()); }
  void poll(instant now) override {
    while (next_poll()) {
      if (syncing_ <= durable_) {
        syncing_ = flushed_;
        due_ = now + sync_delay_;
      }
      if (due_ > now) return;
      persist(syncing_);
    }
  }
  std::optional<instant> next_poll() const override {
    if (failed_ || flushed_ <= durable_) return std::nullopt;
    return due_;
  }
  std::uint64_t durable() const override { return durable_; }
  std::size_t sync_padding() const override { return 0; }
  std::string read(std::uint64_t file, std::uint64_t offset, std::span<std::byte> to) override {
    auto const found = files_.find(file);
    if (found == files_.end() || found->second.size() < offset + to.size()) return "missing bytes";
    std::copy_n(found->second.data() + offset, to.size(), to.begin());
    return {};
  }
  bool failed() const override { return failed_; }
  std::string failure_text() const override { return "simulated disk failure"; }
  std::optional<std::uint64_t> available_bytes() const override {
    if (is_full_) return 0;
    if (!capacity_) return std::nullopt;
    std::uint64_t used = 0;
    for (auto const& frames : synced_) used += frames.size();
    for (auto const& file : files_) used += file.second.size();
    return *capacity_ - std::min(*capacity_, used);
  }

  void set_capacity(std::optional<std::uint64_t> bytes) noexcept { capacity_ = bytes; }
  void set_sync_delay(duration delay) noexcept { sync_delay_ = delay; }
  void set_full(bool is_full) noexcept { is_full_ = is_full; }
  void fail() noexcept { failed_ = true; }
  /// A healthy device with what this one has synced.
  virtual std::unique_ptr<memory_device> copy() const {
    auto other = std::make_unique<memory_device>();
    other->synced_ = synced_;
    other->files_ = files_;
    other->durable_ = other->syncing_ = other->flushed_ = durable_;
    return other;
  }
  virtual void crash(std::uint64_t seed) {
    persist(durable_ + splitmix64(seed).below(unsynced_.size() + 1));
    unsynced_.clear();
    flushed_ = syncing_ = durable_;
    failed_ = false;
  }
  virtual log_replay replay() {
    log_replay stored;
    std::uint64_t number = durable_ - synced_.size();
    bool valid = true;
    for (auto const& frames : synced_) {
      valid = valid && stored.add(++number, frames, 0).code == errc::ok;
    }
    SYNOD_EXPECTS(valid && stored.finish().code == errc::ok, "memory_storage: the log is invalid");
    return stored;
  }
  virtual std::set<std::uint64_t> files() const {
    std::set<std::uint64_t> ids;
    for (auto const& file : files_) ids.insert(file.first);
    return ids;
  }

 protected:
  virtual void persist(std::uint64_t upto) {
    for (; !failed_ && durable_ < upto; unsynced_.pop_front()) {
      device_batch& batch = unsynced_.front();
      for (auto const& part : batch.parts) {
        std::vector<std::byte>& file = files_[part.id];
        file.insert(file.end(), part.bytes.begin(), part.bytes.end());
      }
      synced_.push_back(std::move(batch.frames));
      ++durable_;
      while (durable_ + 1 - synced_.size() < batch.first_needed) synced_.pop_front();
      for (std::uint64_t const file : batch.dropped) files_.erase(file);
    }
  }

  std::deque<std::vector<std::byte>> synced_;
  std::deque<device_batch> unsynced_;
  std::map<std::uint64_t, std::vector<std::byte>> files_;
  std::uint64_t durable_ = 0;
  std::uint64_t syncing_ = 0;
  std::uint64_t flushed_ = 0;
  std::optional<std::uint64_t> capacity_;
  duration sync_delay_;
  instant due_;
  bool is_full_ = false;
  bool failed_ = false;
};

/// Uses the format, reclamation and recovery of the durable log. Each write is its own batch, so a
/// crash can fall between any two.
class memory_storage final : public shared_storage {
 public:
  explicit memory_storage(std::uint64_t id = 1, duration sync_delay = {})
      : memory_storage(std::make_unique<memory_device>(), id) {
    set_sync_delay(sync_delay);
  }
  memory_storage(std::unique_ptr<memory_device> contents, std::uint64_t id,
                 shared_log_limits const& limits = {.batch_bytes = 1,
                                                    .inline_snapshot_bytes = 1024,
                                                    .slack_bytes = 16u << 10})
      : shared_storage(std::move(contents), id, limits), chosen_(limits) {
    reopen();
  }

  /// What a volume snapshot taken now would restore.
  std::unique_ptr<memory_storage> copy() {
    return std::make_unique<memory_storage>(disk().copy(), disk_id(), chosen_);
  }
  /// Loses a suffix of the unsynced writes and reopens the disk. Destroys every `group_log`.
  void crash(std::uint64_t seed) {
    disk().crash(seed);
    reopen();
  }
  void set_sync_delay(duration delay) noexcept { disk().set_sync_delay(delay); }
  /// Only determines `available_bytes`: no write fails.
  void set_capacity(std::optional<std::uint64_t> bytes) noexcept { disk().set_capacity(bytes); }
  /// A write to a full disk has the effect of `fail`.
  void set_full(bool is_full) noexcept { disk().set_full(is_full); }
  /// Nothing becomes durable until the next `crash`.
  void fail() noexcept { disk().fail(); }

 private:
  memory_device& disk() noexcept { return static_cast<memory_device&>(device()); }
  void reopen() {
    log_replay stored = disk().replay();
    (void)start(std::move(stored), disk().files());
  }

  shared_log_limits chosen_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
