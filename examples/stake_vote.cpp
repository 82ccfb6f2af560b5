// 1,000 validators vote on a block. It needs more than two thirds of their stake.
#include <array>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "synod/quorum/value_tally.hpp"

// begin types
struct validator {
  std::string key;
  std::uint64_t stake = 0;
};
using validators = synod::electorate<validator, &validator::key, &validator::stake>;
using block_hash = std::array<std::uint8_t, 32>;
// end types

struct signed_vote {
  std::string key;
  block_hash block;
};

int main() {
  block_hash const proposal{0xaa};
  block_hash const fork{0xbb};
  std::vector<validator> list;
  std::vector<signed_vote> inbox{{"mallory", fork}};
  for (std::uint64_t i = 0; i < 1000; ++i) {
    list.push_back({"validator-" + std::to_string(i), i * 1'000'000'000'000});
    if (i % 10 == 1) continue;  // offline
    inbox.push_back({list.back().key, i % 10 == 2 ? fork : proposal});
    if (i % 100 == 3) inbox.push_back({list.back().key, proposal});  // delivered twice
    if (i % 250 == 4) inbox.push_back({list.back().key, fork});      // signs both blocks
  }

  // begin round
  auto const voters = validators::make(list, synod::more_than(2, 3)).value();  // once an epoch
  auto round = synod::tally_of<block_hash>(voters);                            // once a ballot
  for (auto const& [key, block] : inbox) {
    if (round.vote(key, block) == synod::vote_status::conflicting) {
      std::cout << key << " signed two blocks\n";
    }
    if (round.now() != synod::verdict::pending) break;
  }
  if (!round.winner()) return 1;
  auto const signers = round.supporters(*round.winner());  // a range of `validator const&`
  // end round

  std::uint64_t signed_stake = 0;
  for (validator const& signer : signers) signed_stake += signer.stake;
  std::cout << signers.size() << " validators signed, and " << round.dissenters().size()
            << " chose the fork\n";
  bool const is_certified = round.winner() == proposal &&
                            signed_stake == round.weight_for(proposal) &&
                            3 * signed_stake > 2 * voters.total_weight();
  return is_certified && round.conflicting().size() == 4 ? 0 : 1;
}
