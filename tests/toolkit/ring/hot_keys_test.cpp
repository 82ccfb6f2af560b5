// SPDX-License-Identifier: BSL-1.0
// Bounded loads skip the nodes that hot keys have filled, and assign as the plain walk does.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring/bounded.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/maglev.hpp"
#include "tests/support/catch.hpp"

namespace {

// A user's policy is always asked.
template <class Overflow>
struct without_skipping : Overflow {};

template <class Placement>
Placement numbered_nodes(std::size_t count, std::uint64_t weights) {
  std::vector<std::string> names;
  names.reserve(count);
  for (std::size_t i = 0; i < count; ++i) names.push_back("node-" + std::to_string(i));
  std::vector<synod::ring_node> nodes;
  nodes.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    nodes.push_back({names[i], 1 / static_cast<double>(1 + (i % weights))});
  }
  return Placement::make(nodes).value();
}

template <class Placement, class Overflow>
void compare_hot_keys(std::uint64_t keys, std::uint64_t weights) {
  CAPTURE(keys, weights);
  auto const ring = numbered_nodes<Placement>(100, weights);
  auto fast = synod::bounded_loads<Placement, Overflow>::make(ring).value();
  auto plain = synod::bounded_loads<Placement, without_skipping<Overflow>>::make(ring).value();
  std::vector<std::pair<synod::load_place, synod::load_place>> held;
  synod::splitmix64 random{keys};
  for (std::uint64_t step = 1; step <= 6000; ++step) {
    bool const is_filling = step / 1000 % 3 != 2;
    if (!held.empty() && random.below(10) < (is_filling ? 3U : 8U)) {
      std::swap(held[random.below(held.size())], held.back());
      fast.release(std::move(held.back().first));
      plain.release(std::move(held.back().second));
      held.pop_back();
    } else {
      // The hot keys change halfway, and hash 0 is one of them.
      std::uint64_t const hot = synod::mix64(random.below(keys) + (step / 3000 * keys));
      std::uint64_t const hash = random.below(8) == 0 ? random() : hot;
      auto const& [one, other] = held.emplace_back(fast.assign_hash(hash), plain.assign_hash(hash));
      if (fast.index_of(one) != plain.index_of(other)) FAIL("step " << step);
    }
    if (step % 300 == 0) {
      auto const node = static_cast<std::uint32_t>(random.below(4));
      fast.set_open(node, !fast.is_open(node));
      plain.set_open(node, !plain.is_open(node));
    }
    if (step % 1100 == 0) {
      auto const next = numbered_nodes<Placement>(80 + random.below(60), weights);
      REQUIRE(fast.change(next).code == synod::errc::ok);
      REQUIRE(plain.change(next).code == synod::errc::ok);
    }
    if (step % 500 == 0) fast = std::exchange(fast, {});
  }
}

}  // namespace

TEST_CASE("hot keys get the nodes that the plain walk finds", "[ring][bounded]") {
  for (std::uint64_t const keys : {1U, 2U, 12U}) {
    compare_hot_keys<synod::hash_ring, synod::linear_walk>(keys, 1);
    compare_hot_keys<synod::hash_ring, synod::linear_walk>(keys, 37);
    compare_hot_keys<synod::hash_ring, synod::random_jumps>(keys, 5);
  }
  compare_hot_keys<synod::jump, synod::linear_walk>(1, 1);
  compare_hot_keys<synod::maglev, synod::linear_walk>(1, 3);
}
