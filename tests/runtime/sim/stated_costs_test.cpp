// SPDX-License-Identifier: BSL-1.0
// `simulate` charges nodes for the time that calls say they take.
#include <cstdint>
#include <string>
#include <variant>

#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"

namespace {
namespace costly {

struct add {
  std::uint32_t ms = 0;
  synod::duration simulated_cost() const { return synod::milliseconds(ms); }
};
struct total {
  static synod::duration simulated_cost() { return synod::milliseconds(5); }
};
struct counter {
  using calls = synod::calls<add, total>;
  std::uint64_t count = 0;

  std::uint64_t apply(add const&) { return ++count; }
  std::uint64_t query(total const&) const { return count; }
};

synod::simulated run(std::uint64_t seeds, std::uint32_t ms) {
  auto const draw = [ms](synod::splitmix64& random) -> std::variant<add, total> {
    if (random.below(4) == 0) return total{};
    return add{ms};
  };
  return synod::simulate<counter>(seeds, draw, [](counter const&) { return true; });
}

TEST_CASE("simulate: slow calls cause no election, however many wait") {
  CHECK(run(30, GENERATE(1U, 20U, 200U)).schedule() == "");
}

TEST_CASE("simulate: a call that outlasts the election timeout is reported") {
  CHECK(run(1, 1000).schedule().find("O-LOAD") != std::string::npos);
}

}  // namespace costly
}  // namespace
