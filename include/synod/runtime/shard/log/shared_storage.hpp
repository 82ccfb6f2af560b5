// SPDX-License-Identifier: BSL-1.0
// All groups of a node in one log, and the reclamation of its space.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/log/group_log.hpp"
#include "synod/runtime/shard/log/log_replay.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Recovery needs the log from the oldest anchor on. When that is too much, the owner of that
/// anchor is copied from memory to the end of the log, piece by piece. Each byte written pays for
/// two copied bytes, which bounds both the write amplification and the work of one `flush`. An idle
/// log copies one batch for each `flush`.
class shared_storage : public group_storage {
 public:
  shared_storage(std::unique_ptr<log_device> device, std::uint64_t disk,
                 shared_log_limits const& limits)
      : device_(std::move(device)), disk_id_(disk), limits_(limits) {}
  shared_storage(shared_storage const&) = delete;
  shared_storage& operator=(shared_storage const&) = delete;
  ~shared_storage() override {
    if (stream_) stream_->submit();
  }

  /// Call it first, with the device's contents and snapshot files. Syncs the new boot count.
  error start(log_replay stored, std::set<std::uint64_t> files) {
    slots_.clear();
    by_age_.clear();
    copy_.reset();
    node_ = std::move(stored.node);
    node_.boot_count = next(node_.boot_count);
    stream_ = std::make_unique<log_stream>(*device_, limits_, stored.end, node_.boot_count,
                                           files.empty() ? 0 : *files.rbegin());
    for (auto& [id, group] : stored.groups) {
      slot& entry = slots_[id];
      entry.replica = group.replica;
      move_anchor(id, group.anchor);
      if (!group.contents) continue;
      files.erase(group.contents->snapshot_file());
      entry.log =
          std::make_unique<group_log>(*stream_, id, group.replica, std::move(*group.contents));
      group.contents.reset();
    }
    for (std::uint64_t const orphan : files) stream_->drop_file(orphan);
    credited_ = stored.end.position;
    credit_ = 0;
    last_erase_ = 0;
    seen_frames_ = record_batch_ = 0;
    copy_node();
    return stream_->sync();
  }

  std::uint64_t disk_id() const override { return disk_id_; }
  life boot_count() const override { return node_.boot_count; }

  std::vector<group_id> groups() const override {
    std::vector<group_id> ids;
    for (auto const& [id, entry] : slots_) {
      if (entry.log) ids.push_back(id);
    }
    return ids;
  }
  node_id replica_of(group_id id) const override {
    auto const found = slots_.find(id);
    return found == slots_.end() ? node_id{} : found->second.replica;
  }
  group_log& open(group_id id, node_id replica) override {
    slot& entry = slots_[id];
    if (!entry.log || entry.replica != replica) {
      stream_->or_else_fail([&] {
        entry.replica = replica;
        reset(id, log_frame_kind::create);
        entry.log = std::make_unique<group_log>(*stream_, id, replica, group_contents());
      });
    }
    return *entry.log;
  }
  void erase(group_id id) override {
    if (!slots_.contains(id)) return;
    last_erase_ = stream_->end().position;
    stream_->or_else_fail([&] { reset(id, log_frame_kind::tombstone); });
  }

  byte_view record(std::string_view name) const override {
    auto const found = node_.records.find(name);
    return found == node_.records.end() ? byte_view{} : std::as_bytes(std::span{found->second});
  }
  void put_record(std::string_view name, byte_view value) override {
    wal::note_record const note = binary_note(name, value);
    record_batch_ = stream_->end().batch;
    stream_->add({log_frame_kind::node_change}, [&](wal::record_writer to) { to.add(note); });
    stream_->or_else_fail([&] { node_.apply(note); });
  }
  bool are_records_durable() const override { return record_batch_ <= device_->durable(); }

  void flush(instant now) override {
    reclaim();
    stream_->submit();
    device_->flush(now);
  }
  error sync() override {
    reclaim();
    return stream_->sync();
  }
  void poll(instant now, std::vector<group_id>& progressed) override {
    device_->poll(now);
    stream_->release_parts();
    ++polls_;
    while (stream_->has_completion()) {
      auto const done = stream_->take_completion();
      slot& entry = slots_[done.group];
      if (!entry.log) continue;
      if (entry.log->life_ != done.id.life) continue;
      entry.log->durable_ = done.id.sequence;
      if (std::exchange(entry.last_poll, polls_) != polls_) progressed.push_back(done.group);
    }
  }
  std::optional<instant> next_completion() const override {
    return stream_->has_completion() ? instant{} : device_->next_poll();
  }
  error failure() const override { return stream_->failure(); }
  std::string failure_text() const override { return stream_->failure_text(); }
  std::optional<std::uint64_t> available_bytes() const override {
    return device_->available_bytes();
  }
  void set_spare_bytes(std::uint64_t bytes) override {
    slack_bytes_ = std::min(limits_.slack_bytes, std::max<std::uint64_t>(bytes / 4, 1U << 20));
  }
  std::uint64_t awaited_write() const override {
    std::uint64_t const oldest = device_->durable() + 1;
    return oldest < stream_->end().batch ? oldest : 0;
  }

 protected:
  log_device& device() noexcept { return *device_; }

 private:
  struct slot {
    node_id replica;
    log_anchor anchor;
    std::unique_ptr<group_log> log;  // null for a tombstone
    std::uint64_t last_poll = 0;
  };
  struct partial_copy {
    group_id group = 0;
    log_anchor anchor;
    log_index last;
    std::uint64_t rewinds = 0;
  };

  void move_anchor(group_id id, log_anchor to) {
    by_age_.erase({std::exchange(slots_[id].anchor, to).position, id});
    by_age_.emplace(to.position, id);
  }
  void reset(group_id id, log_frame_kind kind) {
    slot& entry = slots_[id];
    if (copy_ && copy_->group == id) copy_.reset();
    move_anchor(id, stream_->end());
    stream_->add({kind, id, entry.replica});
    if (entry.log) entry.log->release_space();
    entry.log.reset();
  }

  bool node_is_oldest() const {
    return by_age_.empty() || node_.anchor.position <= by_age_.begin()->first;
  }
  log_anchor oldest() {
    return node_is_oldest() ? node_.anchor : slots_[by_age_.begin()->second].anchor;
  }
  bool is_too_long() {
    std::uint64_t const items = slots_.size() + node_.records.size();
    std::uint64_t const live = stream_->live_bytes() + node_.record_bytes + 32 * items;
    // No later write may come to push out an erased group's frames, so less garbage is tolerated.
    bool const has_erased = oldest().position < last_erase_;
    std::uint64_t const garbage = has_erased ? live / 4 + slack_bytes_ / 32 : live + slack_bytes_;
    return stream_->end().position - oldest().position > live + garbage;
  }
  std::int64_t take_new_bytes() {
    std::uint64_t const end = stream_->end().position;
    return static_cast<std::int64_t>(end - std::exchange(credited_, end));
  }

  void reclaim() {
    if (stream_->frames() != seen_frames_) {
      credit_ = std::min<std::int64_t>(credit_, 0) + 2 * take_new_bytes();
      last_write_ = credited_;
    } else if (awaited_write() == 0) {
      take_new_bytes();
      credit_ = static_cast<std::int64_t>(limits_.batch_bytes);
    }
    // Without other writes, nothing is copied twice: the padding of a sync must not pay for the
    // next sync.
    while (credit_ > 0 && (copy_ || (is_too_long() && oldest().position < last_write_))) {
      stream_->or_else_fail([this] { copy_step(); });
      credit_ -= take_new_bytes();
    }
    seen_frames_ = stream_->frames();
    stream_->discard_before(oldest().batch);
  }
  void copy_step() {
    if (copy_) return continue_copy(*copy_);
    if (node_is_oldest()) return copy_node();
    group_id const id = by_age_.begin()->second;
    group_log const* const log = slots_[id].log.get();
    if (log == nullptr) {
      return reset(id, log_frame_kind::tombstone);
    }
    copy_ = partial_copy{id, stream_->end(), log->base().index, log->rewinds_};
    stream_->add({log_frame_kind::copy_begin, id, log->replica_},
                 [&](wal::record_writer to) { to.add(log->held_.base_record()); });
  }
  void continue_copy(partial_copy& copy) {
    group_log const& log = *slots_[copy.group].log;
    bool const stale = copy.rewinds != log.rewinds_;
    if (stale || copy.last < log.base().index) {
      copy_.reset();
    } else if (copy.last < log.last()) {
      wal::entries_record const piece = log.held_.piece_at(next(copy.last));
      stream_->add({log_frame_kind::copy_part, copy.group, log.replica_},
                   [&](wal::record_writer to) { to.add(piece); });
      copy.last = piece.what.last;
    } else {
      stream_->add({log_frame_kind::copy_end, copy.group, log.replica_},
                   [&](wal::record_writer to) { log.held_.write_summary(to); });
      move_anchor(copy.group, copy.anchor);
      copy_.reset();
    }
  }
  void copy_node() {
    node_.anchor = stream_->end();
    stream_->add({log_frame_kind::node_image}, [&](wal::record_writer to) {
      to.add(wal::life_record{node_.boot_count});
      for (auto const& [name, value] : node_.records) to.add(wal::note_record{name, value});
    });
  }

  std::unique_ptr<log_device> device_;
  std::uint64_t disk_id_;
  shared_log_limits limits_;
  std::uint64_t slack_bytes_ = limits_.slack_bytes;
  std::unique_ptr<log_stream> stream_;
  node_contents node_;
  std::map<group_id, slot> slots_;
  std::set<std::pair<std::uint64_t, group_id>> by_age_;  // by the position of the anchor
  std::optional<partial_copy> copy_;
  std::uint64_t credited_ = 0;    // the position up to which credit_ is computed
  std::int64_t credit_ = 0;       // bytes that may be copied
  std::uint64_t last_write_ = 0;  // the position after the last frame that was no copy
  std::uint64_t last_erase_ = 0;  // the position of the last tombstone that was no copy
  std::uint64_t seen_frames_ = 0;
  std::uint64_t polls_ = 0;
  std::uint64_t record_batch_ = 0;  // of the last put_record
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
