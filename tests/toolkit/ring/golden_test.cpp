// SPDX-License-Identifier: BSL-1.0
// The placement is frozen: a change of any of these values is a breaking release. They were made by
// a program that has nothing of synod: XXH3_64bits of the C library, SplitMix64 written out, qsort
// and a linear search. That the rule they freeze is a good one, names_test.cpp shows.
#include <cstdint>
#include <string>

#include "synod/ring.hpp"
#include "tests/support/catch.hpp"

using synod::hash_ring;

namespace {

template <class Ring>
bool has_point(Ring const& ring, std::uint64_t point) {
  for (auto at = ring.points(); !at.done(); at.advance()) {
    if ((*at).point == point) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("virtual nodes are what SplitMix64 draws from the XXH3-64 of a name", "[ring][golden]") {
  auto const ring = hash_ring::make({{"alpha"}}).value();
  REQUIRE(ring.point_count() == 160);
  for (std::uint64_t const point : {0xe94ed65755c76c84u, 0x17a31f6513b79bb6u, 0x22b2f162a907561bu,
                                    0x1096ccd9ccfed8ebu}) {  // i = 0, 1, 2, 159
    CAPTURE(point);
    CHECK(has_point(ring, point));
  }
  auto const numbered = synod::numbered_hash_ring::make({{{7}}}).value();
  for (std::uint64_t const point :
       {0x34e9ebd64f01dcfau, 0xb0740e54416e208au, 0x13f1dd6881146c0fu, 0x4a391528b8f99c1fu}) {
    CAPTURE(point);
    CHECK(has_point(numbered, point));
  }
}

TEST_CASE("golden owners on three weighted nodes", "[ring][golden]") {
  auto const ring = hash_ring::make({{"a"}, {"b", 2.0}, {"c"}}).value();
  CHECK(ring.point_count() == 640);
  CHECK(ring.point(0) == synod::ring_point{0x0010ff77f30242cb, 1});
  CHECK(ring.point(639) == synod::ring_point{0xffc2812c369c8db4, 1});

  CHECK(hash_ring::hash_of("user:42") == 0x9fc1e605fa7174aa);
  CHECK(ring.owner("user:42") == "a");
  CHECK(ring.owner("user:43") == "b");
  CHECK(ring.owner("") == "a");
  CHECK(ring.owner("x") == "c");
  CHECK(ring.owner("/usr/include/stdio.h") == "a");
  CHECK(ring.owner(7) == "b");
  CHECK(ring.owner(-1) == "a");

  // One number for a hundred thousand owners (FNV-1a over their names).
  std::uint64_t all = 0xcbf29ce484222325;
  for (int i = 0; i < 100'000; ++i) {
    auto const owner = ring.owner("key-" + std::to_string(i));
    all = (all ^ static_cast<unsigned char>(owner.front())) * 0x100000001b3;
  }
  CHECK(all == 0xf48052813f303ac1);
}

TEST_CASE("golden shares, to the last hash", "[ring][golden]") {
  auto const ring = hash_ring::make({{"a"}, {"b", 2.0}, {"c"}}).value();
  auto const shares = ring.balance();
  CHECK((shares[0].share.hashes == 0x42101f5a6a2acc6c));
  CHECK((shares[1].share.hashes == 0x7c007dbbdf690790));
  CHECK((shares[2].share.hashes == 0x41ef62e9b66c2c04));
}

TEST_CASE("another hash policy lays out another ring", "[ring][golden]") {
  auto const ring = synod::basic_hash_ring<synod::xxh64>::make({{"a"}, {"b"}}).value();
  CHECK(ring.hash_of("a") == 0xd24ec4f1a98c6e5b);  // XXH64("a")
  CHECK(has_point(ring, 0x37e2cad4e004f963));
}
