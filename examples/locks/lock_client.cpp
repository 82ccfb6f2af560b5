// SPDX-License-Identifier: BSL-1.0
// Takes a lock on the cluster of lock_node.cpp, and prints its fencing token.
#include <chrono>
#include <iostream>

#include "synod/client.hpp"
#include "synod/coordination.hpp"

namespace co = synod::coordination;

int main(int count, char** arguments) try {
  if (count != 2) return std::cerr << "lock_client SERVERS\n", 2;
  synod::client<co::machine> cluster{arguments[1]};
  co::mutex nightly{cluster, "nightly-report"};
  auto const guard = nightly.lock({.timeout = std::chrono::minutes(1)});
  if (!guard) return std::cerr << guard.what() << '\n', 1;
  std::cout << "locked with token " << guard->token().value << '\n';
} catch (synod::service_error const& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
