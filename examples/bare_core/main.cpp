// SPDX-License-Identifier: BSL-1.0
// docs/custom-policies.md: an election, a failover, a snapshot, restarts and a membership change.
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <map>
#include <utility>
#include <vector>

#include "host.hpp"
#include "synod/raft/check_messages.hpp"

namespace {

using tutorial::host;

void expect(bool holds, char const* what) {
  std::cout << (holds ? "ok: " : "FAILED: ") << what << '\n';
  if (!holds) std::exit(1);
}

// begin cluster
struct cluster {
  std::map<std::uint64_t, tutorial::disk> disks;
  std::map<std::uint64_t, host> hosts;  // erasing one is a crash
  std::vector<tutorial::packet> network;
  synod::instant now;

  void start(std::uint64_t id, bool joins = false) {
    auto const raft = disks[id].start<tutorial::core>({.self = {id}, .joins = joins}, now).value();
    hosts.insert_or_assign(id, host{&disks[id], &network, {id}, raft});
  }
  void run(synod::duration time) {
    for (synod::instant const end = now + time; now < end; now = now + synod::milliseconds(5)) {
      for (tutorial::packet const& each : std::exchange(network, {})) {
        if (hosts.contains(each.to.value)) hosts.at(each.to.value).receive(each, now);
      }
      for (auto& [id, node] : hosts) node.step(synod::timer_expired{}, now);
    }
  }
  // end cluster
  host& leader() {
    for (auto& [id, node] : hosts) {
      if (node.raft.leads()) return node;
    }
    std::abort();
  }
};

}  // namespace

int main() {
  using synod::seconds;
  // begin checks
  expect(static_cast<bool>(synod::raft::check_messages<tutorial::wire>()), "no field is lost");
  // end checks
  // begin election
  cluster group;
  synod::membership founders;
  for (std::uint64_t const id : {1U, 2U, 3U}) founders.add_voter({id});
  for (std::uint64_t const id : {1U, 2U, 3U}) {
    expect(group.disks[id].bootstrap(founders).has_value(), "the disk was empty");
    group.start(id);
  }
  group.hosts.at(1).step(synod::campaign_now{}, group.now);  // optional: saves a timeout
  group.run(synod::milliseconds(50));
  expect(group.hosts.at(1).propose("a", group.now).has_value(), "node 1 leads");
  group.run(seconds(1));
  expect(group.hosts.at(3).text == ">a", "the command is replicated");
  // end election

  // begin failover
  group.hosts.erase(1);
  group.run(seconds(10));
  group.leader().propose("b", group.now);
  group.run(seconds(1));
  group.leader().take_snapshot();
  group.start(1);  // the entries that it lacks are gone
  group.run(seconds(2));
  expect(group.disks[1].snapshot().has_value(), "node 1 has installed the new leader's snapshot");

  for (std::uint64_t const id : {1U, 2U, 3U}) group.start(id);
  group.run(seconds(10));
  for (auto const& [id, node] : group.hosts) expect(node.text == ">ab", "a restart loses nothing");
  // end failover

  // begin members
  group.start(4, true);
  synod::change_members change;
  change.changes.push_back({{4}, synod::role_change::voter});
  change.changes.push_back({{1}, synod::role_change::removed});
  expect(group.leader().step(change, group.now).has_value(), "the change is under way");
  group.run(seconds(10));
  expect(group.hosts.at(1).failure.code == synod::errc::removed, "node 1 has stopped");
  // end members
  group.hosts.erase(2);
  group.run(seconds(10));
  group.leader().propose("c", group.now);
  group.run(seconds(1));
  expect(group.hosts.at(4).text == ">abc", "nodes 3 and 4 are a majority");
}
