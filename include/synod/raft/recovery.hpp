// SPDX-License-Identifier: BSL-1.0
// Restores a follower's state from storage.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/raft/options.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Checks recovered state. Returns an error, with a log index, if no core could have written it.
template <std::size_t N = max_group_size>
constexpr error check(basic_recovered_log<N> const& stored, bool joins = false) noexcept {
  auto const bad = [](char const* what, log_index at) {
    return error{errc::bad_recovered, what, at.value};
  };
  if (stored.life == life{}) return bad("raft: recovered: life is 0 (recover() increments it)", {});
  ballot const term = term_and_vote::of(stored.hard).term;
  if (term.value > max_ballot) return bad("raft: recovered: the term is beyond its limit", {});
  if (stored.base.index.value > 1 && stored.base.ballot == ballot{})
    return bad("raft: recovered: set the term of the base (its index)", stored.base.index);
  bool const is_empty = stored.runs.empty() && stored.base == log_position{};
  if (stored.configurations.empty() && !(joins && is_empty)) {
    return bad("raft: recovered: no configuration; bootstrap the storage first", {});
  }
  for (auto const& c : stored.configurations) {
    if (c.who.members.empty() || c.who.check().code != errc::ok) {
      return bad("raft: recovered: invalid configuration (its index)", c.at.index);
    }
  }
  log_position last = stored.base;
  bool first = true;
  for (entry_run const& r : stored.runs) {
    if (first ? r.first.index <= last.index : r.first.index != next(last.index)) {
      return bad("raft: recovered: a run does not follow the one before (its index)",
                 r.first.index);
    }
    if (r.last < r.first.index) {
      return bad("raft: recovered: an empty run (its index)", r.first.index);
    }
    if (r.last.value > max_index) return bad("raft: recovered: the log is too long", r.last);
    if (r.kind > entry_kind::configuration) {
      return bad("raft: recovered: unknown entry kind (its index)", r.first.index);
    }
    if (r.first.ballot < last.ballot) {
      return bad("raft: recovered: the term decreases (its index)", r.first.index);
    }
    last = {r.last, r.first.ballot};
    first = false;
  }
  if (last.index.value > max_index) return bad("raft: recovered: the log is too long", last.index);
  if (last.ballot > term) return bad("raft: recovered: an entry is of a later term", last.index);
  if (stored.commit > last.index || stored.commit < stored.base.index) {
    return bad("raft: recovered: commit is outside of the log", stored.commit);
  }
  if (!stored.configurations.empty() && stored.configurations.back().at.index > last.index) {
    return bad("raft: recovered: the configuration is beyond the log", last.index);
  }
  return {};
}

/// Returns a follower with the stored term, vote and log. `stored` must have passed `check`. A
/// store may omit older runs of entries; the first run it returns then serves only as the base of
/// `s.log`.
template <class System, std::size_t N = max_group_size>
state<System, N> restore(options const& chosen, basic_recovered_log<N> const& stored) noexcept {
  state<System, N> s;
  s.options = chosen;
  s.random = splitmix64{mix64(detail::seed_of_node(chosen.seed, chosen.self)) ^ stored.life.value};
  s.writes = write_ledger{stored.life};
  auto const [term, vote] = term_and_vote::of(stored.hard);
  s.term = term;
  s.vote = vote;
  s.log = recent_runs{stored.base};
  for (entry_run const& r : stored.runs) {
    if (r.first.index == next(s.log.last_index())) {
      s.log.append(r);
    } else {
      s.log = recent_runs{log_position{r.last, r.first.ballot}};
    }
  }
  s.on_disk = durable_index<4>{s.log.last_index()};
  if (!stored.configurations.empty()) s.adopt(stored.configurations.back());
  s.commit = stored.commit;
  s.has_restarted = s.term != ballot{};
  return s;
}

}  // namespace synod::inline SYNOD_ABI::raft
