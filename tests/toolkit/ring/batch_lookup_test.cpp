// SPDX-License-Identifier: BSL-1.0
// Batched lookups equal single lookups, on every code path.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/ring/batch.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/ring/unmix.hpp"
#include "tests/toolkit/ring/vector_paths.hpp"

namespace batch_lookup_tests {

using synod::detail::batch_lookup;
using synod::test::inverse;
using synod::test::on_each_path;
using synod::test::unmix;
using hash_list = std::vector<std::uint64_t>;
using index_list = std::vector<std::uint32_t>;

constexpr std::uint32_t untouched = 0xdeadbeef;

hash_list seeded_hashes(std::size_t count, std::uint64_t seed) {
  hash_list all{0, 1, ~std::uint64_t{0}, 0xffffffff, std::uint64_t{1} << 63};
  for (synod::splitmix64 random{seed}; all.size() < count;) all.push_back(random());
  all.resize(count);
  return all;
}

std::vector<synod::ring_node> named_nodes(std::size_t count,
                                          std::vector<double> const& weights = {1}) {
  std::vector<synod::ring_node> all;
  all.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    all.push_back({std::to_string(i), weights[i % weights.size()]});
  return all;
}

template <class Rule>
void compare_buckets(hash_list const& hashes, std::uint32_t buckets) {
  index_list expected(hashes.size() + 1, untouched);
  for (std::size_t i = 0; i < hashes.size(); ++i) expected[i] = Rule::bucket(hashes[i], buckets);
  on_each_path([&] {
    CAPTURE(buckets);
    index_list found(expected.size(), untouched);
    batch_lookup{}.buckets<Rule>(hashes, buckets, found.data());
    REQUIRE(found == expected);
  });
}

template <class P>
void compare_hashes(P const& from, hash_list const& hashes) {
  index_list expected(hashes.size() + 1, untouched);
  for (std::size_t i = 0; i < hashes.size(); ++i) expected[i] = from.owner_index_of(hashes[i]);
  on_each_path([&] {
    CAPTURE(from.size());
    index_list found(expected.size(), untouched);
    synod::owners_of(from, hashes, found);
    REQUIRE(found == expected);
  });
}

template <class P, class Key>
void compare_keys(P const& from, std::vector<Key> const& keys) {
  index_list expected(keys.size() + 1, untouched);
  for (std::size_t i = 0; i < keys.size(); ++i)
    expected[i] = from.owner_index_of(synod::hash_key<typename P::hasher>(keys[i]));
  on_each_path([&] {
    index_list found(expected.size(), untouched);
    synod::owners(from, keys, found);
    REQUIRE(found == expected);
  });
}

/// The numbers, or their digits for a layout that takes no integers.
template <class P>
auto as_keys(hash_list const& numbers) {
  if constexpr (synod::detail::has_text_keys<P>) {
    std::vector<std::string> digits;
    for (std::uint64_t const each : numbers) digits.push_back(std::to_string(each));
    return digits;
  } else {
    return numbers;
  }
}

template <class P>
void compare_lengths(P const& from) {
  for (std::size_t const count : {0u, 1u, 3u, 4u, 7u, 8u, 9u, 15u, 16u, 17u, 255u, 256u, 521u}) {
    compare_hashes(from, seeded_hashes(count, count));
    compare_keys(from, as_keys<P>(seeded_hashes(count, count)));
  }
  compare_hashes(P{}, seeded_hashes(9, 0));
}

TEST_CASE("batched lookup: every placement and tail length", "[ring][batch]") {
  auto const nodes = named_nodes(19);
  compare_lengths(synod::jump::make(nodes).value());
  compare_lengths(synod::jump_back::make(nodes).value());
  compare_lengths(synod::anchor::make(nodes, 30).value());
  compare_lengths(synod::rendezvous::make(nodes).value());
  compare_lengths(synod::hash_ring::make(nodes).value());
  compare_lengths(synod::ketama_ring<synod::ketama::libmemcached>::make(nodes).value());
  auto const few = named_nodes(3);
  auto const hashes = seeded_hashes(99, 1);
  using unweighted = synod::ketama_ring<synod::ketama::libmemcached_unweighted>;
  compare_keys(unweighted::make(few).value(), as_keys<unweighted>(hashes));
  compare_hashes(synod::maglev::make(few).value(), hashes);
  compare_hashes(synod::envoy_ring::make(few).value(), hashes);
  compare_hashes(synod::token_ring::make(few).value(), hashes);
  compare_hashes(synod::thinned_ring::make(few).value(), hashes);
  compare_hashes(synod::static_ring<16>::make({{"a"}, {"b"}}).value(), hashes);
}

TEST_CASE("batched lookup: extreme bucket counts and draws", "[ring][batch]") {
  REQUIRE(synod::mix64(unmix(12345)) == 12345);
  hash_list hashes = seeded_hashes(128, 2);
  for (unsigned bit = 0; bit < 64; ++bit) {
    for (std::uint64_t const draw : {std::uint64_t{1} << bit, (std::uint64_t{1} << bit) - 1}) {
      hashes.push_back((draw - 1) * inverse(synod::detail::jump_multiplier));
      hashes.push_back(unmix(draw) - synod::splitmix64::increment);
    }
  }
  for (std::uint32_t power = 1; power <= 1u << 30; power *= 2) {
    for (std::uint32_t const buckets : {power, power + 1, power + power / 2, 2 * power - 1}) {
      compare_buckets<synod::detail::jump_rule>(hashes, buckets);
      compare_buckets<synod::detail::jump_back_rule>(hashes, buckets);
      compare_buckets<synod::detail::anchored_draw>(hashes, buckets);
    }
  }
  for (std::uint64_t hash = 0; hash < 32; ++hash) {  // whole blocks that need further draws
    compare_buckets<synod::detail::jump_back_rule>(hash_list(256, hash), 1025);
  }
}

TEST_CASE("batched lookup: anchors lose nodes in any order", "[ring][batch]") {
  synod::splitmix64 random{3};
  auto const nodes = named_nodes(24);
  for (auto now : {synod::anchor::make(nodes).value(), synod::anchor::make(nodes, 24).value(),
                   synod::anchor::make(nodes, 999).value()}) {
    compare_hashes(now, seeded_hashes(300, random()));
    compare_hashes(now.without({"23", "22"}).value(), seeded_hashes(300, random()));
    compare_hashes(now.without({"22", "23"}).value(), seeded_hashes(300, random()));
    while (now.size() > 1) {
      now =
          now.without(now.nodes()[static_cast<std::size_t>(random.below(now.size()))].name).value();
      compare_hashes(now, seeded_hashes(300, random()));
    }
    compare_hashes(now.with({"new"}).value(), seeded_hashes(300, random()));
  }
}

// Batches of 19 reach both vector loops: across keys, and across nodes.
TEST_CASE("batched lookup: rendezvous with any weights", "[ring][batch]") {
  std::vector<std::vector<double>> const weights{
      {1},          {1, 1.5, 4},    {1, 1 + 1e-15},    {1e-300, 2e-300}, {1e300, 2e300},
      {1e44, 3e44}, {1e-27, 5e-28}, {5e-324, 1, 1e308}};
  synod::splitmix64 random{4};
  for (auto const& pattern : weights) {
    for (std::size_t const size : {1u, 2u, 3u, 15u, 16u, 17u, 23u, 44u}) {
      auto const from = synod::rendezvous::make(named_nodes(size, pattern)).value();
      for (int i = 0; i < 8; ++i) compare_hashes(from, seeded_hashes(19, random()));
    }
  }
}

// For the hash 0, scores differ only in their low bits. Nodes with the same last digit always tie.
struct close_scores {
  static std::uint64_t hash(std::string_view name, std::uint64_t) noexcept {
    return unmix((std::uint64_t{1} << 50) - (static_cast<std::uint64_t>(name.back()) << 11));
  }
};

TEST_CASE("batched lookup: rendezvous ties", "[ring][batch]") {
  for (double const weight : {1.0, 2.0}) {
    for (std::size_t const size : {9u, 16u, 35u}) {
      auto const from =
          synod::basic_rendezvous<close_scores>::make(named_nodes(size, {1, weight})).value();
      compare_hashes(from, hash_list(19, 0));
      compare_hashes(from, seeded_hashes(63, size));
    }
  }
}

TEST_CASE("batched lookup: MD5 keys of every length and type", "[ring][batch]") {
  auto const ring = synod::ketama_ring<synod::ketama::libmemcached>::make(named_nodes(40)).value();
  synod::splitmix64 random{5};
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < 700; ++i) {  // ascending, then mixed within each group
    keys.emplace_back(i < 350 ? i : i * 151 % 350, ' ');
    for (char& c : keys.back()) c = static_cast<char>(random());
  }
  compare_keys(ring, keys);
  compare_keys(ring, std::vector<std::string_view>(3));
  compare_keys(ring, std::vector<char const*>{"a", "", "user:42"});
  compare_keys(ring, std::vector<std::vector<std::byte>>{{}, {std::byte{0x80}, std::byte{}}});
}

struct modulo_placement {
  using hasher = synod::xxh3;
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept {
    return static_cast<std::uint32_t>(hash % 97);
  }
};

TEST_CASE("batched lookup: a user's placement, bucket functions and misuse", "[ring][batch]") {
  using synod::test::violation_of;
  hash_list const hashes(8, 100);
  index_list out(8);
  modulo_placement const own;
  synod::owners_of(own, hashes, out);
  CHECK(out == index_list(8, 3));
  synod::owners(own, hashes, out);
  CHECK(out[7] == synod::hash_key<synod::xxh3>(100) % 97);
  synod::jump_buckets_of(hashes, 1000, out);
  CHECK(out[7] == synod::jump_bucket(100, 1000));
  synod::jump_back_buckets_of(hashes, 1000, out);
  CHECK(out[7] == synod::jump_back_bucket(100, 1000));

  out.pop_back();
  CHECK(violation_of([&] { synod::owners_of(own, hashes, out); }).ends_with("too small"));
  CHECK(violation_of([&] { synod::owners(own, hashes, out); }).ends_with("too small"));
  using finder = void (*)(std::span<std::uint64_t const>, std::uint32_t, std::span<std::uint32_t>,
                          std::source_location);
  for (finder const find : {finder{synod::jump_buckets_of}, finder{synod::jump_back_buckets_of}}) {
    CHECK(violation_of([&] { find(hashes, 5, out, {}); }).ends_with("too small"));
    CHECK(violation_of([&] { find({}, 0, out, {}); }).ends_with("2^31 - 1"));
    CHECK(violation_of([&] { find({}, 1u << 31, out, {}); }).ends_with("2^31 - 1"));
  }
}

}  // namespace batch_lookup_tests
