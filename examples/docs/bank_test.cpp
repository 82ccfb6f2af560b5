// The tests of the bank that docs/service.md shows.
#include "examples/machines/accounts.hpp"
// begin test
#include <iostream>
#include <variant>

#include "synod/local_cluster.hpp"
#include "synod/simulate.hpp"

std::variant<deposit, transfer, balance_of> any_call(synod::splitmix64& random) {
  auto const name = [&] { return std::to_string(random.below(3)); };
  auto const amount = static_cast<std::int64_t>(random.below(10));
  switch (random.below(3)) {
    case 0: return deposit{name(), amount};
    case 1: return transfer{name(), name(), amount};
    default: return balance_of{name()};
  }
}
bool nobody_is_in_debt(accounts const& bank) {
  for (auto const& [who, amount] : bank.held) {
    if (amount < 0) return false;
  }
  return true;
}

int main() {
  synod::local_cluster<accounts> three{3};
  std::cout << "ann has " << three.call(deposit{"ann", 100})->left << '\n';

  auto const result = synod::simulate<accounts>(50, any_call, nobody_is_in_debt);  // 50 runs
  std::cout << result;
  return result ? 0 : 1;
}
// end test
