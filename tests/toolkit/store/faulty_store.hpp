// SPDX-License-Identifier: BSL-1.0
// A store on a simulated disk with one selectable defect, for testing `check_storage`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/store/detail/crashable.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::test {

enum class store_defect {
  none,
  bootstraps_twice,
  narrows_terms,
  run_past_the_end,
  ignores_truncation,
  truncates_one_late,
  inclusive_configuration,
  drops_auto_leave,
  ignores_skip,
  borrows_payload,
  reuses_read_buffer,
  read_ignores_term,
  fits_ignores_limit,
  fits_excludes_limit,
  fits_nothing,
  sizes_without_prefix,
  never_completes,
  completes_forever,
  completes_only_newest,
  hides_next_completion,
  always_due,
  constant_life,
  forgets_vote,
  saves_vote_only_with_term,
  commits_everything,
  recovers_no_runs,
  recovers_old_configuration,
  starts_empty,
  completes_before_sync,
  tears_writes,
  install_drops_suffix,
  ignores_own_snapshot,
  ignores_snapshot_offset,
  serves_any_snapshot,
  hides_corruption,
  never_compacts,
};

class faulty_store : public completes_writes {
 public:
  using disk = crashable<memory_log>;
  using enum store_defect;

  faulty_store(disk& on, store_defect defect) : disk_(on), defect_(defect) {
    if (has(starts_empty)) disk_ = {};
  }

  void crash() {
    hard_state const newest = disk_.live().hard();
    disk_.crash(disk_.outstanding() / 2);
    if (!has(tears_writes)) return;
    log_batch torn;
    torn.hard = newest;
    disk_.write(torn, {}, {disk_.recover()->life, 1});
  }

  result<log_position> bootstrap(membership const& who) {
    auto const outcome = disk_.bootstrap(who);
    return has(bootstraps_twice) ? log_position{{1}, {0}} : outcome;
  }
  result<recovered_log> recover() {
    recovered_log log = *disk_.recover();
    if (has(constant_life)) log.life = {1};
    if (has(forgets_vote)) log.hard.words[1] = 0;
    if (has(commits_everything)) log.commit = disk_.live().last();
    if (has(recovers_no_runs)) log.runs = {};
    if (has(recovers_old_configuration)) log.configurations = log.configurations.first(1);
    return log;
  }

  void write(log_batch batch, payload data, write_id id) noexcept {
    hard_state const before = disk_.live().hard();
    if (has(saves_vote_only_with_term) && batch.hard.words[0] == before.words[0])
      batch.hard = before;
    if (has(narrows_terms) && batch.entries) batch.entries->first.ballot.value &= 0xffff'ffff;
    if (has(ignores_truncation)) batch.truncate_from.reset();
    if (has(truncates_one_late) && batch.truncate_from) ++batch.truncate_from->value;
    if (has(drops_auto_leave) && batch.who) batch.who->auto_leave = false;
    if (has(ignores_skip)) batch.skip = 0;
    if (has(install_drops_suffix) && batch.chunk && batch.chunk->is_last()) {
      batch.truncate_from = next(batch.chunk->at.index);
    }
    borrowed_ = data;
    newest_ = id;
    disk_.write(batch, data, id);
  }
  std::optional<completion> poll(instant now) noexcept {
    if (has(never_completes)) return std::nullopt;
    if (has(completes_forever)) return complete(newest_);
    if (has(completes_before_sync)) return disk_.collect(now);
    auto const done = disk_.poll(now);
    if (has(completes_only_newest) && done && done->id() != newest_) return std::nullopt;
    return done;
  }
  std::optional<instant> next_completion() const noexcept {
    if (has(hides_next_completion)) return std::nullopt;
    if (has(always_due)) return disk_.next_completion().value_or(instant{});
    return disk_.next_completion();
  }
  std::optional<failed_write> failure() const noexcept {
    return has(hides_corruption) ? std::nullopt : disk_.failure();
  }

  log_position base() const noexcept { return disk_.base(); }
  std::optional<entry_run> run_at(log_index i) const noexcept {
    log_index const last = disk_.live().last();
    return disk_.run_at(has(run_past_the_end) && last.value > 1 ? (std::min)(i, last) : i);
  }
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    return disk_.configuration_before(has(inclusive_configuration) ? next(i) : i);
  }
  log_index fits(log_index first, log_index last, std::uint64_t limit) const noexcept {
    if (has(fits_nothing)) return previous(first);
    if (has(fits_ignores_limit)) return last;
    return disk_.fits(first, last, has(fits_excludes_limit) ? limit - 1 : limit);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    std::uint64_t const size = disk_.bytes_of(first, last);
    return has(sizes_without_prefix) && size != 0 ? size - entry_header_bytes : size;
  }
  std::optional<payload> read(entry_run run) const noexcept {
    auto const held = run_at(run.first.index);
    if (has(read_ignores_term) && held) run.first.ballot = held->first.ballot;
    auto data = disk_.read(run);
    if (data && has(borrows_payload) && data->entries == borrowed_.entries) return borrowed_;
    if (data && has(reuses_read_buffer)) {
      buffer_.assign(data->bytes.begin(), data->bytes.end());
      data->bytes = buffer_;
    }
    return data;
  }

  std::optional<snapshot_info> snapshot() const noexcept { return disk_.snapshot(); }
  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset) noexcept {
    if (!has(ignores_own_snapshot)) disk_.keep_snapshot(info, bytes, offset);
  }
  std::optional<std::span<std::byte const>> read_snapshot(snapshot_chunk chunk) const noexcept {
    if (has(ignores_snapshot_offset)) chunk.offset = 0;
    if (has(serves_any_snapshot)) chunk.at = snapshot()->at;
    return disk_.read_snapshot(chunk);
  }
  void compact(log_index upto) noexcept {
    if (!has(never_compacts)) disk_.compact(upto);
  }

 private:
  bool has(store_defect defect) const noexcept { return defect_ == defect; }

  disk& disk_;
  store_defect defect_;
  write_id newest_;
  payload borrowed_;
  mutable std::vector<std::byte> buffer_;
};

}  // namespace synod::test
