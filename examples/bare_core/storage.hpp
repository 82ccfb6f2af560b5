// SPDX-License-Identifier: BSL-1.0
// The tutorial's storage: a deque that stands for a disk, so it outlives the host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/raft.hpp"

namespace tutorial {

// begin data
struct entry {
  synod::ballot term;
  synod::entry_kind kind = synod::entry_kind::payload;
  std::string command;    // of a payload entry
  synod::membership who;  // of a configuration entry
};

struct disk : synod::completes_writes {
  synod::life boots;
  synod::hard_state hard;                     // the term and the vote
  std::optional<synod::snapshot_info> saved;  // describes `state`
  std::string state;
  std::string incoming;   // the leader's snapshot, while it arrives
  std::deque<entry> log;  // the entries after the snapshot
  // end data

  synod::log_index last() const noexcept { return {base().index.value + log.size()}; }
  bool has(synod::log_index index) const noexcept {
    return index > base().index && index <= last();
  }
  std::size_t offset(synod::log_index index) const noexcept {
    return static_cast<std::size_t>(index.value - base().index.value - 1);
  }
  entry const& at(synod::log_index index) const noexcept { return log[offset(index)]; }
  bool holds(synod::log_position position) const noexcept {
    return has(position.index) && at(position.index).term == position.ballot;
  }

  // begin read
  synod::log_position base() const noexcept { return saved ? saved->at : synod::log_position{}; }
  std::optional<synod::snapshot_info> snapshot() const noexcept { return saved; }

  // The neighbors of the same term and kind. A configuration stands alone.
  std::optional<synod::entry_run> run_at(synod::log_index index) const noexcept {
    if (!has(index)) return std::nullopt;
    synod::entry_run run{{index, at(index).term}, index, at(index).kind};
    auto const belongs = [&](synod::log_index other) {
      return run.kind == synod::entry_kind::payload && holds({other, run.first.ballot}) &&
             at(other).kind == run.kind;
    };
    while (belongs(previous(run.first.index))) run.first.index = previous(run.first.index);
    while (belongs(next(run.last))) run.last = next(run.last);
    return run;
  }
  // The last entry of a message that begins with `first`.
  synod::log_index fits(synod::log_index first, synod::log_index limit,
                        std::uint64_t bytes) const noexcept {
    for (std::uint64_t used = at(first).command.size(); first < limit; first = next(first)) {
      used += at(next(first)).command.size();
      if (used > bytes) break;
    }
    return first;
  }
  std::optional<synod::configuration> configuration_before(synod::log_index index) const noexcept {
    for (synod::log_index i = last(); has(i); i = previous(i)) {
      if (i < index && at(i).kind == synod::entry_kind::configuration)
        return {{{i, at(i).term}, at(i).who}};
    }
    if (saved && saved->at.index < index) return {{saved->at, saved->who}};
    return std::nullopt;
  }
  // end read

  // begin write
  synod::completion write(synod::log_batch const& batch, synod::write_id id,
                          std::span<std::string const> commands, std::string const& chunk) {
    synod::membership const who = batch.who.value_or(synod::membership{});
    hard = batch.hard;
    if (batch.chunk) {
      if (batch.chunk->offset == 0) incoming.clear();
      incoming += chunk;
      if (batch.chunk->is_last()) keep({batch.chunk->at, who, incoming.size()}, incoming);
    }
    if (batch.truncate_from) log.resize(offset(*batch.truncate_from));
    for (std::size_t i = 0; batch.entries && i < batch.entries->length(); ++i) {
      log.push_back({batch.entries->first.ballot, batch.entries->kind, "", who});
      if (log.back().kind == synod::entry_kind::payload)
        log.back().command = commands[batch.skip + i];
    }
    return complete(id);  // on a real disk: only after fsync
  }
  // end write

  // begin keep
  void keep(synod::snapshot_info const& info, std::string const& bytes) {
    // Later entries stay only if they follow this snapshot.
    std::uint64_t const kept = holds(info.at) ? last().value - info.at.index.value : 0;
    while (log.size() > kept) log.pop_front();
    saved = info;
    state = bytes;
  }
  // end keep

  // begin start
  void bootstrap(synod::membership const& founders) {
    log.push_back({{0}, synod::entry_kind::configuration, "", founders});
  }

  template <class Core>
  synod::result<Core> start(synod::raft::options const& options, synod::instant now) {
    boots = next(boots);  // on a real disk: synced before the node starts
    std::vector<synod::entry_run> runs;
    for (auto run = run_at(next(base().index)); run; run = run_at(next(run->last)))
      runs.push_back(*run);
    std::vector<synod::configuration> members;
    if (auto const latest = configuration_before(next(last()))) members.push_back(*latest);
    synod::log_index const committed = saved || log.empty() ? base().index : synod::log_index{1};
    return Core::start(options, {boots, hard, base(), runs, members, committed}, now);
  }
  // end start
};

}  // namespace tutorial
