// The accounts of a bank that is sharded by account name.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "synod/machine/calls.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/shard/transaction.hpp"

namespace banking {

struct deposit {
  std::string who;
  std::int64_t amount;
};
struct debit {
  std::string who;
  std::int64_t amount;
};
struct credit {
  std::string who;
  std::int64_t amount;
};
struct balance_of {
  std::string who;
};
struct total {};

struct sharded_accounts {
  using calls = synod::calls<deposit, debit, credit, balance_of, total>;
  using balance = synod::fallible<std::int64_t>;
  static constexpr std::int64_t max_balance = 1'000'000'000'000;

  std::map<std::string, std::int64_t> balances;

  balance apply(deposit const& d) { return apply(credit{d.who, d.amount}); }

  // begin debit
  balance apply(debit const& d) {
    if (d.amount < 0) return synod::call_status::invalid_argument;
    if (d.amount > query(balance_of{d.who})) return synod::call_status::aborted;
    return balances[d.who] -= d.amount;
  }
  // The key is locked from prepare to commit or abort, so nobody sees the change before then.
  balance prepare(synod::transaction, debit const& d) { return apply(d); }
  void commit(synod::transaction, debit const&) {}
  void abort(synod::transaction, debit const& d) { balances[d.who] += d.amount; }
  // end debit

  balance apply(credit const& c) {
    if (c.amount < 0) return synod::call_status::invalid_argument;
    if (c.amount > max_balance - query(balance_of{c.who})) return synod::call_status::overflow;
    return balances[c.who] += c.amount;
  }
  balance prepare(synod::transaction, credit const& c) { return apply(c); }
  void commit(synod::transaction, credit const&) {}
  void abort(synod::transaction, credit const& c) { balances[c.who] -= c.amount; }

  std::int64_t query(balance_of const& b) const {
    auto const found = balances.find(b.who);
    return found == balances.end() ? 0 : found->second;
  }
  /// Of this shard.
  std::int64_t query(total const&) const {
    std::int64_t sum = 0;
    for (auto const& [who, amount] : balances) sum += amount;
    return sum;
  }
};

}  // namespace banking
