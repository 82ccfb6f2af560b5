// SPDX-License-Identifier: BSL-1.0
// A restored store needs no more memory than the one that was saved.
#include <cstddef>
#include <set>
#include <vector>

#include "synod/coordination/detail/store_versions.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

TEST_CASE("store: decoding keeps one copy of each key") {
  using synod::detail::mvcc::versions;
  auto const encoded = [](versions const& all) {
    std::vector<std::byte> bytes(synod::encoded_size(all));
    REQUIRE(synod::encode(all, bytes));
    return bytes;
  };
  versions saved;
  for (char const* value : {"1", "2", "3"}) {
    for (char const* key : {"a", "deleted", "z"}) saved.put({key, value, synod::lease_id{7}});
    saved.next = {saved.next.revision + 1, 0};
  }
  REQUIRE(saved.erase({"deleted"}) == 1);

  versions const loaded = synod::decode<versions>(encoded(saved)).value();
  CHECK((encoded(loaded) == encoded(saved)));
  REQUIRE(loaded.log.size() == 10);
  std::set<char const*> copies;
  for (auto const& each : loaded.live) copies.insert(each.first.data());
  for (auto const& each : loaded.log) copies.insert(each.second.key.data());
  for (auto const& each : loaded.undo) copies.insert(each.first.first.data());
  for (auto const& each : loaded.leased) copies.insert(each.first.second.data());
  CHECK(copies.size() == 3);
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
