// SPDX-License-Identifier: BSL-1.0
// Generates the operations of `check_storage` and applies them to the model.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/consensus/detail/print.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/store/detail/storage_model.hpp"
#include "synod/store/detail/storage_report.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::detail::conformance {

enum class action : std::uint8_t {
  append,
  append_skipping,
  append_large,
  no_op,
  configure,
  vote,
  new_term,
  truncate,
  replace,
  // The rest need a snapshot_store.
  keep,
  keep_stale,
  compact,
  compact_all,
  install_matching,
  install_conflicting,
  install_ahead,
};

/// One call of `write`, `keep_snapshot` or `compact`.
struct operation {
  storage_law law = storage_law::append;  ///< the law that defines its effect
  log_batch batch;
  buffer bytes;
  std::uint32_t entries = 0;
  snapshot_info kept;
  std::uint64_t offset = 0;
  log_index upto;

  bool is_write() const {
    return law != storage_law::snapshot_keep && law != storage_law::compaction;
  }
  std::string text() const {
    if (law == storage_law::compaction) return "compact(" + to_text(upto) + ")";
    if (law == storage_law::snapshot_keep) {
      auto const count = static_cast<std::uint32_t>(bytes.size());
      return "keep_snapshot(" + to_text(snapshot_chunk{kept.at, offset, count, kept.bytes}) + ")";
    }
    std::string all = "write(hard state";
    if (batch.truncate_from) all += ", truncate_from " + to_text(*batch.truncate_from);
    if (batch.entries) all += ", " + to_text(*batch.entries);
    if (batch.skip != 0) all += ", skip " + std::to_string(batch.skip);
    if (batch.chunk) all += ", " + to_text(*batch.chunk);
    return all + ")";
  }
};

class workload {
 public:
  workload() = default;
  /// `wide` makes terms, node ids and snapshot indexes exceed 32 bits.
  workload(std::uint64_t seed, std::uint32_t max_entry_bytes, bool wide)
      : random_(seed),
        max_entry_bytes_(max_entry_bytes),
        high_(wide ? std::uint64_t{1} << 40 : 0),
        term_{high_ + 1} {}

  action choose(bool snapshots) {
    if (incoming_.snapshot && random_.below(10) != 0) {
      return random_.below(8) == 0 ? action::vote : action::install_ahead;
    }
    incoming_ = {};  // the leader abandoned the transfer
    if (random_.below(25) == 0) local_ = {};
    if (local_.snapshot && random_.below(3) == 0) return action::keep;
    if (random_.below(3) == 0) return action::append;
    action const last = snapshots ? action::install_ahead : action::replace;
    return static_cast<action>(random_.below(static_cast<std::uint64_t>(last) + 1));
  }

  /// Returns an operation and applies it to `log`. A snapshot takes several operations. An action
  /// that is impossible in this state writes only the hard state.
  operation generate(action what, model& log) {
    operation op;
    if (log.last() == log_index{} && what < action::install_matching) what = action::configure;
    switch (what) {
      case action::append: append(op, log, 0, false); break;
      case action::append_skipping: append(op, log, 1 + below(3), false); break;
      case action::append_large: append(op, log, 0, true); break;
      case action::no_op: append_no_ops(op, log); break;
      case action::configure: configure(op, log); break;
      case action::vote: log.hard.words[1 + votes_++ % 2] = random_(); break;
      case action::new_term:
        term_ = next(term_);
        log.hard.words[1] = 0;
        break;
      case action::truncate: truncate(op, log); break;
      case action::replace: replace(op, log); break;
      case action::keep: keep(op, log); break;
      case action::keep_stale: keep_stale(op, log); break;
      case action::compact: compact(op, log, between(log.base.index, log.snapshot_index())); break;
      case action::compact_all: compact(op, log, between(log.last(), next(log.last()))); break;
      case action::install_matching:
      case action::install_conflicting:
      case action::install_ahead: install(op, log, what); break;
    }
    if (op.is_write()) log.hard.words[0] = term_.value;
    op.batch.hard = log.hard;
    return op;
  }

  /// Returns a write of a whole snapshot with one bit flipped.
  operation corrupt_snapshot(model const& log) {
    auto const whole = make_snapshot({next(log.last()), term_}, members());
    operation op;
    op.bytes = whole->bytes;
    op.bytes.back() ^= std::byte{1};
    auto const size = static_cast<std::uint32_t>(op.bytes.size());
    op.batch.hard = log.hard;
    op.batch.chunk = snapshot_chunk{whole->info.at, 0, size, size};
    op.batch.who = whole->info.who;
    return op;
  }

  bool in_transfer() const { return incoming_.snapshot || local_.snapshot; }
  void abandon_transfers() { incoming_ = local_ = {}; }

  membership voters(std::uint64_t count) const {
    membership who;
    for (std::uint64_t n = 1; n <= count; ++n) who.add_voter({high_ + n});
    return who;
  }

 private:
  struct transfer {
    std::shared_ptr<model_snapshot const> snapshot;
    std::size_t sent = 0;
  };

  std::uint32_t below(std::uint64_t bound) {
    return static_cast<std::uint32_t>(random_.below(bound));
  }
  log_index between(log_index low, log_index high) {
    return {low.value + random_.below(high.value - low.value + 1)};
  }
  buffer random_bytes(std::size_t size) {
    buffer bytes(size);
    std::byte* const out = bytes.data();
    std::uint64_t word = 0;
    for (std::size_t i = 0; i < size; ++i, word >>= 8) {
      if (i % 8 == 0) word = random_();
      out[i] = static_cast<std::byte>(word & 0xff);
    }
    return bytes;
  }

  // Successive memberships use every flag.
  membership members() {
    std::uint32_t const shape = memberships_++ % 3;
    if (shape == 0) return voters(1 + below(max_group_size));
    membership who = voters(4 + below(max_group_size - 3));
    who.members[1].incoming = false;
    if (shape == 1) {
      who.members[0].outgoing = who.members[1].outgoing = who.members[1].learner_next = true;
      who.auto_leave = true;
    } else {
      who.members[1].learner = who.members[1].joining = true;
      who.members[2].retiring = who.members[3].witness = true;
    }
    return who;
  }

  void append(operation& op, model& log, std::uint32_t skip, bool large) {
    log_position const first{next(log.last()), term_};
    op.batch.skip = skip;
    op.entries = skip + 1 + below(6);
    for (std::uint32_t i = 0; i < op.entries; ++i) {
      std::uint32_t size = below(10) == 0 ? 0 : (std::min)(below(200), max_entry_bytes_);
      if (large && i == 0) size = max_entry_bytes_ >> (large_entries_++ % 6);
      buffer framed(framed_bytes(size));
      frame_entry(random_bytes(size), framed.data());
      op.bytes.insert(op.bytes.end(), framed.begin(), framed.end());
      if (i >= skip) log.append(term_, entry_kind::payload, framed);
    }
    op.batch.entries = entry_run{first, log.last(), entry_kind::payload};
  }
  void append_no_ops(operation& op, model& log) {
    log_position const first{next(log.last()), term_};
    for (std::uint32_t n = 1 + below(2); n != 0; --n) log.append(term_, entry_kind::no_op);
    op.batch.entries = entry_run{first, log.last(), entry_kind::no_op};
  }
  void configure(operation& op, model& log) {
    ballot const term = log.last() == log_index{} ? ballot{} : term_;
    op.batch.who = members();
    log.append(term, *op.batch.who);
    op.batch.entries = entry_run{{log.last(), term}, log.last(), entry_kind::configuration};
  }
  void truncate(operation& op, model& log) {
    log_index committed = (std::max)(log.snapshot_index(), log_index{1});
    if (local_.snapshot) committed = local_.snapshot->info.at.index;
    if (committed >= log.last()) return;
    op.law = storage_law::truncation;
    op.batch.truncate_from = between(next(committed), log.last());
    log.truncate_from(*op.batch.truncate_from);
    term_ = next(term_);
  }
  void replace(operation& op, model& log) {
    truncate(op, log);
    std::uint32_t const kind = below(6);
    if (kind == 0) return configure(op, log);
    if (kind == 1) return append_no_ops(op, log);
    append(op, log, below(2), false);
  }
  static void compact(operation& op, model& log, log_index upto) {
    op.law = storage_law::compaction;
    op.upto = log.snapshot ? upto : log.base.index;
    log.compact(op.upto);
  }

  std::shared_ptr<model_snapshot const> make_snapshot(log_position at, membership const& who) {
    std::size_t const size = below(20'000);
    buffer bytes = random_bytes(frame_overhead + size);
    std::size_t const total = seal_frame(1 + below(9), size, bytes).value();
    return std::make_shared<model_snapshot>(model_snapshot{{at, who, total}, std::move(bytes)});
  }
  std::shared_ptr<model_snapshot const> snapshot_of_prefix(model const& log) {
    log_index const at = between(next(log.snapshot_index()), log.last());
    return make_snapshot({at, log.at(at).term}, log.configuration_before(next(at))->who);
  }
  snapshot_chunk take_chunk(operation& op, transfer& from) {
    buffer const& all = from.snapshot->bytes;
    auto const count =
        (std::min)(1 + below(12'000), static_cast<std::uint32_t>(all.size() - from.sent));
    snapshot_chunk const chunk{from.snapshot->info.at, from.sent, count, all.size()};
    op.bytes.assign(all.data() + from.sent, all.data() + from.sent + count);
    from.sent += count;
    return chunk;
  }
  void keep(operation& op, model& log) {
    if (log.snapshot_index() == log.last()) return;
    if (!local_.snapshot) local_.snapshot = snapshot_of_prefix(log);
    snapshot_chunk const chunk = take_chunk(op, local_);
    op.law = storage_law::snapshot_keep;
    op.kept = local_.snapshot->info;
    op.offset = chunk.offset;
    if (chunk.is_last()) log.keep(std::exchange(local_, {}).snapshot);
  }
  void keep_stale(operation& op, model const& log) const {
    if (!log.previous_snapshot || local_.snapshot) return;
    op.law = storage_law::snapshot_keep;
    op.kept = log.previous_snapshot->info;
    op.bytes = log.previous_snapshot->bytes;
  }
  std::shared_ptr<model_snapshot const> snapshot_from_leader(model const& log, action what) {
    log_index const least = next((std::max)(log.snapshot_index(), log_index{1}));
    bool const ahead = what == action::install_ahead || least > log.last();
    if (!ahead && what == action::install_matching) return snapshot_of_prefix(log);
    term_ = next(term_);
    log_index const at = ahead ? log_index{log.last().value + high_ / 256 + 2 + below(10)}
                               : between(least, log.last());
    return make_snapshot({at, term_}, members());
  }
  void install(operation& op, model& log, action what) {
    if (!incoming_.snapshot) incoming_.snapshot = snapshot_from_leader(log, what);
    op.law = storage_law::snapshot_install;
    op.batch.chunk = take_chunk(op, incoming_);
    if (!op.batch.chunk->is_last()) return;
    op.batch.who = incoming_.snapshot->info.who;
    log.install(incoming_.snapshot);
    abandon_transfers();
  }

  splitmix64 random_;
  std::uint32_t max_entry_bytes_ = 0;
  std::uint64_t high_ = 0;
  ballot term_;
  std::uint32_t votes_ = 0;
  std::uint32_t memberships_ = 0;
  std::uint32_t large_entries_ = 0;
  transfer incoming_, local_;
};

}  // namespace synod::inline SYNOD_ABI::detail::conformance
