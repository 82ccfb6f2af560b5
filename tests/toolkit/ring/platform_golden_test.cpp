// SPDX-License-Identifier: BSL-1.0
// Every placement gives the same owners on every platform. The digests come from release 4904d4d
// on x86-64. Weights are not powers of two, so that floating-point rounding takes part.
#include <bit>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/ring/vector_paths.hpp"

namespace {

/// A digest of the owners of 5,000 keys, before and after the last node is added.
template <class Placement>
std::uint64_t owners_digest(std::vector<double> const& weights) {
  std::vector<std::string> names(weights.size());
  std::vector<synod::ring_node> nodes(weights.size());
  for (std::size_t i = 0; i < weights.size(); ++i) {
    names[i] = "n\xc5\x93ud-" + std::to_string(i) + ":11211";  // char may be signed or unsigned
    nodes[i] = {names[i], weights[i]};
  }
  auto const before =
      Placement::make(std::span<synod::ring_node const>{nodes}.first(nodes.size() - 1)).value();
  auto const after = before.with(nodes.back()).value();
  std::uint64_t digest = 0;
  for (int i = 0; i < 5000; ++i) {
    std::string const key = "cl\xc3\xa9-" + std::to_string(i);
    digest = synod::xxh3::hash(after.owner(key), synod::xxh3::hash(before.owner(key), digest));
  }
  return digest;
}

}  // namespace

TEST_CASE("every placement has the released owners", "[ring][golden]") {
  using synod::ketama;
  std::vector<double> const equal(11, 1.0);
  std::vector<double> const integral{3, 7, 11, 5, 13, 1, 9};
  // 160 * 0.303125 is just below 48.5, and exactly 48.5 once rounded to double.
  std::vector<double> const fractional{0.1, 0.303125, 1.7, 2.3, 0.009375, 3.14159, 0.7};

  synod::test::on_each_path([&] {
    CHECK(owners_digest<synod::hash_ring>(fractional) == 0xbd46d3d40bf1bfc3);
    CHECK(owners_digest<synod::thinned_ring>(fractional) == 0xb2309d42ba2ffb73);
    CHECK(owners_digest<synod::token_ring>(fractional) == 0x6c5961bcebe0bc96);
    CHECK(owners_digest<synod::rendezvous>(fractional) == 0x746a5f334f59d009);
    CHECK(owners_digest<synod::rendezvous>(equal) == 0x7e050aafdddfd95c);
    CHECK(owners_digest<synod::envoy_ring>(fractional) == 0x65c12d79082f43df);
    CHECK(owners_digest<synod::envoy_maglev>(fractional) == 0x1bfe450cd6f1c200);
    CHECK(owners_digest<synod::jump>(equal) == 0x64d9f2633edf7227);
    CHECK(owners_digest<synod::jump_back>(equal) == 0x9784985ffb16b391);
    CHECK(owners_digest<synod::anchor>(equal) == 0x9784985ffb16b391);
    CHECK(owners_digest<synod::ketama_ring<ketama::libketama>>(integral) == 0x8f226c3915d233c1);
    CHECK(owners_digest<synod::ketama_ring<ketama::libmemcached>>(integral) == 0xf8e57fef859a52f2);
    CHECK(owners_digest<synod::ketama_ring<ketama::spymemcached>>(equal) == 0xdec866278dacbcac);
  });
}

TEST_CASE("placement arithmetic is rounded as released, to the last bit", "[ring][golden]") {
  synod::splitmix64 random{1};
  auto const positive = [&] { return static_cast<std::uint32_t>(random.below(0x7fff'fffe)) + 1; };
  std::uint64_t weights = 0;
  std::uint64_t buckets = 0;
  for (int i = 0; i < 50'000; ++i) {
    std::uint32_t const n[] = {positive(), positive(), positive(), positive()};
    double const weight = synod::envoy_locality_weight(n[0], n[1], n[2], n[3]);
    weights = synod::mix64(weights ^ std::bit_cast<std::uint64_t>(weight));
    buckets = synod::mix64(buckets ^ synod::jump_bucket(random(), n[0]));
  }
  CHECK(weights == 0x39e16c411a9b23ea);
  CHECK(buckets == 0xe5fe5158306021b2);
}
