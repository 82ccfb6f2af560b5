// SPDX-License-Identifier: BSL-1.0
// Batched lookup in pipelines of range-v3 and std::ranges.
#if __has_include(<range/v3/range_fwd.hpp>)

#include "synod/ring/batch_view.hpp"

#include <cstdint>
#include <range/v3/range/conversion.hpp>
#include <range/v3/view/take.hpp>
#include <range/v3/view/transform.hpp>
#include <ranges>
#include <sstream>
#include <string>
#include <vector>

#include "tests/support/catch.hpp"

namespace batch_view_tests {

using index_list = std::vector<std::uint32_t>;

index_list collect(auto&& view) {
  index_list all;
  for (auto at = view.begin(); at != view.end(); at++) all.push_back(*at);
  return all;
}

TEST_CASE("owners views agree with single lookups", "[ring][batch]") {
  auto const ring =
      synod::ketama_ring<synod::ketama::libmemcached>::make({{"a"}, {"b"}, {"c"}}).value();
  auto const by_key = synod::views::owners(ring);
  auto const key_of = [](int i) { return "a-temporary-key-on-the-heap-" + std::to_string(i); };
  for (int const count : {0, 1, 127, 128, 129, 256, 300}) {
    std::vector<int> numbers;
    std::vector<std::uint64_t> hashes;
    std::stringstream text;
    index_list expected;
    for (int i = 0; i < count; ++i) {
      numbers.push_back(i);
      hashes.push_back(ring.hash_of(key_of(i)));
      text << key_of(i) << ' ';
      expected.push_back(ring.owner_index(key_of(i)));
    }
    auto view = hashes | synod::views::owners_of(ring);
    static_assert(std::ranges::view<decltype(view)> && std::ranges::forward_range<decltype(view)>);
    static_assert(ranges::view_<decltype(view)> && ranges::forward_range<decltype(view)>);
    CHECK(view.size() == expected.size());
    CHECK((view | ranges::to_vector) == expected);
    CHECK(collect(std::as_const(view)) == expected);
    CHECK(collect(std::vector{hashes} | synod::views::owners_of(ring)) == expected);
    CHECK(collect(numbers | ranges::views::transform(key_of) | by_key | ranges::views::take(999)) ==
          expected);
    CHECK(collect(std::views::iota(0) | std::views::transform(key_of) | by_key |
                  std::views::take(count)) == expected);
    CHECK(collect(std::views::istream<std::string>(text) | by_key) == expected);
  }
}

template <class P>
concept can_be_viewed = requires { synod::views::owners(std::declval<P>()); };
static_assert(can_be_viewed<synod::jump&> && !can_be_viewed<synod::jump>);

}  // namespace batch_view_tests

#endif
