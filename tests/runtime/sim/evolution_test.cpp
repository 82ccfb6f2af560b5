// SPDX-License-Identifier: BSL-1.0
// The simulations for users cover grown structs, migrations and the calendar.
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "synod/machine/calendar.hpp"
#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/inventory.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace sim_evolution_test {
namespace {

using namespace synod;
using namespace inventory;

std::variant<restock<third_item>, find_item, list_items> draw_call(splitmix64& random) {
  std::string const name = std::to_string(random.below(3));
  if (random.below(8) == 0) return list_items{};
  if (random.below(3) == 0) return find_item{name};
  return restock<third_item>{name, {1, random.below(4) == 0 ? 9 : 5}};
}

bool forbids_migration = false;
struct is_migrated_once {
  bool operator()(auto const& state) const {
    return state.migrations <= (forbids_migration ? 0U : 1U);
  }
};

TEST_CASE("simulate_upgrade runs grown structs and a migration", "[sim]") {
  forbids_migration = GENERATE(false, true);
  simulated const found = simulate_upgrade<first, third>(30, draw_call, is_migrated_once{});
  INFO(found);
  CHECK(static_cast<bool>(found) != forbids_migration);
}

struct issue_token {};
struct tokens {
  using calls = synod::calls<issue_token>;
  static constexpr synod::calendar calendar{};

  std::optional<calendar_time> ends;
  calendar_time last_seen;
  bool has_wrong_date = false;

  calendar_time apply(issue_token const& /*call*/) {
    has_wrong_date =
        has_wrong_date || calendar.now() < last_seen || calendar.now() == calendar_time{};
    last_seen = calendar.now();
    if (!ends) ends = calendar.now() + std::chrono::hours{24};
    return *ends;
  }
  std::optional<instant> next_deadline() const {
    return ends ? std::optional{calendar.deadline(*ends)} : std::nullopt;
  }
  void expire(instant /*now*/) {
    if (ends && *ends <= calendar.now()) ends.reset();
  }
};

TEST_CASE("simulate gives a machine dates, and reaches its dated deadlines", "[sim]") {
  simulated const found = simulate<tokens>(
      30, [](splitmix64&) { return issue_token{}; },
      [](tokens const& state) { return !state.has_wrong_date; });
  INFO(found);
  CHECK(found);
  CHECK(found.unexercised().empty());
}

}  // namespace
}  // namespace sim_evolution_test
// NOLINTEND(bugprone-chained-comparison)
