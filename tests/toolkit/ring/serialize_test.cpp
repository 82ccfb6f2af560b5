// SPDX-License-Identifier: BSL-1.0
#include "synod/ring/serialize.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "synod/ring/jump.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/ring/saved_rings.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;

template <class P>
void survives_a_history(P ring) {
  splitmix64 random{7};
  for (int step = 0; step < 150; ++step) {
    std::string const name = std::to_string(random.below(6));
    ring = (ring.index_of(name) == no_node ? ring.with(name) : ring.without(name, allow_empty))
               .value();
    REQUIRE(load_ring<P>(save_ring(ring)).value() == ring);
  }
}

template <class P>
void opens_as(std::string const& hex, result<P> const& expected) {
  std::vector<std::byte> bytes;
  for (std::size_t i = 0; i < hex.size(); i += 2)
    bytes.push_back(static_cast<std::byte>(std::stoi(hex.substr(i, 2), nullptr, 16)));
  CHECK(load_ring<P>(bytes).value() == *expected);
  CHECK(save_ring(*expected) == bytes);
}

}  // namespace

TEST_CASE("a saved ring keeps its options and its history", "[ring]") {
  survives_a_history(anchor::make({"0"}).value());
  survives_a_history(anchor::make({"0"}, 9).value());
  survives_a_history(token_ring::make({"0"}).value());
  survives_a_history(hash_ring::make({"0"}, {.points_per_node = 7}).value());
  survives_a_history(maglev::make({"0"}, {.slots = 101}).value());
}

TEST_CASE("rings of format 1 open", "[ring][golden]") {
  opens_as(test::saved_hash_ring, hash_ring::make({{"a", 1.5, "east"}, {"b"}}, {40}));
  opens_as(test::saved_numbered_ring, numbered_hash_ring::make({7, 9}));
  opens_as(test::saved_token_ring, token_ring::make({{"a", 0.01}, {"b", 0.01}}));
  opens_as(test::saved_anchor, anchor::make({"a", "b", "c"}, 9).value().without({"b", "a"}));
  opens_as(test::saved_maglev, maglev::make({"a", "b"}, {101}));
  opens_as(test::saved_envoy_ring, envoy_ring::make({"b", "a"}, {8, 16}));
}

TEST_CASE("a checksum shows whatever decides an owner or a replica", "[ring]") {
  auto const of = [](auto const& made) { return ring_checksum(*made); };
  CHECK(of(hash_ring::make({"a", "b"})) == of(hash_ring::make({"b", "a"})));
  std::set const all{of(hash_ring::make({"a", "b"})),
                     of(hash_ring::make({"a", "c"})),
                     of(hash_ring::make({"a", "b"}, {161})),
                     of(hash_ring::make({{"a", 2}, {"b"}})),
                     of(hash_ring::make({{"a", 1, "east"}, {"b"}})),
                     of(basic_hash_ring<xxh64>::make({"a", "b"})),
                     of(thinned_ring::make({"a", "b"})),
                     of(rendezvous::make({"a", "b"})),
                     of(jump::make({"a", "b"})),
                     of(jump::make({"b", "a"}))};
  CHECK(all.size() == 10);
}

TEST_CASE("damaged bytes, and those of another type, load no ring", "[ring]") {
  auto bytes = save_ring(hash_ring::make({"a", "b"}).value());
  CHECK(load_ring<rendezvous>(bytes).error().code == errc::bad_option);
  CHECK(load_ring<token_ring>(bytes).error().code == errc::bad_option);
  CHECK(load_ring<basic_hash_ring<xxh64>>(bytes).error().code == errc::bad_option);
  CHECK(load_ring<numbered_hash_ring>(bytes).error().code == errc::bad_input);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    CHECK(!load_ring<hash_ring>(std::span{bytes}.first(i)));
    bytes[i] ^= std::byte{1};
    CHECK(!load_ring<hash_ring>(bytes));
    bytes[i] ^= std::byte{1};
  }
  bytes.emplace_back();
  CHECK(load_ring<hash_ring>(bytes).error().place == bytes.size() - 1);
}
// NOLINTEND(bugprone-chained-comparison)
