// SPDX-License-Identifier: BSL-1.0
// One replica's view of the shared log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/runtime/shard/log/group_contents.hpp"
#include "synod/runtime/shard/log/log_stream.hpp"
#include "synod/store/detail/snapshot_stream.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Answers from memory, except for large snapshots. Writes complete through `group_storage::flush`
/// and `group_storage::poll`.
class group_log : public completes_writes {
 public:
  group_log(log_stream& stream, group_id group, node_id replica, group_contents&& contents)
      : stream_(stream), group_(group), replica_(replica), held_(std::move(contents)) {
    update_live_bytes();
  }
  group_log(group_log const&) = delete;
  group_log& operator=(group_log const&) = delete;

  result<log_position> bootstrap(membership const& who) {
    if (error const bad = check_founders(who); bad.code != errc::ok) return bad;
    if (life_ != life{} || last() != log_index{} || hard() != hard_state{}) {
      return error{errc::not_empty, "bootstrap: the store is not empty"};
    }
    log_position const first{{1}, {0}};
    change([&](wal::record_writer to) {
      put(to, wal::entries_record{{first, first.index, entry_kind::configuration}, who, {}});
    });
    return first;
  }

  /// Waits for the disk only if writes since the previous `recover` are outstanding.
  result<recovered_log> recover() {
    if (durable_ < issued_) (void)stream_.sync();
    if (auto const failed = failure()) return failed->why;
    abandon(incoming_);
    abandon(own_);
    life_ = stream_.new_life();
    issued_ = durable_ = reported_ = 0;
    log_index known = std::max({commit_, held_.commit(), base().index, log_index{1}});
    if (held_.snapshot()) known = std::max(known, held_.snapshot()->at.index);
    return recovered_log{
        life_, hard(), base(), log().runs(), log().configurations(), std::min(known, last())};
  }

  void write(log_batch const& batch, payload entries, write_id id) noexcept {
    SYNOD_EXPECTS(id.life == life_ && id.sequence == issued_ + 1,
                  "group_log: writes come in order, with the current life");
    issued_ = id.sequence;
    if (!failure_ && batch.chunk) receive(*batch.chunk, entries.bytes, id);
    if (failure_) return;
    stream_.await(group_, id);
    change([&](wal::record_writer to) {
      if (batch.chunk && batch.chunk->is_last()) install(to, *batch.chunk, batch.who);
      if (batch.truncate_from && *batch.truncate_from <= last()) {
        put(to, wal::truncate_record{*batch.truncate_from});
        ++rewinds_;
      }
      if (batch.entries) append(to, batch, entries);
      if (batch.hard != hard()) put(to, wal::hard_record{batch.hard});
    });
  }
  std::optional<synod::completion> poll(instant) noexcept {
    if (reported_ == durable_) return std::nullopt;
    return complete({life_, ++reported_});
  }
  std::optional<instant> next_completion() const noexcept {
    if (reported_ == durable_) return std::nullopt;
    return instant{};
  }
  std::uint64_t outstanding() const noexcept { return issued_ - reported_; }
  std::optional<failed_write> failure() const noexcept {
    error const shared = stream_.failure();
    if (shared.code == errc::ok) return failure_;
    return failed_write{{life_, durable_ + 1}, shared};
  }
  /// Stored with the group's next write.
  void committed(log_index upto) noexcept { commit_ = std::max(commit_, std::min(upto, last())); }

  log_position base() const noexcept { return log().base(); }
  log_index last() const noexcept { return log().last(); }
  hard_state const& hard() const noexcept { return held_.hard(); }
  std::optional<entry_run> run_at(log_index i) const noexcept { return log().run_at(i); }
  log_index fits(log_index first, log_index upto, std::uint64_t bytes) const noexcept {
    return log().fits(first, upto, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index upto) const noexcept {
    return log().bytes_of(first, upto);
  }
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    return log().configuration_before(i);
  }
  std::optional<payload> read(entry_run const& which) const noexcept { return log().read(which); }
  std::uint64_t memory_bytes() const noexcept {
    return log().memory_bytes() + held_.snapshot_data().size();
  }

  /// The snapshot shows with its last part: whatever relies on it reaches the disk after it.
  void keep_snapshot(snapshot_info const& info, byte_view bytes,
                     std::uint64_t offset = 0) noexcept {
    if (failure_ || (held_.snapshot() && info.at.index <= held_.snapshot()->at.index)) return;
    if (offset != 0 && !own_) return;  // abandoned
    SYNOD_EXPECTS(log().holds(info.at), "group_log: a snapshot of what is not in the log");
    stage(own_, offset, info.bytes, bytes);
    if (own_->size == info.bytes) change([&](wal::record_writer to) { adopt(to, own_, info); });
  }
  std::optional<snapshot_info> snapshot() const noexcept { return held_.snapshot(); }
  /// The bytes live until the next call on any group of the node.
  std::optional<byte_view> read_snapshot(snapshot_chunk const& part) const noexcept {
    auto const& info = held_.snapshot();
    if (!info || info->at != part.at || info->bytes != part.total || part.offset > part.total ||
        part.count > part.total - part.offset) {
      return std::nullopt;
    }
    byte_view const data = held_.snapshot_data();
    if (held_.snapshot_file() != 0) return stream_.read_file(held_.snapshot_file(), data, part);
    return data.subspan(static_cast<std::size_t>(part.offset), part.count);
  }
  /// Counts the parts of all groups.
  std::size_t unwritten_snapshot_parts() const noexcept { return stream_.unwritten_parts(); }

  void compact(log_index upto) noexcept {
    if (held_.snapshot()) upto = std::min(upto, held_.snapshot()->at.index);
    auto const run = run_at(upto);
    if (!run || failure_) return;
    change([&](wal::record_writer to) {
      put(to, wal::base_record{{upto, run->first.ballot}, std::nullopt, true});
    });
  }

 private:
  friend class shared_storage;

  struct partial_snapshot {
    snapshot_stream frame;
    wal::slice_checksums slices;
    std::uint64_t file = 0;
    std::uint64_t size = 0;
    std::vector<std::byte> data;
  };
  using staging = std::unique_ptr<partial_snapshot>;

  log_table const& log() const noexcept { return held_.log(); }

  template <class Body>
  void change(Body const& body) {
    stream_.add({log_frame_kind::change, group_, replica_}, [&](wal::record_writer to) {
      if (commit_ > held_.commit()) put(to, wal::commit_record{commit_});
      body(to);
    });
    update_live_bytes();
  }
  template <class Record>
  void put(wal::record_writer to, Record const& record) {
    to.add(record);
    bool const applied = held_.apply(record);
    SYNOD_EXPECTS(applied, "group_log: a write does not follow from the earlier ones");
  }
  void update_live_bytes() noexcept {
    std::uint64_t const bytes = held_.copy_bytes();
    stream_.resize_live(std::exchange(live_bytes_, bytes), bytes);
  }

  void append(wal::record_writer to, log_batch const& batch, payload entries) {
    entry_run run = *batch.entries;
    if (run.kind == entry_kind::configuration) {
      put(to, wal::entries_record{run, batch.who, {}});
    } else if (run.kind == entry_kind::no_op) {
      for (; run.first.index <= run.last; run.first.index = next(last())) {
        put(to, wal::entries_record{group_contents::limit_no_ops(run), std::nullopt, {}});
      }
    } else {
      SYNOD_EXPECTS(entries.entries >= batch.skip + run.length(),
                    "group_log: the payload lacks entries");
      std::byte const* const first = skip_entries(entries.bytes.data(), batch.skip);
      put(to, wal::entries_record{run, std::nullopt, {first, skip_entries(first, run.length())}});
    }
  }
  static std::byte const* skip_entries(std::byte const* at, std::uint64_t count) noexcept {
    for (; count != 0; --count) at += framed_bytes(framed_length(at));
    return at;
  }

  void stage(staging& into, std::uint64_t offset, std::uint64_t total, byte_view bytes) {
    if (offset == 0) {
      abandon(into);
      into = std::make_unique<partial_snapshot>();
      if (total > stream_.limits().inline_snapshot_bytes) into->file = stream_.new_file();
    }
    SYNOD_EXPECTS(into && into->size == offset && bytes.size() <= total - offset,
                  "group_log: parts of a snapshot follow each other");
    into->size += bytes.size();
    if (into->file == 0) {
      into->data.insert(into->data.end(), bytes.begin(), bytes.end());
    } else {
      into->slices.add(bytes);
      stream_.write_file(into->file, offset, bytes);
    }
  }
  void receive(snapshot_chunk const& part, byte_view bytes, write_id id) {
    SYNOD_EXPECTS(bytes.size() == part.count, "group_log: a part of another length");
    stage(incoming_, part.offset, part.total, bytes);
    incoming_->frame.add(bytes);
    if (!part.is_last()) return;
    if (error const bad = incoming_->frame.finish(); bad.code != errc::ok) failure_ = {id, bad};
  }
  void install(wal::record_writer to, snapshot_chunk const& part,
               std::optional<membership> const& who) {
    SYNOD_EXPECTS(who.has_value(), "group_log: a snapshot without a configuration");
    adopt(to, incoming_, {part.at, *who, part.total});
    put(to, wal::base_record{part.at, configuration{part.at, *who}, false});
    abandon(own_);
    ++rewinds_;
  }
  void adopt(wal::record_writer to, staging& from, snapshot_info const& info) {
    if (from->file != 0) from->data = wal::bytes_of(from->slices.finish());
    stream_.drop_file(held_.snapshot_file());
    put(to, binary_note({}, from->data));
    put(to, wal::snapshot_record{from->file, info, 0});
    from.reset();
  }
  void abandon(staging& partial) {
    if (partial) stream_.drop_file(partial->file);
    partial.reset();
  }
  void release_space() {
    abandon(incoming_);
    abandon(own_);
    stream_.drop_file(held_.snapshot_file());
    stream_.resize_live(live_bytes_, 0);
  }

  log_stream& stream_;
  group_id group_;
  node_id replica_;
  group_contents held_;
  staging incoming_;
  staging own_;
  log_index commit_;
  std::uint64_t live_bytes_ = 0;
  std::uint64_t rewinds_ = 0;  // truncations and installations: they invalidate a partial copy
  std::optional<failed_write> failure_;  // an invalid incoming snapshot
  life life_;
  // reported_ <= durable_ <= issued_
  std::uint64_t issued_ = 0;
  std::uint64_t durable_ = 0;
  std::uint64_t reported_ = 0;
};

static_assert(snapshot_store<group_log> && fallible_store<group_log>);

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
