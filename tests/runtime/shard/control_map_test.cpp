// SPDX-License-Identifier: BSL-1.0
#include "synod/runtime/shard/base/shard_key.hpp"
#include "tests/runtime/shard/control_fakes.hpp"

namespace control_test {
using namespace ::control_test;  // a unity build nests this file in another namespace

inline std::string hex_of(byte_view bytes) {
  std::string text;
  for (std::byte const each : bytes) {
    for (int const shift : {4, 0})
      text += "0123456789abcdef"[std::to_integer<int>(each) >> shift & 15];
  }
  return text;
}

TEST_CASE("control: keys and shards are placed as in every release") {
  CHECK(shard_of("", 10'000) == 0x2d06800538d394c2 % 10'000);
  CHECK(shard_of("ann", 64) == 8);
  CHECK(shard_of(std::string(300, 'k'), 1000) == 296);
  CHECK(fingerprint(map_of(9, 64, 4).table) == 0xda40392e064c537e);
}

TEST_CASE("control: the stored formats of commands and maps") {
  metadata_state state;
  std::string log;
  for (metadata::command const& each : std::vector<metadata::command>{
           metadata::initialize{encode_map(map_of(1, 1, 1, 1))}, metadata::add_node{"2=h:2"},
           metadata::drain_node{{2}}, metadata::replace_node{{1}, "3=h:3"},
           metadata::start_moves{4, {{0, {1}, {3}}, {metadata_group, {1}, {3}}}},
           metadata::finish_move{0, replica_id({3}, 1)}}) {
    auto const bytes = metadata::command_bytes(each);
    log += hex_of(bytes);
    state.apply({}, bytes, {});
    auto const once = state.fingerprint();
    state.apply({}, bytes, {});
    state.apply({}, byte_view{bytes}.first(3), {});
    CHECK(state.fingerprint() == once);
  }
  std::vector<std::byte> saved;
  state.save(saved);
  CHECK(log ==
        "005f0000000101000000000000000100000001000000010000000000000003000000683a31020000007a"
        "300100000000010000000000000000000000000000000000000000000000000000000000000000000000"
        "000000000200000000000000000000000105000000323d683a3202020000000000000003010000000000"
        "000005000000333d683a3304040000000000000002000000000000000100000000000000030000000000"
        "0000ffffffff010000000000000003000000000000000500000000030000000100000000");
  CHECK(hex_of(saved) ==
        "0106000000000000000100000002000000010000000000000003000000683a31020000007a3001000000"
        "0101000000000000000000000000000000030000000000000003000000683a33020000007a3001000000"
        "00010000000000000001000000000000000100000002000000000000000000000001000000ffffffff01"
        "000000000000000300000001000000000100000001000000000000000200000003000000010000000100"
        "0000");
  CHECK((*state.restored(saved))->fingerprint() == state.fingerprint());
  for (std::size_t size = 1; size < saved.size(); ++size)
    CHECK_FALSE(state.restored({saved.data(), size}));
}

TEST_CASE("control: node lists") {
  using synod::detail::error_text;
  std::vector<map_node> nodes;
  REQUIRE(!parse_nodes("7=[::1]:9/weight=2/zone=a,3=h:1", nodes));
  CHECK((nodes[1] == map_node{{7}, "[::1]:9", "a", 2, false, {7}}));
  for (std::string const bad :
       {"", "2", "0=h:2", "1=h:2", "2=h:1", "2=h:0", "4294967296=h:2", "2=h:2/",
        "2=h:2/zone=", "2=h:2/learner", "2=h:2/zone=a/zone=b", "2=h:2/weight=", "2=h:2/weight=1.5",
        "2=h:2/weight=101", "2=h:2/weight=99999999999"}) {
    CAPTURE(bad);
    std::string const why = error_text(parse_nodes("1=h:1," + bad, nodes)).value();
    CHECK(why.starts_with("entry 2: '" + bad));
  }
  auto const reason = [&](unsigned shards, unsigned replicas) {
    shard_map map;
    return error_text(initial_map(map_of(4, 1, 3).nodes, shards, replicas, map)).value_or("");
  };
  CHECK(reason(0, 3).starts_with("shards"));
  CHECK(reason(8, 7).starts_with("replicas"));
  CHECK(reason(8, 4).starts_with("peers: too few zones"));
  CHECK(reason(8, 5).starts_with("peers: too few nodes"));
}

TEST_CASE("control: a large map is small, and follows the weights") {
  auto nodes = map_of(100, 1, 5).nodes;
  nodes[0].weight = 2;
  shard_map map;
  REQUIRE(!initial_map(nodes, 10'000, 3, map));
  CHECK(encode_map(map).size() < 65'000);
  auto const status =
      *metadata::read_status(map_format::encoded(metadata::map_report{true, 0, encode_map(map)}));
  for (shard_node_status const& node : status.nodes) {
    CHECK(node.replicas / node.weight > 240);
    CHECK(node.replicas / node.weight < 360);
    CHECK(node.preferred_leaders / node.weight >= 98);
    CHECK(node.preferred_leaders / node.weight <= 100);
  }
}

}  // namespace control_test
