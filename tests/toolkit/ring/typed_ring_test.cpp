// SPDX-License-Identifier: BSL-1.0
// Rings over the user's nodes and keys.
#include "synod/ring/typed_ring.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/holder.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/typed_plan.hpp"
#include "tests/support/catch.hpp"

namespace typed_ring_test {
namespace {

using synod::errc;
using synod::hash_members;

struct server {
  std::string host;
  double weight = 1;
  std::string rack{};
};
synod::ring_node describe(server const& one) {
  return {one.host + ".a-long-domain.example", one.weight, one.rack};
}
using server_ring = synod::typed_ring<server, describe>;

std::vector<server> servers() { return {{"c", 1, "east"}, {"a", 1, "east"}, {"b", 1, "west"}}; }

template <class Placement>
void check_against() {
  auto const three = synod::typed_ring<server, describe, Placement>::make(servers()).value();
  auto const ring = three.with({"0"}).value().replaced({"a", 1, "east"}).value();
  std::vector<synod::ring_node> names;
  for (server const& each : servers()) names.push_back(describe(each));
  auto const added = describe({"0"});
  Placement const plain = Placement::make(names).value().with(added).value();
  for (int i = 0; i < 100; ++i) {
    std::string const key = std::to_string(i);
    REQUIRE(describe(ring.owner(key)).name == plain.owner(key));
    auto expected = plain.replicas(key, 5, synod::spread::zones).begin();
    auto const replicas = ring.replicas(key, 5, synod::spread::zones);
    REQUIRE(replicas.shortfall() == 2);
    for (server const& each : replicas) REQUIRE(describe(each).name == *expected++);
  }
  auto const shrunk = ring.without(added.name).value();
  CHECK(shrunk.size() == 3);
  CHECK(shrunk.find(names[0].name) == three.find(names[0].name));
  CHECK(shrunk.find(names[1].name) != three.find(names[1].name));
  CHECK(shrunk.find(added.name) == nullptr);
}

TEST_CASE("a typed ring has the owners and replicas of its placement, and shares its nodes") {
  check_against<synod::hash_ring>();
  check_against<synod::anchor>();
  check_against<synod::envoy_ring>();
  check_against<synod::jump>();
  check_against<synod::maglev>();
  check_against<synod::rendezvous>();
  check_against<synod::static_ring<4>>();
  check_against<synod::thinned_ring>();
  check_against<synod::token_ring>();
}

TEST_CASE("a typed ring reports errors, and applies a new weight") {
  CHECK(server_ring::make({{"a"}, {"b"}, {"a"}}).error().place == 2);
  CHECK(server_ring::make(std::vector<server>{}).error().code == errc::empty);
  auto const ring = server_ring::make(servers()).value();
  CHECK(ring.with({"a"}).error().code == errc::duplicate);
  CHECK(ring.without("z").error().code == errc::unknown);
  CHECK(ring.replaced({"z"}).error().code == errc::unknown);
  CHECK(ring.replaced({"a", 1, "west"}).value().placement() != ring.placement());
  CHECK(ring.replaced({"a", 2, "east"}).value().placement().point_count() == 4 * 160);
  using table = synod::typed_ring<server, &server::host, synod::maglev>;
  CHECK(table::make(servers(), {.slots = 251}).value().placement().slot_count() == 251);
}

TEST_CASE("a typed ring moves nodes only out of a container that it is given") {
  auto all = servers();
  REQUIRE(server_ring::make(std::span{all}));
  CHECK(all[0].host == "c");

  struct connection {
    synod::node_id id;
    std::unique_ptr<int> socket;
  };
  std::vector<connection> open;
  open.push_back({{7}, std::make_unique<int>(3)});
  auto const ring = synod::typed_ring<connection, &connection::id>::make(std::move(open)).value();
  CHECK(*ring.owner("key").socket == 3);
  for (connection const& each : ring.nodes()) CHECK(&each == &ring[0]);
}

TEST_CASE("typed plans yield the nodes of both rings, even temporary ones") {
  auto const before = server_ring::make(servers()).value();
  auto const after = before.with({"d"}).value();
  auto const moves = plan(before, before.with({"d"}).value());
  auto const plain = plan(before.placement(), after.placement());
  auto expected = plain.begin();
  for (auto const [interval, from, to] : moves) {
    REQUIRE(interval == expected->interval);
    REQUIRE(&from == before.find(expected++->from));
    REQUIRE(to.host == "d");
  }
  CHECK((expected == plain.end() && moves.share() == plain.share()));

  auto const growth = copies(before, after, 4, synod::spread::nodes);
  CHECK(growth.share() == synod::ring_share::whole());
  for (auto const each : growth) CHECK((each.from == nullptr && each.to->host == "d"));
}

TEST_CASE("a ring_holder shares a typed ring") {
  synod::ring_holder shared{server_ring::make({{"a"}}).value()};
  auto reader = shared.reader();
  auto const pinned = reader.pin();
  REQUIRE(shared.update([](auto const& now) { return now.replaced({"a", 2}); }));
  CHECK(reader.owner(std::pair{1, 2}).weight == 2);
  CHECK(pinned->owner(1).weight == 1);
}

enum class region : std::uint8_t { north = 3 };
struct order {
  std::string tenant;
  std::int16_t number = 0;
  region where{};
  std::optional<char> grade;
  std::vector<bool> flags;
};

TEST_CASE("hash_members follows the documented rule") {
  std::uint64_t expected = synod::xxh3::hash("acme", 0);
  for (std::int64_t const each : {-2, 3, 0xe9, 1, 1, 0, 2})
    expected = synod::hash_key<synod::xxh3>(each, expected);
  CHECK(hash_members(order{"acme", -2, region::north, '\xe9', {true, false}}) == expected);
  CHECK(expected == 0xb95d0507a829e20c);  // from Python's xxhash
  STATIC_REQUIRE(hash_members(std::tuple{"acme", 7}) == hash_members(std::pair{"acme", 7ULL}));
  CHECK(hash_members(std::pair{"ab", "c"}) != hash_members(std::pair{"a", "bc"}));
  using numbers = std::vector<int>;
  CHECK(hash_members(std::pair{numbers{1}, numbers{}}) !=
        hash_members(std::pair{numbers{}, numbers{1}}));
}

}  // namespace
}  // namespace typed_ring_test
