// A counter on three nodes, in one process. It survives the loss of any of them.
#include <iostream>

#include "synod/local_cluster.hpp"

struct add {
  int amount;
};
struct total {};

struct counter {
  using calls = synod::calls<add, total>;  // its commands and queries
  int sum = 0;

  // A command: runs on every node, in one order.
  int apply(add const& more) { return sum += more.amount; }
  // A query: sees all earlier commands.
  int query(total const&) const { return sum; }
};

int main() {
  synod::local_cluster<counter> three{3};
  for (int i = 0; i < 5; ++i) three.call(add{1}).value();

  three.kill(three.leader());
  three.pass(synod::seconds(120));
  if (auto const sum = three.call(add{1})) {  // executed once, however often it had to be sent
    std::cout << "total: " << *sum << '\n';
  } else {
    std::cout << sum.what() << '\n';  // not done, or unknown
  }
  std::cout << "all agree on " << three.call(total{}) << '\n';
}
