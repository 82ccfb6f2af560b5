// SPDX-License-Identifier: BSL-1.0
// By how much values in memory exceed their encodings.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "synod/reflect/detail/memory_overhead.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

std::uint64_t memory_overhead(auto const& value) {
  synod::detail::overhead_count count;
  return synod::detail::memory_overhead(value, count);
}

TEST_CASE("memory_overhead: grows with the number of elements, and not with their bytes") {
  std::map<int, int> small;
  CHECK(memory_overhead(small) == 0);
  for (int i = 0; i < 1000; ++i) small[i] = i;
  CHECK(memory_overhead(small) >= 32'000);  // the links of a tree
  CHECK(memory_overhead(small) <= 64'000);
  CHECK(memory_overhead(std::vector<int>(1000)) < 2000);
  CHECK(memory_overhead(std::string(100'000, 'x')) < 100);
  CHECK(memory_overhead(7) == 0);
}

TEST_CASE("memory_overhead: finds containers inside other values") {
  using table = std::map<int, int>;
  struct holder {
    std::optional<table> maybe;
    std::variant<int, table> either;
  };
  table const rows{{1, 1}, {2, 2}};
  std::uint64_t const one = memory_overhead(rows);
  CHECK(memory_overhead(holder{}) == 0);
  CHECK(memory_overhead(holder{rows, rows}) == 2 * one);
  CHECK(memory_overhead(std::vector<table>(100, rows)) > 100 * one);
}

TEST_CASE("memory_overhead: small elements in front do not hide large ones") {
  std::vector<std::map<int, int>> tables(10'000);
  std::uint64_t const empty = memory_overhead(tables);
  for (int i = 0; i < 1000; ++i) tables.back()[i] = i;
  CHECK(memory_overhead(tables) == empty + memory_overhead(tables.back()));

  std::vector<std::string> const texts(1000, std::string(100, 'x'));
  std::vector<std::string> mixed = texts;
  std::fill_n(mixed.begin(), 100, "");
  CHECK(memory_overhead(mixed) == memory_overhead(texts));
}

TEST_CASE("memory_overhead: its work is bounded, and one large element is not extrapolated") {
  synod::detail::overhead_count count{.budget = 100};
  synod::detail::memory_overhead(std::vector<std::string>(1000), count);
  CHECK(count.visits == 0);

  std::vector<std::vector<int>> lists(1000, std::vector<int>(4));
  lists.front().resize(100'000);
  CHECK(synod::detail::memory_overhead(lists, count) == memory_overhead(lists));
  CHECK(count.visits == 100);
}

TEST_CASE("memory_overhead: small siblings leave the budget to a large one") {
  using tenant = std::vector<std::vector<std::string>>;
  tenant large(5000);
  large.back().resize(10'000);
  std::vector<tenant> tenants(1000);
  std::uint64_t const empty = memory_overhead(tenants);
  tenants.back() = large;
  CHECK(memory_overhead(tenants) == empty + memory_overhead(large));
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
