// The storage policy: one record per write, replayed into memory at startup. No snapshots.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>

#include "record_file.hpp"
#include "synod/raft/description.hpp"
#include "synod/store/log_store.hpp"
#include "synod/store/log_table.hpp"

struct journal_record {
  synod::life life;
  synod::hard_state hard;
  std::optional<synod::log_index> truncate_from{};
  std::optional<synod::entry_run> entries{};
  std::optional<synod::membership> who{};
  std::uint32_t skip = 0;
  std::uint32_t payload_entries = 0;
  std::span<std::byte const> payload_bytes{};
};
BOOST_HANA_ADAPT_STRUCT(journal_record, life, hard, truncate_from, entries, who, skip,
                        payload_entries, payload_bytes);

class journal : public synod::completes_writes {
 public:
  explicit journal(std::filesystem::path const& path)
      : file_(path, [this](journal_record const& record) { apply(record); }) {}

  // begin start
  synod::result<synod::log_position> bootstrap(synod::membership const& who) {
    if (auto const bad = synod::check_founders(who); bad.code != synod::errc::ok) return bad;
    if (life_ != synod::life{} || log_.last() != synod::log_index{}) {
      return synod::error{synod::errc::not_empty, "journal: already in use"};
    }
    synod::entry_run const first{{{1}, {0}}, {1}, synod::entry_kind::configuration};
    append({.life = life_, .hard = hard_, .entries = first, .who = who});
    if (!sync()) return io_error;
    return first.first;
  }

  synod::result<synod::recovered_log> recover() {
    append({.life = next(life_), .hard = hard_});
    if (!sync()) return io_error;
    issued_ = completed_ = 0;
    synod::log_index const commit = std::min(log_.last(), synod::log_index{1});
    return synod::recovered_log{life_, hard_, base(), log_.runs(), log_.configurations(), commit};
  }
  // end start

  // begin write
  void write(synod::log_batch const& batch, synod::payload data, synod::write_id id) noexcept {
    issued_ = id.sequence;
    append({life_, batch.hard, batch.truncate_from, batch.entries, batch.who, batch.skip,
            data.entries, data.bytes});
  }

  // Group commit: one sync covers every write since the previous one.
  std::optional<synod::completion> poll(synod::instant) noexcept {
    if (completed_ == issued_ || !sync()) return std::nullopt;
    return complete({life_, ++completed_});
  }

  std::optional<synod::instant> next_completion() const noexcept {
    if (completed_ == issued_ || failed_) return std::nullopt;
    return synod::instant{};  // poll immediately
  }

  std::optional<synod::failed_write> failure() const noexcept {
    if (!failed_) return std::nullopt;
    return synod::failed_write{{life_, completed_ + 1}, io_error};
  }
  // end write

  // begin read
  synod::log_position base() const noexcept { return log_.base(); }
  auto run_at(synod::log_index i) const noexcept { return log_.run_at(i); }
  auto read(synod::entry_run const& run) const noexcept { return log_.read(run); }
  auto fits(synod::log_index first, synod::log_index last, std::uint64_t bytes) const noexcept {
    return log_.fits(first, last, bytes);
  }
  auto configuration_before(synod::log_index i) const noexcept {
    return log_.configuration_before(i);
  }
  // end read

  std::size_t unsynced_bytes() const noexcept { return file_.unsynced_bytes(); }

 private:
  static constexpr synod::error io_error{synod::errc::write_failed, "journal: cannot write"};

  // begin apply
  void apply(journal_record const& r) {
    life_ = r.life;
    hard_ = r.hard;
    if (r.truncate_from) log_.truncate_from(*r.truncate_from);
    if (r.entries) log_.append(*r.entries, r.who, r.skip, {r.payload_bytes, r.payload_entries});
  }
  // end apply

  // After the first failure nothing more reaches the file.
  void append(journal_record const& record) {
    apply(record);
    failed_ = failed_ || !file_.append(record);
  }
  bool sync() noexcept {
    failed_ = failed_ || !file_.sync();
    return !failed_;
  }

  synod::life life_;
  synod::hard_state hard_;
  synod::log_table log_;
  std::uint64_t issued_ = 0;
  std::uint64_t completed_ = 0;
  bool failed_ = false;
  record_file<journal_record> file_;  // last: its constructor replays into the members above
};

static_assert(synod::log_store<journal> && synod::fallible_store<journal>);
