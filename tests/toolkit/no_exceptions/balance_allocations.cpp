// SPDX-License-Identifier: BSL-1.0
// Load balancers without exceptions and RTTI: they allocate while they are made and when room is
// reserved, never for a request or a change, and answer `exhausted` whichever allocation fails.
#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/balance.hpp"
#include "synod/balance/hash_balancer.hpp"
#include "synod/ring/jump.hpp"
#include "tests/support/granted_allocations.hpp"

using synod::test::alive;
using synod::test::allocations;
using synod::test::exhaustion_is_an_answer;
using synod::test::expect;

namespace {

template <class Pool, class... Arguments>
bool picks(Pool& pool, Arguments&&... arguments) {
  auto const call = pool.pick(arguments...);
  return static_cast<bool>(call);
}

template <class Policy>
void only_making_allocates() {
  using pool_type = synod::load_balancer<Policy>;
  {
    auto pool = pool_type::make({{1}, {2}, {3, 1}}, {}, {.capacity = 8}).value();
    std::size_t const before = allocations;
    synod::splitmix64 random{1};
    synod::instant now{1};
    std::array<typename pool_type::permit, 16> calls;
    for (std::uint32_t i = 0; i < 1000; ++i) {
      now = now + synod::milliseconds(1);
      auto& call = calls[i % calls.size()];
      call.finish(i % 7 == 0 ? synod::call_outcome::failure : synod::call_outcome::success, now);
      call = pool.pick(now, random);
      expect(call.backend() < 8, "somebody is picked");
      auto const health =
          i % 2 == 0 ? synod::backend_health::unhealthy : synod::backend_health::healthy;
      if (i % 5 == 0)
        expect(pool.set_health(1, health, now).code == synod::errc::ok, "it is there");
      if (i % 50 == 0) expect(static_cast<bool>(pool.add({2.5}, now)), "there is room");
      if (i % 50 == 25) expect(pool.remove(3).code == synod::errc::ok, "it was there");
    }
    expect(allocations == before, "requests and changes allocate nothing");

    // More room, or everything as it was.
    for (std::size_t granted = 0;; ++granted) {
      synod::test::left = granted;
      auto const wrong = pool.reserve(100);
      synod::test::left = ~std::size_t{0};
      expect(picks(pool, now, random), "it goes on");
      if (wrong.code == synod::errc::ok) break;
      expect(wrong.code == synod::errc::exhausted && pool.capacity() == 8, "nothing has changed");
    }
    expect(pool.capacity() == 100, "there is more room");
  }
  exhaustion_is_an_answer([] { return pool_type::make({{1}, {2}}); });
}

}  // namespace

int main() {
  only_making_allocates<synod::round_robin>();
  only_making_allocates<synod::uniform_random>();
  only_making_allocates<synod::weighted_random>();
  only_making_allocates<synod::smooth_weighted>();
  only_making_allocates<synod::earliest_deadline>();
  only_making_allocates<synod::static_stride>();
  only_making_allocates<synod::power_of_two>();
  only_making_allocates<synod::least_request>();
  only_making_allocates<synod::peak_ewma>();
  {
    auto const nodes = synod::jump::make({{"a"}, {"b"}}).value();
    exhaustion_is_an_answer([&] { return synod::hash_balancer<synod::jump>::make(nodes); });
    auto pool = synod::hash_balancer<synod::jump>::make(nodes).value();
    std::size_t const before = allocations;
    for (int key = 0; key < 100; ++key) expect(picks(pool, key), "it is picked");
    expect(allocations == before, "requests allocate nothing");
  }
  expect(alive == 0, "all memory is given back");
}
