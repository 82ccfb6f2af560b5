// The snippets of docs/service.md: a counter whose nodes agree by Paxos.
#include "synod/paxos.hpp"

#include <array>
#include <cstdint>
#include <iostream>
#include <span>

#include "synod/quorum/by_expression.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/quorum/expression.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/service.hpp"
#include "synod/store/memory_log.hpp"

struct add {
  int amount = 0;
};

struct counter {
  using calls = synod::calls<add>;
  int sum = 0;
  int apply(add const& more) { return sum += more.amount; }
};

// begin core
struct by_paxos : synod::paxos::with<synod::option::storage<synod::any_log>> {};
using paxos_counter = synod::service<counter, synod::paxos::core<by_paxos>>;
// end core

// begin flexible
// Two nodes commit, however many there are; all but one elect.
struct by_two : synod::paxos::with<synod::option::storage<synod::any_log>,
                                   synod::option::quorum<synod::writes_by<2>>> {};
// end flexible
static_assert(synod::log_protocol<synod::paxos::core<by_two>>);

// begin votes
// Node 1 has two votes, all others have one.
constexpr int votes(synod::node_id node) { return node.value == 1 ? 2 : 1; }

struct by_our_votes : synod::raft::with<synod::option::storage<synod::any_log>,
                                        synod::option::quorum<synod::by_votes<votes>>> {};
using counter_by_votes = synod::service<counter, synod::raft::core<by_our_votes>>;
// end votes

// begin sites
// Nodes 11, 12 and 13 stand in one site, 21 in another, 31 to 33 in a third.
constexpr auto site(synod::node_id node) { return node.value / 10; }
using two_sites = synod::option::quorum<synod::by_groups<site>>;
// end sites

// begin expression
constexpr auto n1 = synod::quorum_node<"1">;
constexpr auto n2 = synod::quorum_node<"2">;
constexpr auto n3 = synod::quorum_node<"3">;
constexpr auto first_and_another = n1 & (n2 | n3);
using by_nodes = synod::option::quorum<synod::by_expression<first_and_another>>;
// end expression

// begin rule
// Of an even number of voters half are enough, if the one with the lowest id is among them.
struct first_breaks_ties {
  static constexpr auto of(std::span<synod::node_id const> voters) noexcept {
    bool const even = voters.size() % 2 == 0;
    std::array<std::uint64_t, synod::max_group_size> votes{even ? 2u : 1u, 1, 1, 1, 1, 1, 1};
    return synod::weighted::make(std::span<std::uint64_t const>{votes}.first(voters.size()));
  }
};
// end rule
static_assert(first_breaks_ties::of(std::array<synod::node_id, 4>{{{1}, {2}, {3}, {4}}})
                  ->is_quorum(synod::voter_set::of_mask(0b0011)));

template <class Quorum>
struct raft_by : synod::raft::with<synod::option::storage<synod::any_log>, Quorum> {};
static_assert(synod::log_protocol<synod::raft::core<raft_by<two_sites>>>);
static_assert(synod::log_protocol<synod::raft::core<raft_by<by_nodes>>>);
static_assert(
    synod::log_protocol<synod::raft::core<raft_by<synod::option::quorum<first_breaks_ties>>>>);

bool found(synod::memory_log& log) {
  // begin observers
  std::array<synod::node_id, 3> const voters{{{1}, {2}, {3}}};
  synod::membership_change const observer{{4}, synod::role_change::learner};
  auto const who = synod::membership::make(voters).value().changed({&observer, 1});
  return who && log.bootstrap(*who);  // the same on all four
  // end observers
}

int main() {
  synod::memory_log log;
  if (!found(log)) return 1;
  // begin run
  paxos_counter machine{{.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  std::cout << machine.call(add{3}) << '\n';
  // end run
  counter_by_votes alone{{.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  return machine.call(add{4}).value() == 7 && alone.call(add{5}).value() == 5 ? 0 : 1;
}
