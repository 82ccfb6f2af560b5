// SPDX-License-Identifier: BSL-1.0
#include <map>
#include <vector>

#include "synod/runtime/shard/node/group_messages.hpp"
#include "tests/support/catch.hpp"

namespace groups_outbox_test {

namespace sharding = synod::runtime::sharding;
using groups_by_node = std::map<std::uint64_t, std::vector<sharding::group_id>>;

inline sharding::group_message message_to(std::uint64_t node, sharding::group_id group) {
  sharding::group_message message;
  message.group = group;
  message.to = {node};
  return message;
}

inline groups_by_node flushed(sharding::group_outbox& outbox, auto const& after_each) {
  groups_by_node sent;
  outbox.flush([&](synod::node_id to, sharding::lane, std::vector<std::byte> const& batch) {
    after_each();
    synod::error const why = sharding::read_messages(
        batch, {1}, to, [&](auto const& message) { sent[to.value].push_back(message.group); });
    CHECK(why.code == synod::errc::ok);
  });
  return sent;
}

TEST_CASE("outbox: a reused buffer holds no earlier message") {
  sharding::group_outbox outbox;
  for (sharding::group_id round = 0; round < 3; ++round) {
    groups_by_node expected;
    for (std::uint64_t node = 2; node < 14; ++node) {  // more peers than spare buffers
      REQUIRE(outbox.add(message_to(node, round)));
      expected[node] = {round};
    }
    CHECK(flushed(outbox, [] {}) == expected);
  }
}

TEST_CASE("outbox: messages that are added during a flush wait for the next one") {
  sharding::group_outbox outbox;
  REQUIRE(outbox.add(message_to(2, 1)));
  REQUIRE(outbox.add(message_to(3, 2)));
  std::uint64_t node = 4;
  CHECK(flushed(outbox, [&] { outbox.add(message_to(node++, 9)); }) ==
        groups_by_node{{2, {1}}, {3, {2}}});
  CHECK(flushed(outbox, [] {}) == groups_by_node{{4, {9}}, {5, {9}}});
}

}  // namespace groups_outbox_test
