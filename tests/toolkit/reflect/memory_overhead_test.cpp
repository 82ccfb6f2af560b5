// SPDX-License-Identifier: BSL-1.0
// By how much values in memory exceed their encodings.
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

using synod::detail::memory_overhead;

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

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
