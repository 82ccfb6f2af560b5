// SPDX-License-Identifier: BSL-1.0
// A sharded node's disk: the shipped shared log on simulated files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "synod/runtime/shard/log/file_device.hpp"
#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "tests/runtime/sim/volume.hpp"

namespace synod::test::shard_sim {

/// Keeps the timing and the failures of its base.
class file_backed_device final : public runtime::sharding::memory_device {
  using log_replay = runtime::sharding::log_replay;
  using directory = runtime::sharding::group_files<memory_files>;
  using device = runtime::sharding::file_device<basic_stepped_writer<directory>>;

 public:
  explicit file_backed_device(detail::node_sim::world& sim, disk_content content = {})
      : sim_(sim), volume_(std::move(content)) {}

  std::size_t sync_padding() const override { return wal::block_bytes; }
  std::string read(std::uint64_t file, std::uint64_t offset, std::span<std::byte> to) override {
    return device_->read(file, offset, to);
  }
  std::unique_ptr<memory_device> copy() const override {
    return std::make_unique<file_backed_device>(sim_, volume_.content());
  }
  void crash(std::uint64_t seed) override {
    splitmix64 draw{seed};
    std::uint64_t const upto = durable_ + draw.below(unsynced_.size() + 1);
    auto const operations = static_cast<std::size_t>(draw.below(5));
    bool const loses_power = draw.below(2) == 0;
    if (volume_.crash_during(operations, loses_power, draw(), [&] { persist(upto); }))
      sim_.count("seen: unsynced writes lost");
    unsynced_.clear();
    failed_ = false;
  }
  /// The steps of `open_on_files`.
  log_replay replay() override {
    std::string why;
    log_replay stored;
    volume_.use(false, [&] { open(stored, why); });
    if (!why.empty()) sim_.fail("disk: the shared log does not open: " + why);
    return stored;
  }
  std::set<std::uint64_t> files() const override { return snapshots_; }

 private:
  void open(log_replay& stored, std::string& why) {
    directory const all{volume_.files()};
    log_identity const who{"synod", {1}};
    wal::recovery_options const how{7, test_segment_bytes, 4096};
    auto held = wal::recovery<directory>(all, who, how, why).run();
    if (!held) return;
    durable_ = flushed_ = syncing_ = held->log.last().value;
    if (runtime::sharding::replay_batches(held->log, stored, why).code != errc::ok) return;
    auto found = runtime::sharding::list_snapshot_files(all, stored, why);
    if (found) snapshots_ = std::move(found).value();
    device_.emplace(basic_stepped_writer<directory>{{all, *held, test_segment_bytes}});
  }
  void persist(std::uint64_t upto) override {
    if (failed_ || upto <= durable_) return;
    for (; durable_ < upto; ++durable_, unsynced_.pop_front()) device_->append(unsynced_.front());
    volume_.use(false, [this] { device_->sync(); });
  }

  detail::node_sim::world& sim_;
  simulated_volume volume_;
  std::optional<device> device_;
  std::set<std::uint64_t> snapshots_;
};

}  // namespace synod::test::shard_sim
