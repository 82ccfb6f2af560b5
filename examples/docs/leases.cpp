// SPDX-License-Identifier: BSL-1.0
// The code of docs/without-a-log.md about leases: a group of one.
#include "synod/election.hpp"

namespace election = synod::election;

struct alone {
  void send(synod::node_id, election::heartbeat const&) noexcept {}
};

int main() {
  synod::memory_record<synod::ballot> disk;
  synod::instant now;
  // begin lease
  election::options<> options{.self = {1}};
  options.who.add_voter({1});
  options.lease = synod::milliseconds(500);
  // end lease
  auto started = election::node<synod::memory_record<synod::ballot>, alone>::start(
      options, disk, alone{}, {}, now);
  auto node = std::move(started).value();
  int acted = 0;
  auto const act = [&] { ++acted; };
  for (int round = 0; round < 20; ++round) {
    now = *node.next_deadline();
    node.poll(now);
    // begin act
    auto const until = node.leads_until();
    if (until && now + synod::milliseconds(100) < *until) act();  // it takes at most 100 ms
    // end act
  }
  return acted > 0 && acted < 20 ? 0 : 1;
}
