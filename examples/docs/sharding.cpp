// The code of docs/sharding.md. Without arguments, it runs the test.
// begin machine
#include <iostream>
#include <map>
#include <numeric>
#include <string>
#include <string_view>
#include <thread>

#include "synod/sharded_client.hpp"
#include "synod/sharded_cluster.hpp"
#include "synod/sharded_service.hpp"

struct add {
  std::string who;
  std::int64_t amount;
  std::string_view shard_key() const { return who; }
};
struct total {};

struct accounts {
  using calls = synod::calls<add, total>;
  std::map<std::string, std::int64_t> balances;

  bool apply(add const& a) {
    auto const balance = balances.contains(a.who) ? balances[a.who] : 0;
    if (balance + a.amount < 0) return false;
    balances[a.who] = balance + a.amount;
    return true;
  }
  std::int64_t query(total const&) const {
    std::int64_t sum = 0;
    for (auto const& [who, balance] : balances) sum += balance;
    return sum;
  }

  // Only commands that take part in transactions need these.
  bool prepare(synod::transaction, add const& a) { return apply(a); }
  void commit(synod::transaction, add const&) {}
  void abort(synod::transaction, add const& a) { balances[a.who] -= a.amount; }
};
// end machine

// begin calls
auto transfer(synod::sharded<accounts>& bank, std::string const& from, std::string const& to,
              std::int64_t amount) {
  return bank.transact(add{from, -amount}, add{to, amount});
}

std::int64_t audit(synod::sharded<accounts>& bank) {
  auto const totals = bank.query_all(total{}).value();
  return std::reduce(totals.begin(), totals.end());
}
// end calls

// begin test
bool survives_a_lost_node() {
  synod::sharded_cluster<accounts> bank{{.nodes = 3, .shards = 8}};
  bank.call(add{"ann", 100}).value();
  bank.kill(2);
  transfer(bank, "ann", "bob", 30).value();
  bank.replace_node(2, bank.start_joining(4)).value();
  bank.wait_until_balanced().value();
  auto const overdraft = transfer(bank, "ann", "bob", 71);
  return overdraft.status() == synod::call_status::aborted && audit(bank) == 100;
}
// end test

// begin main
int main(int argc, char** argv) try {
  if (argc == 5) {
    synod::sharded_service<accounts> node{{.id = std::stoull(argv[1]),
                                           .peers = argv[2],
                                           .data = argv[3],
                                           .shards = 64,
                                           .clients = argv[4]}};
    while (node.failure().empty()) std::this_thread::sleep_for(std::chrono::seconds(1));
    return 1;
  }
  if (argc == 2) {
    synod::sharded_client<accounts> bank{argv[1]};
    bank.call(add{"ann", 100}).value();
    std::cout << transfer(bank, "ann", "bob", 30).what() << ", total " << audit(bank) << '\n';
    return 0;
  }
  if (argc != 1) throw std::invalid_argument{"usage: bank [ID PEERS DATA CLIENTS | SERVERS]"};
  return survives_a_lost_node() ? 0 : 1;
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
// end main
