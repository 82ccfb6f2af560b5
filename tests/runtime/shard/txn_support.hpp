// SPDX-License-Identifier: BSL-1.0
// What the tests of transactions share.
#pragma once

#include <numeric>
#include <string>

#include "examples/machines/sharded_accounts.hpp"
#include "tests/runtime/shard/fake_shards.hpp"
#include "tests/support/catch.hpp"

namespace txn_test {

namespace sh = synod::runtime::sharding;
using banking::balance_of, banking::credit, banking::debit, banking::deposit, banking::total;
using shard_test::fake_world;
using synod::call_status, synod::milliseconds, synod::on, synod::seconds;
using bank_client = shard_test::fake_client<banking::sharded_accounts>;
using fake_bank = shard_test::fake_sharded<banking::sharded_accounts>;
using transfer_reply = synod::reply<std::tuple<std::int64_t, std::int64_t>>;

inline constexpr std::uint32_t shard_count = 3;

inline std::string key_in(sh::group_id shard, int skip = 0) {
  for (int i = 0;; ++i) {
    std::string key = std::to_string(i);
    if (sh::shard_of(key, shard_count) == shard && skip-- == 0) return key;
  }
}
inline std::string const ann = key_in(0), amy = key_in(0, 1), bob = key_in(1), ben = key_in(1, 1),
                         cy = key_in(2);

inline void fund(bank_client& bank) {
  for (auto const& who : {ann, amy, bob, ben, cy}) bank.call(who, deposit{who, 100}).value();
}
inline std::int64_t balance(bank_client& bank, std::string const& who) {
  return bank.call(who, balance_of{who}).value();
}
inline auto transfer(std::string const& from, std::string const& to, std::int64_t amount = 10) {
  return std::tuple{on(from, debit{from, amount}), on(to, credit{to, amount})};
}
inline std::int64_t sum(std::vector<std::int64_t> const& all) {
  return std::accumulate(all.begin(), all.end(), std::int64_t{0});
}
inline bool is_clean(fake_world& world) {
  std::size_t records = 0;
  for (sh::group_id g = 0; g < world.shards(); ++g)
    records +=
        world.shard(g).transactions().open.size() + world.shard(g).transactions().outcomes.size();
  return records == 0;
}

/// A callback that keeps the status.
struct status_slot {
  std::shared_ptr<std::optional<call_status>> status =
      std::make_shared<std::optional<call_status>>();

  template <class T>
  void operator()(synod::reply<T> const& outcome) const {
    *status = outcome.status();
  }
  bool is(std::optional<call_status> expected) const { return *status == expected; }
};

template <class T>
synod::reply<T> wait_for(fake_world& world,
                         std::function<void(synod::detail::completion<T>)> const& start) {
  return synod::detail::run_blocking<T>(world, start, {});
}
inline sh::participant key_lock(std::string const& key, bool is_exclusive = true) {
  return {sh::shard_of(key, shard_count), {sh::lock_request{sh::lock_key(key), is_exclusive}}};
}
inline sh::held_locks hold(fake_world& world, shard_test::fake_link& link,
                           std::vector<sh::participant> const& locks) {
  return *wait_for<sh::held_locks>(
      world, [&](auto const& then) { sh::transaction_runner{link}.lock(locks, {}, then); });
}

}  // namespace txn_test
