// SPDX-License-Identifier: BSL-1.0
// Snapshots as the code of each release wrote them. A new `protocol_version` adds its own; those
// that are here never change.
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "synod/machine/kv.hpp"
#include "synod/machine/session_nodes.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/replica/snapshots.hpp"
#include "tests/machine/session_script.hpp"
#include "tests/machine/two_programs.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct golden {
  std::string of_kv;
  std::string of_typed;
};
std::map<std::uint32_t, golden> const by_release{
    {5,
     {"53594e31010000007b00000000000000ed697fa0ba7c14be03005ed0b2000000000100000005000000313d61"
      "3a3105000000040000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "000000000000000a0000000000000000000000000001005ed0b20000000001000000030000006b6579050000"
      "0076616c756501007841cb02000000",
      "53594e3101000000a700000000000000890d4dd7d4001cd403005ed0b2000000000100000005000000313d61"
      "3a3105000000050000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "0000000000000009000000010700000000000000000000000001000000080000020200000000010000000800"
      "0002000000000001000000010000000000000000000000000100000008000002020000000001000000080000"
      "020000000000010700000000000000"}},
    {6,
     {"53594e31010000007b00000000000000acb68a37f3bd63cd03005ed0b2000000000100000005000000313d61"
      "3a3106000000040000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "000000000000000a0000000000000000000000000001005ed0b20000000001000000030000006b6579050000"
      "0076616c756501007841cb02000000",
      "53594e3101000000a7000000000000005edf0b4c9004fb0b03005ed0b2000000000100000005000000313d61"
      "3a3106000000050000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "0000000000000009000000010700000000000000000000000001000000080000020200000000010000000800"
      "0002000000000001000000010000000000000000000000000100000008000002020000000001000000080000"
      "020000000000010700000000000000"}},
    {7,
     {"53594e31010000007b00000000000000bfce787f576f655e03005ed0b2000000000100000005000000313d61"
      "3a3107000000040000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "000000000000000a0000000000000000000000000001005ed0b20000000001000000030000006b6579050000"
      "0076616c756501007841cb02000000",
      "53594e3101000000a700000000000000eeafcdc2a7a9abd003005ed0b2000000000100000005000000313d61"
      "3a3107000000050000000000000000e40b54020000000042dc06030000000100000000000000010000000100"
      "0000000000000009000000010700000000000000000000000001000000080000020200000000010000000800"
      "0002000000000001000000010000000000000000000000000100000008000002020000000001000000080000"
      "020000000000010700000000000000"}},
    {8,
     {"53594e31010000008300000000000000f9e1aad36af75d9803005ed0b2000000000100000005000000313d61"
      "3a31080000008877665544332211050000000000000000e40b54020000000042dc0603000000010000000000"
      "0000010000000100000000000000000a0000000000000000000000000001005ed0b200000000010000000300"
      "00006b65790500000076616c756501007841cb02000000",
      "53594e3101000000af000000000000008b867c92f4b32ec403005ed0b2000000000100000005000000313d61"
      "3a31080000008877665544332211060000000000000000e40b54020000000042dc0603000000010000000000"
      "0000010000000100000000000000000900000001070000000000000000000000000100000008000002020000"
      "0000010000000800000200000000000100000001000000000000000000000000010000000800000202000000"
      "0001000000080000020000000000010700000000000000"}},
};

bytes from_hex(std::string const& text) {
  bytes all;
  for (std::size_t i = 0; i < text.size(); i += 2) {
    all.push_back(static_cast<std::byte>(std::stoi(text.substr(i, 2), nullptr, 16)));
  }
  return all;
}
auto raw(std::string_view text) { return std::as_bytes(std::span{text}); }

/// With a protocol, nodes, a time, and a session that keeps its answer to `call`.
template <class Inner>
auto filled(replica_of<Inner> node, std::uint32_t protocol, bytes const& call) {
  node.tell(command(machine::session_protocol{protocol}));
  if (protocol >= cluster_id_version)
    node.tell(command(machine::session_cluster_id{0x1122334455667788, 0}));
  node.tell(command(machine::session_nodes{raw("1=a:1")}));
  node.tell(advance(seconds(3)));
  node.tell(request(node.opened(), 1, 1, call));
  return node.machine;
}
auto kv_under(std::uint32_t protocol) {
  machine::kv_set const set{
      raw("key"), raw("value"), {}, machine::kv_lifetime::limited, seconds(9)};
  return filled(replica_of<machine::kv>{}, protocol, command(set));
}
auto typed_under(std::uint32_t protocol) {
  using typed = typed_machine<upgrade::first_program>;
  replica_of<typed> node;
  node.tell(command(machine::session_direct{typed::announcement({1}, {{1}})}));
  bytes call(64);
  call.resize(typed::encode_call(upgrade::add{7}, call).value());
  return filled(node, protocol, call);
}

}  // namespace

TEST_CASE("the snapshots of each release are read, and written while it is in force (OP34)",
          "[upgrade][OP34][snapshot_forgets_version]") {
  auto const crosses = []<class Machine>(Machine const& state, std::string const& hex) {
    CHECK(snapshot_of(state) == from_hex(hex));
    CHECK(machine_of(from_hex(hex), Machine{}).value() == state);
  };
  for (std::uint32_t release = oldest_protocol_version; release <= protocol_version; ++release) {
    CAPTURE(release);
    REQUIRE(by_release.contains(release));
    crosses(kv_under(release), by_release.at(release).of_kv);
    crosses(typed_under(release), by_release.at(release).of_typed);
  }
}

TEST_CASE("the cluster ID is set by compare-and-swap, once its protocol is in force") {
  replica_of<machine::kv> node;
  auto const after = [&](std::uint64_t id, std::uint64_t expected) {
    node.tell(command(machine::session_cluster_id{id, expected}));
    return node.machine.cluster_id();
  };
  CHECK(after(5, 0) == 0);
  node.tell(command(machine::session_protocol{cluster_id_version}));
  CHECK(after(5, 0) == 5);
  CHECK(after(6, 0) == 5);
  CHECK(after(0, 5) == 5);
  CHECK(after(6, 5) == 6);
}
