// SPDX-License-Identifier: BSL-1.0
// The fast lookups give the results of their definitions on every path, also where estimates
// mislead.
#include "tests/toolkit/ring/vector_paths.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "synod/ring/batch.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/ring/unmix.hpp"

namespace vector_paths_tests {

using synod::test::on_each_path;

// A node's name ends with the eight bytes of its draw for the hash 0.
struct chosen_draws {
  static std::uint64_t hash(std::string_view name, std::uint64_t) noexcept {
    std::uint64_t draw = 0;
    std::memcpy(&draw, name.data() + name.size() - sizeof draw, sizeof draw);
    return synod::test::unmix(draw);
  }
};
using placement = synod::basic_rendezvous<chosen_draws>;

// Each kind of draw is likely to occur in some rounds and to be absent in others.
placement misleading_nodes(std::size_t count, std::vector<double> const& weights,
                           synod::splitmix64& random) {
  std::uint64_t const spread = std::uint64_t{1} << (30 + random.below(20));
  std::uint64_t const reach = 7 * (UINT64_MAX / std::max<std::size_t>(count, 8));
  std::vector<std::uint64_t> const centers{0, 0 - spread, reach - spread / 2, random() / count};
  std::uint64_t const kinds = random();
  std::vector<synod::ring_node> nodes;
  nodes.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    auto const kind = static_cast<std::size_t>(random.below(std::max<std::size_t>(count / 3, 5)));
    bool const is_chosen = kind < centers.size() && (kinds >> kind & 1) != 0;
    std::uint64_t const draw = is_chosen ? centers[kind] + random.below(spread) : random();
    std::string name = std::to_string(i) + "/12345678";
    std::memcpy(name.data() + name.size() - sizeof draw, &draw, sizeof draw);
    nodes.push_back({name, weights[static_cast<std::size_t>(random.below(weights.size()))]});
  }
  return placement::make(nodes).value();
}

std::vector<std::uint32_t> by_definition(placement const& from, std::size_t count) {
  std::vector<std::tuple<double, std::uint64_t, std::uint32_t>> all;
  all.reserve(from.size());
  for (std::uint32_t i = 0; i < from.size(); ++i) {
    auto const& node = from.nodes()[i];
    std::uint64_t const plain = synod::mix64(chosen_draws::hash(node.name, 0)) >> 11;
    auto const logarithm = static_cast<double>(synod::detail::negative_log(plain));
    all.emplace_back(
        synod::detail::ieee_product(logarithm, synod::detail::ieee_quotient(1, node.weight)), plain,
        i);
  }
  std::ranges::sort(all);
  std::vector<std::uint32_t> nodes(count);
  for (std::size_t i = 0; i < count; ++i) nodes[i] = std::get<2>(all[i]);
  return nodes;
}

void compare_with_definition(placement const& from) {
  auto const expected = by_definition(from, std::min<std::size_t>(from.size(), 20));
  on_each_path([&] {
    REQUIRE(from.owner_index_of(0) == expected[0]);
    std::vector<std::uint32_t> found(expected.size());
    from.replicas_of(0, found);
    REQUIRE(found == expected);
    found.resize(17);
    synod::owners_of(from, std::vector<std::uint64_t>(17), found);
    REQUIRE(found == std::vector(17, expected[0]));
  });
}

TEST_CASE("vector paths: rendezvous with draws that nearly tie, wrap or lie at the limit",
          "[ring][rendezvous][rendezvous_trusts_estimates]") {
  std::vector<std::vector<double>> const weights{{1},
                                                 {1, 1.5, 4},
                                                 {1, 1 + 1e-9},
                                                 {1, 1e9},
                                                 {1, 1, 1, 1, 1, 1, 1, 1, 1, 1e28},
                                                 {1e-40, 1e-35, 1e-35, 1},
                                                 {1e-290, 2e-290}};
  synod::splitmix64 random{6};
  for (auto const& pattern : weights) {
    for (std::size_t const count : {2U, 7U, 8U, 14U, 16U, 17U, 33U, 100U, 1024U, 2048U, 2049U}) {
      CAPTURE(pattern, count);
      for (std::size_t round = 0; round < (count > 100 ? 1 : 25); ++round)
        compare_with_definition(misleading_nodes(count, pattern, random));
    }
  }
}

std::uint32_t jump_in_doubles(std::uint64_t state, std::uint32_t buckets) {
  std::int64_t bucket = 0;
  for (std::int64_t next = 0; next < std::int64_t{buckets};) {
    bucket = next;
    state = state * synod::detail::jump_multiplier + 1;
    double const ratio =
        synod::detail::ieee_quotient(0x1p31, static_cast<double>((state >> 33) + 1));
    next = static_cast<std::int64_t>(
        synod::detail::ieee_product(static_cast<double>(bucket + 1), ratio));
  }
  return static_cast<std::uint32_t>(bucket);
}

TEST_CASE("vector paths: jump rounds as double arithmetic does", "[ring][jump]") {
  synod::splitmix64 random{7};
  std::vector<std::uint64_t> hashes(2000);
  std::ranges::generate(hashes, random);
  for (std::uint32_t const buckets : {3U, 1000U, (1U << 26) - 1, 1U << 26, synod::max_buckets}) {
    CAPTURE(buckets);
    std::vector<std::uint32_t> expected(hashes.size());
    std::vector<std::uint32_t> found(hashes.size());
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      expected[i] = jump_in_doubles(hashes[i], buckets);
      found[i] = synod::jump_bucket(hashes[i], buckets);
    }
    REQUIRE(found == expected);
    on_each_path([&] {
      synod::jump_buckets_of(hashes, buckets, found);
      REQUIRE(found == expected);
    });
  }
}

#if defined(SYNOD_X86_LZCNT_OR_BSR)
TEST_CASE("vector paths: JumpBack's table also serves CPUs that execute LZCNT as BSR", "[ring]") {
  for (std::uint32_t bit = 0; bit < 32; ++bit)
    CHECK(synod::detail::bits_below_position[bit] == synod::detail::bits_below_highest(1U << bit));
}
#endif

TEST_CASE("vector paths: each that the CPU supports can be forced", "[ring]") {
  int lanes = 0;
  on_each_path([&] {
    int width = 1;
    synod::detail::run_kernel([&](auto isa) { width = isa.width; });
    CHECK(width > lanes);
    lanes = width;
  });
  CHECK(lanes == static_cast<int>(synod::detail::current_vector_path()));
}

}  // namespace vector_paths_tests
