// SPDX-License-Identifier: BSL-1.0
// cow_map against std::map, and the cost estimate of an encoding.
#include "synod/machine/cow_map.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <unordered_set>
#include <variant>

#include "synod/base/detail/random.hpp"
#include "synod/reflect/detail/encoding_budget.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "tests/support/catch.hpp"

namespace cow_map_test {
namespace {

using shared_map = synod::cow_map<std::uint64_t, std::string>;
using plain_map = std::map<std::uint64_t, std::string>;
static_assert(std::bidirectional_iterator<shared_map::iterator>);
static_assert(synod::detail::layout_number<shared_map>() ==
              synod::detail::layout_number<plain_map>());

std::vector<std::byte> encoding_of(auto const& value) {
  std::vector<std::byte> bytes(synod::encoded_size(value));
  synod::encode(value, bytes).value();
  return bytes;
}

TEST_CASE("a cow_map behaves and encodes like a std::map, and its copies never change") {
  synod::splitmix64 random{7};
  shared_map map;
  plain_map model;
  std::vector<std::pair<shared_map, std::vector<std::byte>>> copies;
  auto const agree = [&](shared_map::iterator a, plain_map::iterator b) {
    return a == map.end() ? b == model.end() : b != model.end() && a->first == b->first;
  };
  for (int step = 0; step < 12'000; ++step) {
    std::uint64_t const key = random.below(2'000);
    REQUIRE((agree(map.find(key), model.find(key)) &&
             agree(map.upper_bound(key), model.upper_bound(key))));
    if (step % 4'000 < 1'500) {
      map[key] += 'x';
      model[key] += 'x';
    } else if (step % 4 == 0 || model.lower_bound(key) == model.end()) {
      REQUIRE(map.erase(key) == model.erase(key));
    } else {
      REQUIRE(agree(map.erase(map.lower_bound(key)), model.erase(model.lower_bound(key))));
    }
    if (step % 300 == 0) copies.emplace_back(map, encoding_of(model));
  }
  for (auto const& [copy, bytes] : copies) {
    CHECK((encoding_of(copy) == bytes));
    CHECK((synod::decode<shared_map>(bytes).value() == copy));
  }
}

TEST_CASE("a cow_map merges and erases ranges like a std::map") {
  synod::splitmix64 random{11};
  shared_map map;
  plain_map model;
  for (int step = 0; step < 200; ++step) {
    shared_map const copy = map;
    auto const before = encoding_of(copy);
    std::uint64_t const first = random.below(3'000);
    std::uint64_t const last = first + random.below(step % 3 == 0 ? 10 : 1'500);
    if (step % 2 == 0) {
      shared_map more;
      for (std::uint64_t key = first; key < last; key += 1 + random.below(3))
        more[key] = std::to_string(step);
      model.insert(more.begin(), more.end());
      map.merge(more);
      REQUIRE(std::ranges::all_of(more, [](auto const& each) { return !each.second.empty(); }));
    } else {
      model.erase(model.lower_bound(first), model.lower_bound(last));
      auto const next = map.erase(map.lower_bound(first), map.lower_bound(last));
      REQUIRE((next == map.lower_bound(last)));
    }
    REQUIRE((encoding_of(map) == encoding_of(model)));
    REQUIRE((encoding_of(copy) == before));
  }
}

TEST_CASE("a cow_map rejects encodings with unordered or repeated keys") {
  std::vector<shared_map::value_type> const entries{{2, "a"}, {GENERATE(1U, 2U), "b"}};
  CHECK_FALSE(synod::decode<shared_map>(encoding_of(entries)));
}

TEST_CASE("an encoding budget finds bulk at any depth") {
  using leaf = std::variant<std::string, std::unordered_set<int>, std::vector<bool>>;
  auto const fits = [](leaf const& inner) {
    return synod::detail::encoding_budget{1'000}.put(
        std::map<int, std::vector<std::optional<leaf>>>{{1, {std::nullopt, inner}}});
  };
  CHECK(fits(std::string(500, 'x')));
  CHECK_FALSE(fits(std::string(1'000, 'x')));
  CHECK_FALSE(fits(std::vector<bool>(1'000)));
  CHECK_FALSE(fits(std::unordered_set{1, 2, 3, 4, 5, 6, 7, 8}));
}

}  // namespace
}  // namespace cow_map_test
