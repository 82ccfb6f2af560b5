// SPDX-License-Identifier: BSL-1.0
// What tallies and systems keep in order to be fast, against their definitions.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/quorum.hpp"
#include "synod/quorum/typed_tally.hpp"
#include "tests/support/catch.hpp"

namespace {

using three_words = synod::voter_set_for<192>;

// Checks each verdict of some ballots, and `is_quorum` on the way, against `definition(set)`.
template <class System>
void compare_ballots(System const& system, synod::splitmix64& random, auto definition) {
  std::size_t const n = system.size();
  for (std::uint64_t const noes : {0U, 1U, 10U, 50U, 100U}) {
    synod::tally<System, three_words> votes{system};
    for (std::size_t i = 0; i < 3 * n; ++i) {
      synod::verdict const got = votes.vote(random.below(n + 1), random.below(100) >= noes);
      bool const won = definition(votes.yes());
      bool const lost = !definition(votes.no().complement(n));
      if (system.is_quorum(votes.yes() | three_words::first(n).complement(192)) != won ||
          (got == synod::verdict::won) != won || (got == synod::verdict::lost) != lost) {
        FAIL("vote " << i << " among " << n);
      }
    }
  }
}

struct caseless_traits : std::char_traits<char> {
  static int compare(char const* a, char const* b, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i) {
      if ((a[i] | 0x20) != (b[i] | 0x20)) return (a[i] | 0x20) - (b[i] | 0x20);
    }
    return 0;
  }
};
static_assert(synod::detail::hashable_name<std::string>);
static_assert(synod::detail::hashable_name<std::string_view>);
static_assert(!synod::detail::hashable_name<std::basic_string_view<char, caseless_traits>>);
static_assert(!synod::detail::hashable_name<std::vector<char>>);

}  // namespace

TEST_CASE("the verdicts of hierarchies follow their definition", "[quorum][tally]") {
  synod::splitmix64 random{1};
  for (std::size_t const n : {1U, 9U, 64U, 65U, 150U}) {
    for (std::uint64_t const groups : {1U, 3U, 40U}) {
      std::vector<synod::grouped> members{{.group = 0}};
      while (members.size() < n) {
        auto const group = static_cast<std::uint32_t>(random.below(groups) << 20U);
        members.push_back(
            {random.below(9) == 0 ? synod::grouped::nowhere : group, random.below(3)});
      }
      auto const system = synod::basic_hierarchy<150>::make(members).value();
      compare_ballots(system, random, [&](three_words const& set) {
        std::map<std::uint32_t, std::int64_t> leads;
        for (std::size_t slot = 0; slot < n; ++slot) {
          auto const weight = static_cast<std::int64_t>(members[slot].weight);
          if (weight == 0 || members[slot].group == synod::grouped::nowhere) continue;
          leads[members[slot].group] += set.contains(slot) ? weight : -weight;
        }
        std::size_t won = 0;
        for (auto const& lead : leads) won += lead.second > 0 ? 1U : 0U;
        return 2 * won > leads.size();
      });
    }
  }
}

TEST_CASE("the verdicts of grids follow their definition across words", "[quorum][tally]") {
  synod::splitmix64 random{2};
  for (std::size_t const columns : {1U, 2U, 13U, 63U, 64U, 65U, 128U, 130U}) {
    std::size_t const rows = 190 / columns;
    compare_ballots(synod::grid::make(rows, columns).value(), random, [&](three_words const& set) {
      std::vector<std::size_t> in_row(rows);
      std::vector<std::size_t> in_column(columns);
      bool has_row = false;
      bool has_column = false;
      for (std::size_t slot = 0; slot < rows * columns; ++slot) {
        if (!set.contains(slot)) continue;
        has_row |= ++in_row[slot / columns] == columns;
        has_column |= ++in_column[slot % columns] == rows;
      }
      return has_row && has_column;
    });
  }
}

TEST_CASE("tallies with the same votes are equal in any order", "[quorum][tally]") {
  synod::tally one{synod::weighted::make({3, 1, 1}).value()};
  auto other = one;
  for (std::size_t slot = 0; slot < 3; ++slot) {
    one.vote(slot, true);
    CHECK(one != other);
    other.vote(2 - slot, true);
    if (slot < 2) CHECK(one != other);
  }
  CHECK(one == other);
}

TEST_CASE("a typed tally finds each name and each duplicate, with and without its index",
          "[quorum][tally]") {
  std::vector<std::string> names;
  for (std::size_t n = 1; n < 64; ++n) {
    names.push_back("site-" + std::to_string(n));
    auto votes = synod::typed_tally<std::string>::make(names).value();
    CHECK_FALSE(votes.vote("site-0", true));
    for (std::size_t slot = 0; slot < n; ++slot) {
      if (!votes.vote(names[slot], true)) FAIL(names[slot]);
      if (votes.by_slot().yes() != synod::voter_set::first(slot + 1)) FAIL(names[slot]);
    }
    auto twice = names;
    twice.push_back(names[n / 2]);
    CHECK(synod::typed_tally<std::string>::make(twice).error().place == n);
  }
}

TEST_CASE("the commit index of many members is found among outliers and equal values",
          "[quorum][commit_index]") {
  synod::splitmix64 random{4};
  for (std::uint64_t round = 0; round < 400; ++round) {
    std::vector<std::int64_t> values(65 + random.below(300));
    std::uint64_t const spread = std::uint64_t{1} << (round % 40);
    for (std::int64_t& value : values) {
      bool const is_outlier = random.below(20) < round % 3;
      value = static_cast<std::int64_t>(is_outlier ? random() : random.below(spread));
    }
    std::size_t const needed = 1 + random.below(values.size());
    std::int64_t const got = synod::commit_index(synod::threshold{needed, values.size()}, values);
    std::sort(values.begin(), values.end());
    if (got != values[values.size() - needed]) FAIL("round " << round);
  }
}
