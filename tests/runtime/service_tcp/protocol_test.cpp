// SPDX-License-Identifier: BSL-1.0
// One node serves every core: Paxos, Zab, flexible quorums and a user's quorum rule.
#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "synod/machine/kv.hpp"
#include "synod/paxos.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/quorum/weighted.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/free_port.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;
using namespace synod::test::upgrade;

namespace {

struct by_two : paxos::with<option::storage<any_log>, option::quorum<writes_by<2>>> {};
using flexible_node = service<first_program, paxos::core<by_two>>;

/// Relies on the default capacity, as the manual's rule does.
struct first_counts_twice {
  static inline std::size_t most_voters = 0;
  static auto of(std::span<node_id const> voters) noexcept {
    most_voters = std::max(most_voters, voters.size());
    std::array<std::uint64_t, largest_group_size> votes{};
    votes.fill(1);
    votes[0] = 2;
    return weighted::make(std::span<std::uint64_t const>{votes}.first(voters.size()));
  }
};
struct by_rule : raft::with<option::storage<any_log>, option::quorum<first_counts_twice>> {};

template <class Service>
concept changes_nodes = requires(Service& one) { one.change_nodes(""); };
static_assert(changes_nodes<service<first_program>> && changes_nodes<service<machine::kv>>);
static_assert(!changes_nodes<flexible_node>, "the call would return as if it had worked");
static_assert(!changes_nodes<service<machine::kv, paxos::core<by_two>>>);

template <std::size_t N>
std::pair<std::uint64_t, std::uint64_t> hashes_in_appends(std::uint64_t voters) {
  basic_membership<N> who;
  for (std::uint64_t id = 1; id <= voters; ++id) who.add_voter({id});
  raft::quorums_in_force<first_counts_twice, N> quorums;
  quorums.adopt(who);
  raft::basic_message<N> append;
  quorums.add_hashes(append);
  return {append.number, append.total};
}

}  // namespace

TEST_CASE("a service whose core cannot change its members serves, and stops without a transfer",
          "[service]") {
  test::three_nodes const net;
  std::array<std::unique_ptr<flexible_node>, 3> nodes;
  for (std::size_t id = 1; id <= 3; ++id)
    nodes[id - 1] = std::make_unique<flexible_node>(net.options(id));
  int sum_so_far = 0;
  for (std::size_t id = 1; id <= 3; ++id) {  // one of them leads
    CHECK(nodes[id - 1]->call(add{1}).value() == ++sum_so_far);
    nodes[id - 1].reset();
    nodes[id - 1] = std::make_unique<flexible_node>(net.options(id));
  }
  CHECK(nodes[0]->call(sum{}).value() == 3);
  CHECK(nodes[0]->failure().empty());
}

TEST_CASE("a quorum rule is never asked about more voters than its options allow", "[service]") {
  std::string peers = "1=127.0.0.1:" + std::to_string(test::free_port());
  for (int id = 2; id <= 8; ++id)
    peers += "," + std::to_string(id) + "=127.0.0.1:" + std::to_string(test::free_port());
  std::string why;
  try {
    service<first_program, raft::core<by_rule>> const never{
        {.id = 1, .peers = peers, .data = in_memory, .events = {}}};
  } catch (service_error const& failure) {
    why = failure.what();
  }
  CAPTURE(why);
  CHECK(why.find("max_members") != std::string::npos);
  CHECK(first_counts_twice::most_voters <= max_group_size);
}

TEST_CASE("the hashes of a quorum rule on the wire do not depend on the core's capacity") {
  for (std::uint64_t voters = 1; voters <= max_group_size; ++voters)
    CHECK(hashes_in_appends<max_group_size>(voters) ==
          hashes_in_appends<largest_group_size>(voters));
}
