// SPDX-License-Identifier: BSL-1.0
// Helpers for the tests of the shared log.
#pragma once

#include "synod/runtime/shard/log/shared_storage.hpp"
#include "synod/store/check_storage.hpp"
#include "tests/support/log_script.hpp"

namespace synod::test::shared_log {

namespace sharding = synod::runtime::sharding;
using sharding::byte_view;
using sharding::group_id;
using sharding::group_log;
using sharding::group_storage;

/// Bootstraps a group and writes to it.
struct appender {
  appender(group_storage& storage, group_id id) : log(storage.open(id, {1})) {
    REQUIRE(log.bootstrap(three()));
    last_write.life = log.recover()->life;
  }
  void append(std::size_t size, ballot term = {1}) {
    std::vector<std::byte> bytes(framed_bytes(size));
    frame_entry(std::vector<std::byte>(size, std::byte{'x'}), bytes.data());
    log_batch batch;
    batch.entries = entry_run{{next(log.last()), term}, next(log.last()), entry_kind::payload};
    write(batch, {bytes, 1});
  }
  void write(log_batch const& batch, payload entries) {
    ++last_write.sequence;
    log.write(batch, entries, last_write);
  }

  group_log& log;
  write_id last_write;
};

/// A group as a store of its own, for `check_storage`.
class one_group : public completes_writes {
 public:
  explicit one_group(std::shared_ptr<group_storage> storage)
      : storage_(std::move(storage)), log_(storage_->open(7, {1})) {}

  auto bootstrap(membership const& who) {
    auto const first = log_.bootstrap(who);
    (void)storage_->sync();
    return first;
  }
  auto recover() { return log_.recover(); }
  void write(log_batch const& b, payload p, write_id id) noexcept { log_.write(b, p, id); }
  auto poll(instant now) noexcept {
    std::vector<group_id> progressed;
    storage_->flush(now);
    storage_->poll(now, progressed);
    return log_.poll(now);
  }
  auto next_completion() const noexcept { return storage_->next_completion(); }
  auto failure() const noexcept { return log_.failure(); }
  auto base() const noexcept { return log_.base(); }
  auto run_at(log_index i) const noexcept { return log_.run_at(i); }
  auto fits(log_index a, log_index b, std::uint64_t n) const noexcept { return log_.fits(a, b, n); }
  auto bytes_of(log_index a, log_index b) const noexcept { return log_.bytes_of(a, b); }
  auto configuration_before(log_index i) const noexcept { return log_.configuration_before(i); }
  auto read(entry_run const& run) const noexcept { return log_.read(run); }
  auto snapshot() const noexcept { return log_.snapshot(); }
  auto read_snapshot(snapshot_chunk const& c) const noexcept { return log_.read_snapshot(c); }
  void keep_snapshot(snapshot_info const& info, byte_view bytes, std::uint64_t at) noexcept {
    log_.keep_snapshot(info, bytes, at);
  }
  void compact(log_index upto) noexcept { log_.compact(upto); }

 private:
  std::shared_ptr<group_storage> storage_;
  group_log& log_;
};
static_assert(snapshot_store<one_group> && fallible_store<one_group>);

}  // namespace synod::test::shared_log
