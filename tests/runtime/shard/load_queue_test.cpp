// SPDX-License-Identifier: BSL-1.0
// The queue in front of a leader's log.
#include <cstddef>
#include <vector>

#include "synod/replica/detail/proposal_queue.hpp"
#include "synod/replica/detail/turn_budget.hpp"
#include "synod/service/detail/call_type.hpp"
#include "tests/support/catch.hpp"

namespace {

// Otherwise a new leader could keep a later part of an ordered batch without an earlier one.
TEST_CASE("a part of a proposal waits until the previous part is committed",
          "[parts_overtake_commits]") {
  std::vector<std::byte> bytes;
  for (int i = 0; i < 3; ++i) {
    bytes.insert(bytes.end(), {std::byte{1}, {}, {}, {}, std::byte{7}});  // a length, and one byte
  }
  synod::detail::proposal_queue<> queue;
  queue.add(synod::requester::client({1}).with(synod::flow_id::of(1)), {bytes, 3}, {});
  auto const release = [&](synod::log_index commit) {
    return queue.release({2, synod::seconds(1), 1000}, commit,
                         [](auto) { return synod::milliseconds(1); });
  };
  auto const first = release({10});
  REQUIRE(first);
  CHECK(first->entries.entries == 2);
  queue.on_appended(first->who, {12});
  CHECK(!release({11}));
  auto const rest = release({12});
  REQUIRE(rest);
  CHECK(rest->entries.entries == 1);
}

}  // namespace
