// SPDX-License-Identifier: BSL-1.0
// The locks of transactions within a node's memory size.
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "tests/runtime/shard/txn_support.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace txn_memory_test {

namespace sh = synod::runtime::sharding;

TEST_CASE("locks count as memory, and a shard grants few beyond the node's reserve") {
  auto const shard = sh::shard_factory<banking::sharded_accounts>()(0, 1);
  auto const request_of = [](std::uint64_t number, std::uint64_t keys) {
    sh::transaction_step step{{1, number}, 1, sh::step_kind::enqueue};
    while (keys != 0) step.locks.push_back({keys--, true});
    return sh::request_bytes(sh::data_request{std::move(step)});
  };
  CHECK(shard->allowed_when_full(request_of(1, 10), false));
  CHECK(!shard->allowed_when_full(request_of(1, 1000), false));

  std::array<std::byte, 64> out{};
  shard->apply({{1}, {1}, {1}}, request_of(1, 1000), out);
  synod::detail::overhead_count count;
  CHECK(shard->overhead(count) > 80'000);
  CHECK(shard->allowed_when_full(request_of(2, 10), true));
  CHECK(!shard->allowed_when_full(request_of(2, 10), false));
}

}  // namespace txn_memory_test
// NOLINTEND(bugprone-chained-comparison)
