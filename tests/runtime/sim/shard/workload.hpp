// SPDX-License-Identifier: BSL-1.0
// Issues operations through the public API and records their history.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/shard/sharded.hpp"
#include "tests/runtime/sim/shard/programs.hpp"
#include "tests/runtime/sim/shard/taps.hpp"
#include "tests/runtime/sim/shard/verdict.hpp"

namespace synod::test::shard_sim {

/// `world::count` for a name that is not a literal.
inline void count(shard_world& in, std::string_view prefix, std::string_view name) {
  static std::set<std::string> names;
  in.count(*names.insert(std::string{prefix}.append(name)).first);
}

/// Account `n` is on shard `n % shards`.
class workload {
 public:
  using access_list = std::vector<account_access>;
  using continuation = std::function<void(call_status)>;

  workload(shard_world& in, std::uint32_t shards, std::uint32_t accounts_per_shard)
      : world_(in), keys_(std::size_t{shards} * accounts_per_shard) {
    for (std::size_t n = 0, missing = keys_.size(); missing > 0; ++n) {
      std::string key = std::to_string(n);
      std::size_t account = shard_of(key, shards);
      while (account < keys_.size() && !keys_[account].empty()) account += shards;
      if (account >= keys_.size()) continue;
      keys_[account] = std::move(key);
      --missing;
    }
  }

  /// Called by `check`, with the writes that a recovery has left of a transaction, and those that
  /// it has lost.
  std::function<void(std::uint32_t, access_list const&, access_list const&)> on_torn;

  std::uint32_t accounts() const { return static_cast<std::uint32_t>(keys_.size()); }
  std::string const& key(std::size_t account) const { return keys_[account]; }

  /// A single access is a plain call; several are a transaction.
  void issue(bank_client& bank, access_list const& accesses, call_options const& options,
             continuation const& then) {
    std::uint32_t const id = begin(accesses);
    std::vector<keyed_call<change_account>> writes;
    std::vector<keyed_call<read_account>> reads;
    for (auto const& [account, change, seen] : accesses) {
      if (change) writes.push_back(on(key(account), change_account{id, account, *change}));
      if (!change) reads.push_back(on(key(account), read_account{account}));
    }
    if (accesses.size() == 1) {
      auto const record =
          [=, this, kind = reads.empty() ? "write" : "read"](reply<account_state> const& response) {
            if (response) history_[id].accesses[0].seen = *response;
            end(id, kind, response.status(), then);
          };
      return reads.empty() ? bank.call(writes[0].key, writes[0].call, options, record)
                           : bank.call(reads[0].key, reads[0].call, options, record);
    }
    using states = std::vector<account_state>;
    char const* const kind = writes.empty() ? "read-only transaction" : "transaction";
    bank.transact(writes, reads, options,
                  [=, this](reply<std::tuple<states, states>> const& response) {
                    if (response) {
                      std::size_t written = 0;
                      std::size_t read = 0;
                      for (account_access& each : history_[id].accesses)
                        each.seen = each.change ? std::get<0>(*response).at(written++)
                                                : std::get<1>(*response).at(read++);
                    }
                    end(id, kind, response.status(), then);
                  });
  }
  /// Reads all accounts with `query_all`.
  void audit(bank_client& bank, call_options const& options, continuation const& then) {
    std::uint32_t const id = begin_audit();
    bank.query_all(read_shard{}, options,
                   [=, this](reply<std::vector<ledger::account_table>> const& response) {
                     if (response) record_audit(id, *response);
                     end(id, "audit", response.status(), then);
                   });
  }
  std::uint32_t begin_audit() {
    access_list all;
    all.reserve(accounts());
    for (std::uint32_t account = 0; account < accounts(); ++account) all.push_back({account});
    return begin(all);
  }
  void record_audit(std::uint32_t id, std::vector<ledger::account_table> tables) {
    for (account_access& each : history_[id].accesses)
      each.seen = tables[each.account % tables.size()][each.account];
    history_[id].outcome = ending::done;
  }
  /// It counts as not done until `record_audit`.
  void end_backup(std::uint32_t id) {
    history_[id].returned = ++clock_;
    history_[id].outcome = ending::not_done;
  }
  void issue_random(bank_client& bank, call_options const& options, continuation const& then) {
    std::size_t const choice = world_.below(12);
    if (choice == 0) return audit(bank, options, then);
    access_list accesses = random_reads(choice <= 4 ? 1 : 2 + world_.below(2));
    auto const amount = static_cast<std::int64_t>(1 + world_.below(20));
    if (choice <= 2) {
      accesses[0].change = 10 * amount;
    } else if (choice >= 7) {  // a write that depends on reads, or a transfer
      accesses[0].change = amount;
      if (choice >= 8) accesses[1].change = -amount;
      if (choice == 8 && accesses.size() > 2) accesses[2].change = 0;
    }
    issue(bank, accesses, options, then);
  }

  /// The `forced` shards may have lost any suffix of their logs.
  void on_recovery(std::set<group_id> const& forced, std::uint32_t shards) {
    before_recovery_ = history_.size();
    for (std::uint32_t account = 0; account < accounts(); ++account) {
      if (forced.contains(account % shards)) forced_before_[account] = history_.size();
    }
  }

  /// The latest operation must be an audit that was done after everything had settled.
  void check() {
    std::vector<account_state> last;
    for (account_access const& each : history_.back().accesses) last.push_back(each.seen.value());
    for (std::uint32_t id = 0; id < before_recovery_; ++id) keep_surviving_writes(id, last);
    history_checker checker{history_, last};
    for (auto id = static_cast<std::uint32_t>(before_recovery_); id < history_.size(); ++id) {
      if (history_[id].outcome != ending::unknown || !history_[id].accesses[0].change) continue;
      world_.count(checker.took_effect(id) ? "unknown: took effect" : "unknown: had no effect");
    }
    std::string const violation = std::move(checker).check();
    if (!violation.empty()) world_.violate("history: " + violation);
  }

 private:
  /// Of an operation that touched a forced shard, any part may be lost, and none may be repeated.
  void keep_surviving_writes(std::uint32_t id, std::vector<account_state> const& last) {
    recorded_operation& one = history_[id];
    auto const is_forced = [&](account_access const& each) {
      return id < forced_before_[each.account];
    };
    if (std::ranges::none_of(one.accesses, is_forced)) return;
    auto const is_missing = [&](account_access const& each) {
      return std::ranges::count(last[each.account].writers, id) == 0;
    };
    if (one.outcome == ending::done && one.accesses[0].change && is_missing(one.accesses[0]))
      world_.count("seen: a write that a forced recovery lost");
    access_list lost = one.accesses;
    std::erase_if(lost,
                  [&](account_access const& each) { return !each.change || !is_missing(each); });
    std::erase_if(one.accesses, is_missing);
    if (!lost.empty() && !one.accesses.empty() && on_torn) on_torn(id, one.accesses, lost);
    for (account_access& each : one.accesses) each.seen.reset();
    one.outcome = ending::unknown;
  }
  access_list random_reads(std::size_t wanted) {
    access_list chosen;
    while (chosen.size() < std::min(wanted, keys_.size())) {
      auto const account = static_cast<std::uint32_t>(world_.below(keys_.size()));
      if (std::ranges::count(chosen, account, &account_access::account) == 0)
        chosen.push_back({account});
    }
    return chosen;
  }
  std::uint32_t begin(access_list const& accesses) {
    auto const id = static_cast<std::uint32_t>(history_.size());
    history_.push_back({accesses, ++clock_});
    trace(id, "begins");
    return id;
  }
  void end(std::uint32_t id, std::string_view kind, call_status status, continuation const& then) {
    recorded_operation& one = history_[id];
    if (std::exchange(one.returned, ++clock_) != 0) return world_.fail("an operation ended twice");
    trace(id, name_of(status));
    switch (status) {
      case call_status::done:
        one.outcome = ending::done;
        count(world_, "done: ", kind);
        break;
      case call_status::unknown: break;
      case call_status::over_quota:
      case call_status::too_many_transactions:
        if (!world_.outcome().counts.contains(
                status == call_status::over_quota ? "feature: quota" : "feature: tiny limits"))
          world_.violate(std::string{"a limit that was not lowered: "} + name_of(status));
        one.outcome = ending::not_done;
        world_.count(name_of(status));
        break;
      case call_status::log_full:
        if (!world_.outcome().counts.contains("fault: large entries") &&
            !world_.outcome().counts.contains("feature: quota"))
          world_.fail("a write is rejected although no log was long");
        one.outcome = ending::not_done;
        world_.count(name_of(status));
        break;
      case call_status::disk_full:
        if (!world_.outcome().counts.contains("fault: nearly full disk") &&
            !world_.outcome().counts.contains("fault: full disk"))
          world_.fail("a write is rejected although no disk was full");
        [[fallthrough]];
      case call_status::aborted:
      case call_status::cancelled:
      case call_status::conflict:
      case call_status::not_running:
      case call_status::overloaded:
      case call_status::shard_unavailable:
      case call_status::timed_out:
        one.outcome = ending::not_done;
        world_.count(name_of(status));
        break;
      default: world_.violate(std::string{"an unexpected status: "} + name_of(status));
    }
    then(status);
  }
  void trace(std::uint32_t id, char const* event) const {
    if (!world_.is_traced()) return;
    std::string line = "operation #" + std::to_string(id) + " " + event;
    for (auto const& [account, change, seen] : history_[id].accesses) {
      line += "; account " + std::to_string(account);
      if (change) line += " += " + std::to_string(*change);
      if (seen) line += " at version " + std::to_string(seen->writers.size());
    }
    world_.trace(line);
  }

  shard_world& world_;
  std::vector<std::string> keys_;
  std::vector<recorded_operation> history_;
  std::size_t before_recovery_ = 0;                     // operations that began before it
  std::map<std::uint32_t, std::size_t> forced_before_;  // likewise, for each account
  std::uint64_t clock_ = 0;
};

}  // namespace synod::test::shard_sim
