// The snippets of docs/without-a-log.md: two proposers, three acceptors, and what may go wrong
// between them.
#include <array>
#include <iostream>
#include <string>

#include "synod/paxos/single_decree.hpp"

// begin round
using colour = std::string;
std::array<synod::paxos::acceptor<colour>, 3> acceptors;
synod::paxos::learner<colour> learner{3};

// One attempt that reaches only the acceptors `first` and `second`. True: a value is chosen.
bool propose(colour const& wanted, synod::paxos::proposal_number number, std::size_t first,
             std::size_t second) {
  synod::paxos::proposer<colour> proposer{number, 3};
  for (std::size_t const i : {first, second}) {
    if (acceptors[i].prepare(number)) proposer.promised(i, number, acceptors[i].accepted);
  }
  if (!proposer.may_propose()) return false;

  synod::paxos::proposal<colour> const proposal = proposer.propose(wanted);
  bool is_chosen = false;
  for (std::size_t const i : {first, second}) {
    if (acceptors[i].accept(proposal)) is_chosen = learner.accepted(i, proposal);
  }
  return is_chosen;
}
// end round

int main() {
  // begin run
  propose("red", {.round = 1, .proposer = {1}}, 0, 1);    // chosen
  propose("green", {.round = 2, .proposer = {2}}, 1, 2);  // finds red, and proposes that
  std::cout << learner.latest().value << '\n';            // red
  // end run
  return learner.latest().value == "red" ? 0 : 1;
}
