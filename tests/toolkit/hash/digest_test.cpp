// SPDX-License-Identifier: BSL-1.0
#include <cstddef>
#include <cstdint>
#include <string>

#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "tests/support/catch.hpp"

TEST_CASE("the hash of an input in parts is that of the whole, at every length") {
  std::uint64_t const seed = GENERATE(0u, 7u);
  std::string whole;
  synod::detail::xxhash::xxh3_stream state;
  state.reset(seed);
  for (std::size_t length = 0; length < 2200; ++length) {
    REQUIRE(state.digest() == synod::xxh3::hash(whole, seed));
    whole.push_back(static_cast<char>(length * 31 % 127));
    state.add(&whole.back(), 1);
  }
}
