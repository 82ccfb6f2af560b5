// SPDX-License-Identifier: BSL-1.0
// A coordination cluster of one node, in memory. It serves until its input ends.
#include <iostream>
#include <limits>

#include "synod/coordination.hpp"
#include "synod/service.hpp"

int main(int count, char** arguments) try {
  if (count != 2) return std::cerr << "lock_node CLIENT_ADDRESS\n", 2;
  synod::service<synod::coordination::machine> const node{
      {.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory, .clients = arguments[1]}};
  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
} catch (synod::service_error const& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
