// SPDX-License-Identifier: BSL-1.0
// Mistakes that a state machine from a plain service invites on shards.
#include <cstdint>
#include <map>
#include <string>

#include "synod/sharded_cluster.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace txn_traps_test {
namespace {

struct change {
  std::string who;
  std::int64_t amount;
};
struct transfer {
  std::string from;
  std::string to;
  std::int64_t amount;
};
struct balance_of {
  std::string who;
};
struct receipt {
  bool ok;
  std::int64_t left;
};

struct accounts {
  using calls = synod::calls<change, transfer, balance_of>;
  std::map<std::string, std::int64_t> held;

  receipt apply(change const& c) {
    std::int64_t& balance = held[c.who];
    if (balance + c.amount < 0) return {false, balance};
    return {true, balance += c.amount};
  }
  // begin accept
  synod::prepare_result<receipt> prepare(synod::transaction, change const& c) {
    receipt const outcome = apply(c);
    if (!outcome.ok) return synod::call_status::aborted;
    return synod::accept_with(outcome);
  }
  // end accept
  void commit(synod::transaction, change const&) {}
  void abort(synod::transaction, change const& c) { held[c.who] -= c.amount; }

  receipt apply(transfer const& t) {
    receipt const outcome = apply(change{t.from, -t.amount});
    if (outcome.ok) held[t.to] += t.amount;
    return outcome;
  }
  std::int64_t query(balance_of const& b) const {
    return held.contains(b.who) ? held.at(b.who) : 0;
  }
};

auto pay(synod::sharded<accounts>& bank, std::int64_t amount) {
  return bank.transact(synod::on("ann", change{"ann", -amount}),
                       synod::on("bob", change{"bob", amount}));
}

TEST_CASE("prepare_result: an overdraft aborts, and a payment yields the responses") {
  synod::sharded_cluster<accounts> bank{{.nodes = 1}};
  bank.call("ann", change{"ann", 100}).value();
  auto const [paid, received] = pay(bank, 30).value();
  CHECK(paid.left == 70);
  CHECK(received.left == 30);
  CHECK(pay(bank, 500).status() == synod::call_status::aborted);
  CHECK(bank.call("ann", balance_of{"ann"}).value() == 70);
  CHECK(bank.call("bob", balance_of{"bob"}).value() == 30);
}

TEST_CASE("checks_keys: names the call that touches another key, wherever the keys are placed") {
  synod::sharded_cluster<accounts> bank{{.nodes = 1, .shards = GENERATE(1U, 8U)}};
  for (char const* const who : {"ann", "bob", "eve"}) bank.call(who, change{who, 100}).value();
  bank.new_client().call("ann", transfer{"ann", "bob", 30}).value();
  bank.call("eve", change{"eve", 1}).value();
  CHECK(bank.call("ann", balance_of{"ann"}).value() == 70);
  std::string found;
  try {
    GENERATE(false, true) ? (void)pay(bank, 1) : (void)bank.call("bob", balance_of{"bob"});
  } catch (synod::service_error const& failure) {
    found = failure.what();
  }
  CHECK(found.find("transfer with the key 'ann' changes the response to") != std::string::npos);
  CHECK(found.find("with the key 'bob', so") != std::string::npos);
}

}  // namespace
}  // namespace txn_traps_test
// NOLINTEND(bugprone-chained-comparison)
