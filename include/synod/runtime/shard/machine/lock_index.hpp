// SPDX-License-Identifier: BSL-1.0
// The FIFO lock queues of one shard.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Requests are numbered from 1 in order of arrival. A request holds all of its locks once no
/// earlier one conflicts with it, so holders and waiters need not be told apart.
class lock_index {
 public:
  using lock_list = std::span<lock_request const>;
  static constexpr std::uint64_t last_ticket = UINT64_MAX;

  bool empty() const noexcept { return entries_.empty(); }
  /// One for each lock, and one for each transaction that locks keys.
  std::size_t size() const noexcept { return entries_.size(); }
  std::uint64_t memory_bytes() const noexcept { return size() * (sizeof(entry) + 48); }

  void add(lock_list locks, std::uint64_t ticket) {
    for_each_entry(locks, ticket, [this](entry const& one) { entries_.insert(one); });
  }
  void remove(lock_list locks, std::uint64_t ticket) {
    for_each_entry(locks, ticket, [this](entry const& one) { entries_.erase(one); });
  }

  /// The latest conflicting request before `ticket`, or 0.
  std::uint64_t blocker(lock_list locks, std::uint64_t ticket = last_ticket) const {
    std::uint64_t latest = 0;
    if (empty()) return latest;
    bool const has_whole_shard = entries_.begin()->where == scope::whole_shard;
    for (lock_request const& lock : locks) {
      auto const check = [&](scope where, std::uint64_t key) {
        latest = std::max(latest, predecessor({where, true, key, ticket}));
        if (lock.is_exclusive) latest = std::max(latest, predecessor({where, false, key, ticket}));
      };
      if (has_whole_shard) check(scope::whole_shard, 0);
      check(lock.key ? scope::one_key : scope::some_key, lock.key.value_or(0));
    }
    return latest;
  }
  bool has_whole_shard_before(std::uint64_t ticket) const {
    return predecessor({scope::whole_shard, false, 0, ticket}) != 0 ||
           predecessor({scope::whole_shard, true, 0, ticket}) != 0;
  }
  bool has_any_before(std::uint64_t ticket) const {
    return blocker(std::array{lock_request{{}, true}}, ticket) != 0;
  }

  /// `held` is sorted.
  static bool covers(lock_list held, lock_list wanted) {
    auto const has = [&](lock_request const& lock) {
      return std::binary_search(held.begin(), held.end(), lock);
    };
    return std::all_of(wanted.begin(), wanted.end(), [&](lock_request const& lock) {
      return has(lock) || has({lock.key, true}) || has({{}, lock.is_exclusive}) || has({{}, true});
    });
  }

 private:
  enum class scope : std::uint8_t { whole_shard, some_key, one_key };
  struct entry {
    scope where;
    bool is_exclusive;
    std::uint64_t key;
    std::uint64_t ticket;

    friend auto operator<=>(entry const&, entry const&) = default;
  };

  template <class Visit>
  static void for_each_entry(lock_list locks, std::uint64_t ticket, Visit const& visit) {
    for (lock_request const& lock : locks) {
      visit({lock.key ? scope::some_key : scope::whole_shard, lock.is_exclusive, 0, ticket});
      if (lock.key) visit({scope::one_key, lock.is_exclusive, *lock.key, ticket});
    }
  }
  std::uint64_t predecessor(entry of) const {
    auto const next = entries_.lower_bound(of);
    if (next == entries_.begin()) return 0;
    entry const& previous = *std::prev(next);
    of.ticket = previous.ticket;
    return previous == of ? previous.ticket : 0;
  }

  std::set<entry> entries_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
