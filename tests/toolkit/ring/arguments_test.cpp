// SPDX-License-Identifier: BSL-1.0
// Keys, names and options in the forms that users have them in, and results of temporaries.
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"
#include "synod/ring/typed_ring.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;

struct fixed_record {
  char id[4];
  char rest[4];
  friend auto synod_key(fixed_record const& key) { return std::tie(key.id, key.rest); }
};
class user_name {
 public:
  friend std::string synod_key(user_name const& key) { return "user:" + std::to_string(key.id_); }

 private:
  int id_ = 42;
};
struct rack {
  int number = 0;
  int port = 0;
  bool operator==(rack const&) const = default;
};
using rack_ring = typed_ring<rack, &rack::number>;

}  // namespace

TEST_CASE("an array of characters ends at a zero or at its end", "[ring]") {
  fixed_record const record{{'a', 'b', 'c', 'd'}, {'e', 0, 'f', 0}};
  CHECK(hash_ring::hash_of(record.id) == hash_ring::hash_of(std::string{"abcd"}));
  CHECK(hash_ring::hash_of(record.rest) == hash_ring::hash_of(std::string{"e"}));
  CHECK(ring_node{record.id}.name == "abcd");
  CHECK(hash_ring{}.with(record.id).value().index_of("abcd") == 0);
  auto const both = hash_ring::make({"abcd", "e"}).value();
  CHECK(both.index_of(record.id) == 0);
  CHECK(both.without(record.id).value().size() == 1);
  CHECK(hash_members(record) == hash_members(std::tuple{"abcd", "e"}));
}

TEST_CASE("a key class is hashed as what its hook returns", "[ring]") {
  CHECK(hash_ring::hash_of(user_name{}) == hash_ring::hash_of("user:42"));
  CHECK(rack_ring::hash_of(user_name{}) == hash_ring::hash_of("user:42"));
  auto const servers = ketama_ring<ketama::libmemcached>::make({"a", "b", "c", "d", "e"}).value();
  std::uint32_t found[1];
  owners(servers, std::vector<user_name>(1), found);
  CHECK(found[0] == servers.owner_index("user:42"));
}

TEST_CASE("integers name nodes", "[ring]") {
  auto const numbered = numbered_hash_ring::make({1, 2}).value().with(3).value().without(1).value();
  CHECK(numbered == numbered_hash_ring::make({{node_id{2}}, {node_id{3}}}).value());
  auto const racks = rack_ring::make({{1, 80}}).value().with({rack{2, 80}, rack{3, 81}}).value();
  CHECK(racks.without(1).value().placement() == numbered);
  CHECK(racks.without({1, 2}).value().index_of(3) == 0);
  CHECK(racks.find(3)->port == 81);
  CHECK(racks.replaced({3, 82}).value() != racks);
  std::uint32_t found[1];
  owners(racks, std::vector{rack{5, 6}}, found);
  CHECK(racks[found[0]] == racks.owner(rack{5, 6}));
}

TEST_CASE("points per node scale every weight, through every change", "[ring]") {
  auto const dense = hash_ring::make({"a", "b"}, {.points_per_node = 640}).value();
  auto const changed = dense.with("c").value().reweighted("a", 0.5).value().without("b").value();
  CHECK(plan(changed, hash_ring::make({{"a", 2}, {"c", 4}}).value()).share() == ring_share{});
  CHECK(dense != hash_ring::make({"a", "b"}).value());
  CHECK(thinned_ring::make({"a"}, {10}).value().with("b").value().point_count() == 20);
  CHECK(hash_ring::make({"a"}, {0}).error().code == errc::bad_option);
  CHECK(hash_ring::make({"a"}, {UINT32_MAX}).error().code == errc::too_large);
}

TEST_CASE("an emptied placement keeps its options", "[ring]") {
  auto const comes_back = [](auto const& made) {
    return made->without("a", allow_empty).value().with("a").value() == *made;
  };
  CHECK(comes_back(hash_ring::make({"a"}, {3})));
  CHECK(comes_back(maglev::make({"a"}, {101})));
  CHECK(comes_back(anchor::make({"a"}, 5)));
  CHECK(hash_ring::make({"a"}).value().without("b", allow_empty).error().code == errc::unknown);
}

TEST_CASE("twemproxy hashes a socket's path with a colon, and a name as it is", "[ring]") {
  auto const starts_as = [](char const* server, char const* hashed) {
    return twemproxy_ring<>::make({server}).value().point(0) ==
           ketama_ring<ketama::libketama>::make({hashed}).value().point(0);
  };
  CHECK(starts_as("/run/r.sock", "/run/r.sock:"));
  CHECK(starts_as("/run/r.sock:", "/run/r.sock:"));
  CHECK(starts_as("/run/r.sock:0", "/run/r.sock:"));
  CHECK(starts_as("/run/r.sock:1 /named", "/named"));
  CHECK(starts_as("dc1:rack a", "dc1:rack a"));
  CHECK(starts_as("host:11211", "host"));
  CHECK(starts_as("host:6379:1 old:11211", "old:11211"));
  CHECK(twemproxy_ring<>::make({"host:6379:2 name"}).error().code == errc::bad_input);
  CHECK(twemproxy_ring<>::make({"/r", "/r:"}).error().code == errc::duplicate);
}

TEST_CASE("walks fill containers, and what a temporary returns lasts", "[ring]") {
  auto const ring = hash_ring::make({"a", "b", "c"}).value();
  auto const two = ring.replicas("key", 2);
  std::vector<std::string> const names(two.begin(), two.end());
  CHECK(names.at(0) + ", " + names.at(1) == to_text(two));
  CHECK(ring.with("a").value_or(ring) == ring);
  CHECK(ring.with("d").has_value());

  std::string moves;
  for (auto const& each : totals(plan(ring, ring.with("d").value())).value().moves())
    moves.append(each.from).append(each.to);
  CHECK(moves == "adbdcd");
  auto const& kept = rack_ring::make({{1, 80}}).value().placement();
  CHECK(kept.owner("key") == node_id{1});
}
// NOLINTEND(bugprone-chained-comparison)
