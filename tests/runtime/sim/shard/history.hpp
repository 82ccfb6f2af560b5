// SPDX-License-Identifier: BSL-1.0
// Checks a bank's history for strict serializability. It knows nothing of shards or locks.
//
// Each account keeps the list of its writers, so the final lists give the order of versions, and
// tell which operations of unknown outcome took effect. The history is strictly serializable if
// the dependencies and the real-time order have no cycle, and a serial replay gives each response.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace synod::test::shard_sim {

struct account_state {
  std::int64_t balance = 0;
  std::vector<std::uint32_t> writers;  ///< indices into the history

  bool operator==(account_state const&) const = default;
};

struct account_access {
  std::uint32_t account = 0;
  std::optional<std::int64_t> change{};  ///< empty: a read
  std::optional<account_state> seen{};   ///< before the change
};

enum class ending : std::uint8_t { unknown, done, not_done };

struct recorded_operation {
  std::vector<account_access> accesses;  ///< to distinct accounts
  std::uint64_t called = 0;
  std::uint64_t returned = 0;  ///< ignored if `unknown`
  ending outcome = ending::unknown;
};

class history_checker {
 public:
  /// Accounts begin empty. `last` was read after everything had settled.
  history_checker(std::vector<recorded_operation> const& history,
                  std::vector<account_state> const& last)
      : history_(history), last_(last), before_(history.size()), marks_(history.size()) {}

  /// The first violation; empty if there is none.
  std::string check() && {
    if (!has_known_writers()) return violation_;
    for (std::uint32_t id = 0; id < history_.size(); ++id) {
      if (!is_atomic(id) || !add_reads(id)) return violation_;
      add_real_time(id);
    }
    add_writes();
    for (std::uint32_t id = 0; id < history_.size(); ++id) {
      if (took_effect(id) && !visit(id)) return violation_;
    }
    return replayed_ == last_ ? "" : "the final balances differ from a serial execution";
  }

  bool took_effect(std::uint32_t id) const {
    auto const& accesses = history_[id].accesses;
    return history_[id].outcome == ending::done ||
           std::any_of(accesses.begin(), accesses.end(),
                       [&](account_access const& each) { return writes(id, each) != 0; });
  }

 private:
  enum class mark : std::uint8_t { unvisited, on_path, replayed };

  bool fail(std::uint32_t id, std::string const& what) {
    violation_ = "operation #" + std::to_string(id) + " " + what;
    return false;
  }
  std::ptrdiff_t writes(std::uint32_t id, account_access const& to) const {
    auto const& writers = last_[to.account].writers;
    return std::count(writers.begin(), writers.end(), id);
  }

  bool has_known_writers() {
    for (account_state const& each : last_) {
      for (std::uint32_t const id : each.writers) {
        if (id >= history_.size()) return fail(id, "was never issued");
      }
    }
    return true;
  }
  bool is_atomic(std::uint32_t id) {
    if (!took_effect(id)) return true;
    if (history_[id].outcome == ending::not_done) return fail(id, "was not done, but took effect");
    for (account_access const& each : history_[id].accesses) {
      if (writes(id, each) > 1) return fail(id, "executed twice");
      if (each.change && writes(id, each) == 0)
        return fail(id, "is missing from account " + std::to_string(each.account));
    }
    return true;
  }

  void add_writes() {
    for (account_state const& each : last_) {
      for (std::size_t i = 1; i < each.writers.size(); ++i)
        before_[each.writers[i]].push_back(each.writers[i - 1]);
    }
  }
  bool add_reads(std::uint32_t id) {
    for (account_access const& each : history_[id].accesses) {
      if (each.change || !each.seen) continue;
      auto const& writers = last_[each.account].writers;
      std::size_t const version = each.seen->writers.size();
      if (version > writers.size()) return fail(id, "read a write that was lost");
      if (version > 0) before_[id].push_back(writers[version - 1]);
      if (version < writers.size()) before_[writers[version]].push_back(id);
    }
    return true;
  }
  void add_real_time(std::uint32_t id) {
    std::uint64_t implied = 0;  // what returned before this precedes one that was added
    for (auto other = static_cast<std::uint32_t>(history_.size()); other-- > 0;) {
      recorded_operation const& one = history_[other];
      if (one.outcome != ending::done || one.returned >= history_[id].called) continue;
      if (one.returned >= implied) before_[id].push_back(other);
      implied = std::max(implied, one.called);
    }
  }

  /// Replays `id` after everything that must precede it.
  bool visit(std::uint32_t id) {
    if (marks_[id] == mark::replayed) return true;
    if (marks_[id] == mark::on_path) {
      std::string cycle = "is in a dependency cycle:";
      for (auto at = std::find(path_.begin(), path_.end(), id); at != path_.end(); ++at)
        cycle += " #" + std::to_string(*at) + " after";
      return fail(id, cycle + " #" + std::to_string(id));
    }
    marks_[id] = mark::on_path;
    path_.push_back(id);
    for (std::uint32_t const earlier : before_[id]) {
      if (!visit(earlier)) return false;
    }
    path_.pop_back();
    marks_[id] = mark::replayed;
    return replay(id);
  }
  bool replay(std::uint32_t id) {
    for (account_access const& each : history_[id].accesses) {
      account_state& state = replayed_[each.account];
      if (each.seen && *each.seen != state)
        return fail(id, "saw an impossible state of account " + std::to_string(each.account));
      if (!each.change) continue;
      state.balance += *each.change;
      state.writers.push_back(id);
      if (state.balance < 0) return fail(id, "overdrew account " + std::to_string(each.account));
    }
    return true;
  }

  std::vector<recorded_operation> const& history_;
  std::vector<account_state> const& last_;
  std::vector<std::vector<std::uint32_t>> before_;
  std::vector<mark> marks_;
  std::vector<std::uint32_t> path_;
  std::vector<account_state> replayed_ = std::vector<account_state>(last_.size());
  std::string violation_;
};

}  // namespace synod::test::shard_sim
