// SPDX-License-Identifier: BSL-1.0
// Entries that name their caller.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include "synod/machine/detail/caller_stamp.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>

#include "synod/runtime/calls/call_adapter.hpp"
#include "tests/toolkit/machine/session_script.hpp"

namespace caller_stamp_test {

using namespace synod::test;
using synod::machine::session_status;

bytes framed(bytes const& entry, std::uint64_t caller) {
  bytes payload;
  synod::machine::detail::append_stamped(payload, entry, caller, true);
  return payload;
}
bytes from(std::uint64_t caller, bytes const& entry) {
  bytes const payload = framed(entry, caller);
  return {payload.begin() + synod::entry_header_bytes, payload.end()};
}

TEST_CASE("a session belongs to the caller that opened it", "[sessions_have_no_owner]") {
  replica_of<> node;
  REQUIRE(node.tell(from(7, synod::test::open())) == session_status::ok);
  REQUIRE(node.tell(synod::test::open()) == session_status::ok);
  REQUIRE(node.tell(from(7, request({1}, 1, 1, add(5)))) == session_status::ok);
  if (GENERATE(false, true)) {
    bytes saved;
    node.machine.save(saved);
    auto const restored = node.machine.restored(saved).value();
    REQUIRE(restored == node.machine);
    node.machine = restored;
  }
  std::uint64_t const before = node.machine.fingerprint();
  for (bytes const& entry : {request({1}, 1, 1, add(5)), request({1}, 2, 1, add(5)),
                             keep_alive({1}), synod::test::close({1})})
    CHECK(node.tell(from(8, entry)) == session_status::no_session);
  CHECK(node.machine.fingerprint() == before);
  CHECK(node.tell(from(8, keep_alive({2}))) == session_status::ok);
  CHECK(node.tell(keep_alive({1})) == session_status::ok);  // through a node that checks nobody
  CHECK(node.tell(from(7, synod::test::close({1}))) == session_status::ok);
}

TEST_CASE("the stored forms of a stamp and of a session's owner") {
  auto const are = [](bytes const& actual, std::string_view expected) {
    return std::ranges::equal(actual, std::as_bytes(std::span{expected}));
  };
  using namespace std::string_view_literals;
  bytes const entry = from(7, synod::test::open(synod::duration{2}));
  CHECK(are(entry, "\0\2\0\0\0\0\0\0\0\xc1\7\0\0\0\0\0\0\0"sv));
  replica_of<> node;
  node.tell(entry);
  bytes saved;
  node.machine.save(saved);
  saved.resize(21 + 8);  // the head, the owner and the session's ID
  CHECK(are(saved, "\x81\0\0\0\0\0\0\0\0\1\0\0\0\7\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0"sv));
}

TEST_CASE("an adapted command keeps its stamp") {
  auto const unchanged = [](std::span<std::byte const>) { return bytes{}; };
  auto const doubled = [](std::span<std::byte const>) { return add(2); };
  bytes const stamped = framed(request({1}, 1, 1, add(1)), 7);
  CHECK(synod::runtime::adapted_entries({stamped, 1}, unchanged).empty());
  CHECK(synod::runtime::adapted_entries({stamped, 1}, doubled) ==
        framed(request({1}, 1, 1, add(2)), 7));
}

}  // namespace caller_stamp_test
// NOLINTEND(bugprone-chained-comparison)
