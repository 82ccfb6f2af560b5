// What docs/errors.md shows.
#include <csignal>
#include <cstdlib>
#include <iostream>

#include "synod/ring.hpp"

namespace {

// begin handler
void log_violation(synod::contract_violation const& broken) {
  std::cerr << "cache_server: " << broken << std::endl;  // then the program is aborted
}
// end handler

}  // namespace

int main() {
  // begin result
  auto const made = synod::hash_ring::make({{"cache-1"}, {"cache-2"}, {"cache-1"}});
  if (!made) std::cerr << made.error() << '\n';  // ring: duplicate node name (2): 'cache-1'
  // end result
  // begin code
  if (made.error().code != synod::errc::duplicate || made.error().place != 2) return 1;
  // end code

  std::signal(SIGABRT, [](int) { std::_Exit(EXIT_SUCCESS); });  // this program ends as it should
  // begin install
  synod::set_contract_handler(log_violation);
  auto const ring = made.value();  // misuse: there is no value
  // end install
  return static_cast<int>(ring.size());
}
