// SPDX-License-Identifier: BSL-1.0
// Temporary electorates, and mistyped keys, weights, rules, values and votes.
#include <string>
#include <vector>

#include "synod/quorum/value_tally.hpp"

struct validator {
  std::string key;
  int stake = 0;
  double share = 0;
};
using validators = synod::electorate<validator, &validator::key, &validator::stake>;

void slips(std::vector<validator> const& list, validators const& voters, synod::flexible pair) {
#if SLIP == 1
  // expect: store the electorate in a variable
  synod::value_tally<int, validators> round{validators::make(list).value()};
#elif SLIP == 2
  // expect: store the electorate in a variable
  auto round = synod::tally_of<int>(*validators::make(list));
#elif SLIP == 3
  // expect: a key needs ==
  synod::electorate<validator> const* keyless = nullptr;
  keyless->size();
#elif SLIP == 4
  // expect: a weight must be an integer
  sizeof(synod::electorate<validator, &validator::key, &validator::share>);
#elif SLIP == 5
  // expect: pass the pair's reads\(\) or writes\(\)
  validators::make(list, pair);
#elif SLIP == 6
  // expect: the rule must be more_than
  validators::make(list, 2);
#elif SLIP == 7
  // expect: deleted
  // shows: use tally_of<Value>
  synod::tally_of(voters).vote("a", 7);
#elif SLIP == 8
  // expect: compared by address
  synod::tally_of<char const*>(voters);
#elif SLIP == 9
  // expect: identify a voter by its key
  voters.contains(7);
#elif SLIP == 10
  // expect: Voters must be from 1 to 65535
  synod::plurality<2, 100'000> election;
#else
  synod::value_tally<int, validators> const round{voters};
  static_cast<void>(validators::make(list, pair.reads()));
  synod::tally_of(voters).vote("a", true);
#endif
}
