// SPDX-License-Identifier: BSL-1.0
// Named mutexes, shared mutexes and semaphores, as a state machine.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/fair_share.hpp"
#include "synod/coordination/detail/name_rule.hpp"
#include "synod/coordination/lock_calls.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::coordination {

namespace detail {

using lock_phase = claim_state;

struct lock_claim {
  lease_id lease{};
  std::uint64_t request = 0;
  std::uint32_t permits = 0;
  duration lock_delay{};
  std::string value{};
  lock_phase phase = lock_phase::waiting;
  std::optional<instant> deadline{};  ///< of the wait or the delay
};

struct claim_note {
  lock_owner owner{};
  instant requested_at{};
};

struct lock_usage {
  std::uint32_t capacity = 0;
  std::uint32_t available = 0;
  std::uint64_t last_granted = 0;  ///< claims with greater tokens are waiting
};

/// The wait for the holders that a restore or a forced recovery may have forgotten.
struct lock_recovery {
  std::uint64_t era_floor = 0;     ///< of the last era that has had one
  std::optional<instant> began{};  ///< empty once the waiters have been granted
  duration length{};               ///< a higher `max_ttl` extends it
};

}  // namespace detail

/// Every lock is a FIFO semaphore that exists while it has claims. A claim gets its token when it
/// joins the queue, so tokens are granted in ascending order. A command does a fixed number of map
/// operations for each claim that it adds, grants or removes. Needs a `lease_table`.
struct lock_machine {
  using calls =
      synod::calls<lock_calls::acquire, lock_calls::await_grant, lock_calls::withdraw,
                   lock_calls::release, lock_calls::proclaim, lock_calls::get_holder,
                   lock_calls::check_token, lock_calls::list_claims, lock_calls::force_release>;
  using claim_key = std::pair<std::string, std::uint64_t>;  ///< name and token
  static constexpr bool snapshot_by_copy = true;
  /// 2: `max_ttl`, and the wait in a new era.
  static constexpr std::uint32_t version = 2;

  std::uint64_t max_waiters = 100'000;  ///< holders and waiters of all locks
  std::uint64_t max_name_bytes = 1024;
  std::uint64_t max_value_bytes = 4096;
  duration max_lock_delay = seconds(60);

  std::uint64_t last_token = 0;
  cow_map<std::string, detail::lock_usage> locks{};
  cow_map<claim_key, detail::lock_claim> claims{};
  cow_map<std::pair<std::uint64_t, std::uint64_t>, claim_key> by_request{};   ///< lease, request
  cow_map<std::pair<std::uint64_t, std::uint64_t>, claim_key> by_deadline{};  ///< time, token
  cow_map<std::uint64_t, detail::claim_note> notes{};                         ///< by token

  /// Of the lease of a request. A new era grants no lock for this long.
  duration max_ttl = seconds(60);
  std::uint8_t awaits_holders = 0;  ///< listed as a limit, so that `set_limit` can end that wait
  detail::lock_recovery recovery{};

  /// Whether the token belongs to a current holder, exclusive or shared.
  SYNOD_LAZY bool is_current(fencing_token const& token) const;

  SYNOD_LAZY fallible<std::optional<std::uint64_t>> apply(context const& in,
                                                          lock_calls::acquire const& call);
  SYNOD_LAZY void apply(context const& in, lock_calls::withdraw const& call);
  SYNOD_LAZY fallible<> apply(context const& in, lock_calls::release const& call);
  SYNOD_LAZY fallible<> apply(context const& in, lock_calls::proclaim const& call);
  SYNOD_LAZY fallible<duration> apply(context const& in, lock_calls::force_release const& call);

  /// With another client's lease, these two are a `force_release`.
  bool synod_is_administrative(lock_calls::withdraw const& call, auto const& is_foreign) const {
    return is_foreign(call.lease);
  }
  bool synod_is_administrative(lock_calls::release const& call, auto const& is_foreign) const {
    return is_foreign(call.lease);
  }

  SYNOD_LAZY blocking<fallible<std::uint64_t>> query(lock_calls::await_grant const& call) const;
  SYNOD_LAZY blocking<fallible<std::optional<leader_info>>> query(
      lock_calls::get_holder const& call) const;
  SYNOD_LAZY fallible<> query(lock_calls::check_token const& call) const;
  SYNOD_LAZY page<claim_info, fencing_token> query(lock_calls::list_claims const& call) const;

  void synod_report(auto& to) const {
    auto& table = to.table(
        "Locks", {"name", "state", "permits", "token", "host", "process", "since"}, claims.size());
    std::uint64_t waiting = 0, holding = 0;
    for (auto const& [key, claim] : claims) {
      waiting += claim.phase == phase::waiting ? 1U : 0U;
      holding += claim.phase == phase::holding ? 1U : 0U;
      if (table.is_full()) continue;
      lock_owner const owner = owner_of(key.second);
      std::uint32_t const capacity = locks.find(key.first)->second.capacity;
      std::string permits = claim.permits == capacity ? "exclusive" : "shared";
      if (capacity != lock_calls::all_permits)
        permits = std::to_string(claim.permits).append(" of ").append(std::to_string(capacity));
      table.add(key.first, name_of(claim.phase), permits, key.second, owner.host, owner.process,
                to.time_text(owner.since_unix_ms));
    }
    to.add("locks", "Locks and elections that are in use.", locks.size());
    to.add("lock_holders", "Holders of locks.", holding);
    to.add("lock_waiters", "Requests that wait for a lock.", waiting);
    to.add("locks_await_holders", "1 while no lock is granted after a restore or a recovery.",
           std::uint64_t{is_paused()});
  }

  SYNOD_LAZY void lease_ended(context const& in, lease_id ended);
  SYNOD_LAZY std::optional<instant> next_deadline() const;
  SYNOD_LAZY void expire(context const& in);

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  SYNOD_LAZY void era_began(context const& in, era const& begun);
  /// Begins the wait of an era that began under version 1, unless a lock has been requested since.
  SYNOD_LAZY void synod_catch_up(context const& in, era const& current);

 private:
  using phase = detail::lock_phase;
  static constexpr std::size_t max_owner_bytes = 256;  // of each text
  static constexpr wake_key waiters{"synod.lock.waiters"};
  static constexpr wake_key observers{"synod.lock.observers"};

  bool is_paused() const noexcept { return awaits_holders != 0 && recovery.began; }
  SYNOD_LAZY void pause(context const& in, era const& begun);
  /// Needs `recovery.began`.
  SYNOD_LAZY instant end_of_pause() const;
  SYNOD_LAZY void resume(context const& in);

  SYNOD_LAZY fallible<> validate(lock_calls::acquire const& call) const;
  SYNOD_LAZY detail::lock_claim const& claim_at(claim_key const& key) const;
  SYNOD_LAZY std::pair<claim_key, detail::lock_claim> const* claim_after(std::string const& name,
                                                                         std::uint64_t token) const;
  SYNOD_LAZY std::optional<std::uint64_t> token_if_granted(claim_key const& key) const;
  SYNOD_LAZY bool holds(lease_id owner, fencing_token const& token) const;
  SYNOD_LAZY bool must_wait(lock_calls::acquire const& call) const;
  SYNOD_LAZY std::optional<leader_info> oldest_holder(std::string const& name) const;

  SYNOD_LAZY lock_owner owner_of(std::uint64_t token) const;

  SYNOD_LAZY claim_key enqueue(context const& in, lock_calls::acquire const& call);
  SYNOD_LAZY void set_deadline(claim_key const& key, std::optional<instant> due);
  SYNOD_LAZY void grant(context const& in, claim_key const& key);
  /// Stops at a waiter whose lease or wait has ended: this entry removes it, and then continues.
  SYNOD_LAZY void grant_waiters(context const& in, std::string const& name);
  SYNOD_LAZY void delay(context const& in, claim_key const& key, instant from);
  /// `key` must not refer into the maps.
  SYNOD_LAZY void remove(context const& in, claim_key const& key);
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/lock_machine.ipp"
#endif
