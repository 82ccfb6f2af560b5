// SPDX-License-Identifier: BSL-1.0
// Who waits for which entry, against a dumb list.
#include "synod/replica/detail/waiting_list.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

using told = std::tuple<std::uint64_t, std::uint32_t, bool>;  // ticket, offset, is it

std::vector<told> applied(waiting_list<ticket>& list, log_position at) {
  std::vector<told> all;
  list.applied(at, [&](ticket id, std::uint32_t offset, bool same_entry) {
    all.push_back({id.value, offset, same_entry});
  });
  std::sort(all.begin(), all.end());
  return all;
}
std::vector<std::uint64_t> abandoned(waiting_list<ticket>& list) {
  std::vector<std::uint64_t> all;
  list.abandon([&](ticket id) { all.push_back(id.value); });
  std::sort(all.begin(), all.end());
  return all;
}

}  // namespace

TEST_CASE("a proposal hears of each of its entries, once", "[S47]") {
  waiting_list<ticket> list;
  CHECK(list.empty());
  list.add({7}, {{3}, {1}}, 2);
  CHECK(applied(list, {{2}, {1}}).empty());
  CHECK(applied(list, {{3}, {1}}) == std::vector<told>{{7, 0, true}});
  CHECK(applied(list, {{4}, {1}}) == std::vector<told>{{7, 1, true}});
  CHECK(list.empty());
  CHECK(applied(list, {{5}, {1}}).empty());
}

TEST_CASE("an entry of another ballot is not its entry", "[S47]") {
  waiting_list<ticket> list;
  list.add({7}, {{3}, {1}}, 2);
  SECTION("an older one: the rest may still come") {
    list.add({8}, {{5}, {2}}, 1);
    CHECK(applied(list, {{3}, {0}}) == std::vector<told>{{7, 0, false}});
    CHECK(applied(list, {{4}, {1}}) == std::vector<told>{{7, 1, true}});
    CHECK_FALSE(list.empty());
  }
  SECTION("a later one: nothing of it will ever come") {
    CHECK(applied(list, {{3}, {2}}) == std::vector<told>{{7, 0, false}, {7, 1, false}});
    CHECK(list.empty());
  }
}

TEST_CASE("who waits behind a later leader's entry is told at once", "[waits_for_the_impossible]") {
  waiting_list<ticket> list;
  list.add({7}, {{10}, {1}}, 2);
  list.add({8}, {{12}, {1}}, 1);
  list.add({9}, {{13}, {2}}, 1);
  CHECK(applied(list, {{4}, {2}}) ==
        std::vector<told>{{7, 0, false}, {7, 1, false}, {8, 0, false}});
  CHECK(applied(list, {{13}, {2}}) == std::vector<told>{{9, 0, true}});
}

TEST_CASE("who is displaced still waits for its own places", "[S47]") {
  waiting_list<ticket> list;
  list.add({1}, {{3}, {1}}, 3);  // 3 4 5 of ballot 1
  list.add({2}, {{4}, {5}}, 1);  // 4 of ballot 5: the same places again
  CHECK(applied(list, {{3}, {1}}) == std::vector<told>{{1, 0, true}});
  CHECK(applied(list, {{4}, {1}}) == std::vector<told>{{1, 1, true}, {2, 0, false}});
  CHECK_FALSE(list.empty());
  CHECK(applied(list, {{5}, {1}}) == std::vector<told>{{1, 2, true}});
  CHECK(list.empty());
}

TEST_CASE("several can be displaced at once") {
  waiting_list<ticket> list;
  for (std::uint64_t i = 0; i < 5; ++i) list.add({i}, {{10 + i}, {1}}, 1);
  list.add({9}, {{11}, {2}}, 1);
  CHECK(applied(list, {{10}, {1}}) == std::vector<told>{{0, 0, true}});
  SECTION("and abandoned") { CHECK(abandoned(list) == std::vector<std::uint64_t>{1, 2, 3, 4, 9}); }
  SECTION("and end with the first entry that came after them") {
    CHECK(applied(list, {{11}, {2}}) ==
          std::vector<told>{
              {1, 0, false}, {2, 0, false}, {3, 0, false}, {4, 0, false}, {9, 0, true}});
  }
  CHECK(list.empty());
}

TEST_CASE("a snapshot leaves unknown what begins at its last entry, displaced or not") {
  waiting_list<ticket> list;
  list.add({1}, {{4}, {1}}, 1);
  list.add({2}, {{5}, {1}}, 1);
  list.add({3}, {{4}, {2}}, 1);  // displaces both
  list.add({4}, {{5}, {2}}, 1);
  std::vector<std::uint64_t> unknown;
  std::vector<told> superseded;
  list.skipped(
      {{4}, {2}}, [&](ticket id) { unknown.push_back(id.value); },
      [&](ticket id, std::uint32_t offset, bool same_entry) {
        superseded.push_back({id.value, offset, same_entry});
      });
  std::sort(unknown.begin(), unknown.end());
  CHECK(unknown == std::vector<std::uint64_t>{1, 3});
  CHECK(superseded == std::vector<told>{{2, 0, false}});
  CHECK(abandoned(list) == std::vector<std::uint64_t>{4});
}

TEST_CASE("a snapshot leaves unknown a proposal of which it covers a part") {
  waiting_list<ticket> list;
  list.add({1}, {{3}, {1}}, 3);
  std::vector<std::uint64_t> unknown;
  std::size_t superseded = 0;
  list.skipped(
      {{4}, {1}}, [&](ticket id) { unknown.push_back(id.value); },
      [&](ticket, std::uint32_t, bool) { ++superseded; });
  CHECK(unknown == std::vector<std::uint64_t>{1});
  CHECK(superseded == 0);
  CHECK(list.empty());
}

TEST_CASE("a waiting list agrees with a dumb one") {
  struct one {
    std::uint64_t id, first, ballot;
    std::uint32_t count;
    std::uint64_t last() const { return first + count - 1; }
  };
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    splitmix64 draw(seed);
    waiting_list<ticket> list;
    std::vector<one> plain;
    std::uint64_t next_index = 1, done = 0, in = 1, id = 0;
    std::uint64_t ballot_there = 1;  // never falls along a log
    for (int i = 0; i < 100; ++i) {
      switch (draw.below(8)) {
        case 0:  // deposed and leading again: its tail was truncated
          next_index = done + 1 + draw.below(next_index - done);
          ++in;
          break;
        case 1:
        case 2:
        case 3: {
          auto const count = static_cast<std::uint32_t>(1 + draw.below(4));
          list.add({++id}, {{next_index}, {in}}, count);
          plain.push_back({id, next_index, in, count});
          next_index += count;
          break;
        }
        case 4:
          if (draw.below(30) == 0) {
            std::vector<std::uint64_t> all;
            for (one const& p : plain) all.push_back(p.id);
            std::sort(all.begin(), all.end());
            CHECK(abandoned(list) == all);
            plain.clear();
          }
          break;
        default: {
          if (draw.below(4) == 0) ballot_there += draw.below(in - ballot_there + 1);
          ++done;
          next_index = std::max(next_index, done + 1);
          std::vector<told> expected;
          for (one const& p : plain) {
            if (p.first <= done && done <= p.last()) {
              expected.push_back({p.id, std::uint32_t(done - p.first), p.ballot == ballot_there});
            }
            for (std::uint64_t at = std::max(p.first, done + 1); at <= p.last(); ++at) {
              if (p.ballot < ballot_there)
                expected.push_back({p.id, std::uint32_t(at - p.first), false});
            }
          }
          std::sort(expected.begin(), expected.end());
          CHECK(applied(list, {{done}, {ballot_there}}) == expected);
          std::erase_if(plain,
                        [&](one const& p) { return p.last() <= done || p.ballot < ballot_there; });
        }
      }
      REQUIRE(list.empty() == plain.empty());
    }
  }
}
