// SPDX-License-Identifier: BSL-1.0
// The simulated bank. It has no concurrency control of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "synod/machine/calls.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/shard/transaction.hpp"
#include "tests/runtime/sim/shard/history.hpp"

namespace synod::test::shard_sim {

struct change_account {
  std::uint32_t operation;
  std::uint32_t account;
  std::int64_t amount;
  bool is_from_replica = detail::current_command != nullptr;  ///< if the log lacks this member
};
struct read_account {
  std::uint32_t account;
};
struct read_shard {};
struct set_timer {
  duration delay;
};

struct ledger {
  using calls = synod::calls<change_account, read_account, read_shard, set_timer>;
  using account_table = std::map<std::uint32_t, account_state>;

  account_table accounts;
  std::set<std::pair<transaction, std::uint32_t>> prepared;
  std::optional<instant> timer;
  bool has_expired = false;
  bool has_expired_under_lock = false;
  bool has_unpaired_hook = false;
  std::uint64_t initial_variant = 0;  ///< all replicas must adopt the same

  enum class hook : std::uint8_t { apply, prepare, commit, abort };
  /// If set, it is called first, and may throw.
  static inline std::function<void(ledger&, hook, change_account const&)> on_hook;

  static constexpr std::int64_t probe_amount = 100;
  bool allowed_when_full(change_account const& change) const {
    return change.amount == probe_amount;
  }

  /// Responds with the state before the change.
  fallible<account_state> apply(change_account const& change) {
    if (on_hook) on_hook(*this, hook::apply, change);
    auto before = vote(change);
    if (before.done()) write(change);
    return before;
  }
  fallible<account_state> prepare(transaction id, change_account const& change) {
    if (on_hook) on_hook(*this, hook::prepare, change);
    auto before = vote(change);
    if (before.done() && !prepared.insert({id, change.account}).second) has_unpaired_hook = true;
    return before;
  }
  void commit(transaction id, change_account const& change) {
    if (on_hook) on_hook(*this, hook::commit, change);
    release(id, change);
    write(change);
  }
  void abort(transaction id, change_account const& change) {
    if (on_hook) on_hook(*this, hook::abort, change);
    release(id, change);
  }
  void release(transaction id, change_account const& change) {
    if (prepared.erase({id, change.account}) == 0) has_unpaired_hook = true;
  }

  account_state query(read_account const& read) const {
    auto const found = accounts.find(read.account);
    return found == accounts.end() ? account_state{} : found->second;
  }
  account_table query(read_shard const&) const { return accounts; }

  void apply(context const& in, set_timer const& request) { timer = in.now + request.delay; }
  std::optional<instant> next_deadline() const { return timer; }
  void expire(instant now) {
    if (!timer || now < *timer) return;
    timer.reset();
    has_expired = true;
    if (!prepared.empty()) has_expired_under_lock = true;
  }

  fallible<account_state> vote(change_account const& change) const {
    account_state before = query(read_account{change.account});
    if (before.balance + change.amount < 0) return call_status::aborted;
    return before;
  }
  void write(change_account const& change) {
    accounts[change.account].balance += change.is_from_replica ? 0 : change.amount;
    accounts[change.account].writers.push_back(change.operation);
  }
};

}  // namespace synod::test::shard_sim
