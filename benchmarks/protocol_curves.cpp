// SPDX-License-Identifier: BSL-1.0
// What docs/benchmarks.md shows, as CSV: what, protocol, x, y. Whole replicas and
// registers run under virtual time (virtual_group.hpp), and what they send and write is
// counted; so every run prints the same.
//
// Of a group of N nodes, by the number of clients that write at the leader at once:
//   messages-N   that are sent for one write
//   syncs-N      of all disks, for one write
//   delays-N     message delays until the client hears, on disks that take no time
//   waits-N      syncs one after another until it hears, over a network that takes no time
//   away-N       delays-N of one client that asks another node
// In milliseconds, until a client hears:
//   latency      by percentile, of 5 nodes whose messages take 0.1 ms and mostly up to 2 ms more
//   writers      the longest within 10 seconds, by the number of nodes of 5 at which one client
//                each writes all the time
// In milliseconds, until a write is done again:
//   killed-N     by percent of the runs, since the process of the leader died
//   gone-N       the same, where its machine is gone and nobody is told
//   partition    the median, by who has lost whom (time_in). Negative: how many runs of a hundred
//                had no write within a minute
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "benchmarks/virtual_group.hpp"
#include "synod/paxos.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/raft.hpp"
#include "synod/store/memory_log.hpp"
#include "synod/zab.hpp"

namespace {

using bench::pace;
using bench::virtual_group;
using synod::duration;
using synod::instant;
using synod::microseconds;
using synod::milliseconds;
using synod::seconds;

using log_storage = synod::option::storage<synod::memory_log>;
struct by_raft : synod::raft::with<log_storage> {};
struct by_paxos : synod::paxos::with<log_storage> {};
struct by_two : synod::paxos::with<log_storage, synod::option::quorum<synod::writes_by<2>>> {};
struct by_zab : synod::zab::with<log_storage> {};

using raft = bench::log_node<synod::raft::core<by_raft>>;
using paxos = bench::log_node<synod::paxos::core<by_paxos>>;
using flexible_paxos = bench::log_node<synod::paxos::core<by_two>>;
using zab = bench::log_node<synod::zab::core<by_zab>>;
using caspaxos = bench::register_node;

constexpr duration unit = microseconds(10);  // short beside a heartbeat, which is counted too
constexpr pace only_messages{.transit = unit};
constexpr pace only_disks{.sync = unit};
constexpr pace local_network{
    .transit = microseconds(100), .spread = microseconds(50), .sync = milliseconds(1)};

double in_ms(duration d) { return static_cast<double>(d.ns) / 1e6; }

void print(std::string const& what, char const* protocol, double x, double y) {
  std::printf("%s,%s,%g,%.4g\n", what.c_str(), protocol, x, y);
}

// The time to the next write that is done: of clients that ask every node that leads, or, where
// there are no leaders, this one. None: a minute was not enough.
template <class Kind>
std::optional<duration> time_to_write(virtual_group<Kind>& group, std::size_t without_leader) {
  struct progress {
    bool done = false;
    std::vector<bool> asked;
  };
  auto const made = std::make_shared<progress>();
  made->asked.resize(group.size());
  instant const begin = group.now();
  while (!made->done) {
    for (std::size_t slot = 0; slot < group.size(); ++slot) {
      if (!Kind::has_leader && slot != without_leader) continue;
      if (!group.serves(slot)) made->asked[slot] = false;
      if (!group.serves(slot) || made->asked[slot]) continue;
      made->asked[slot] = true;
      group.write(slot, [made, slot, &group](bool done) {
        made->done |= done;
        if (!done) group.at(group.now() + milliseconds(1), [=] { made->asked[slot] = false; });
      });
    }
    if (!group.step(begin + seconds(60))) return std::nullopt;
  }
  return duration{group.now().ns - begin.ns};
}

template <class Kind>
std::size_t leader_of(virtual_group<Kind>& group) {
  if (!time_to_write(group, 0)) std::abort();
  std::size_t slot = 0;
  while (!group.serves(slot)) ++slot;
  return slot;
}

// A client that asks again as soon as it is answered, for as long as the group lives.
template <class Kind>
class busy_client {
 public:
  busy_client(virtual_group<Kind>& group, std::size_t slot, duration pause = {})
      : group_(group), slot_(slot), pause_(pause) {
    ask();
  }
  std::vector<duration> took;

 private:
  void ask() {
    group_.write(slot_, [this, since = group_.now()](bool) {
      took.push_back(duration{group_.now().ns - since.ns});
      if (pause_.ns == 0) return ask();
      group_.at(group_.now() + pause_, [this] { ask(); });
    });
  }

  virtual_group<Kind>& group_;
  std::size_t slot_;
  duration pause_;
};

struct cost {
  double messages = 0;
  double syncs = 0;
  double ns = 0;
};

// Of one write, where one client writes at each of these nodes.
template <class Kind>
cost cost_of(virtual_group<Kind>& group, std::vector<std::size_t> const& at, duration measured) {
  std::vector<std::unique_ptr<busy_client<Kind>>> clients;
  for (std::size_t const slot : at) {
    clients.push_back(std::make_unique<busy_client<Kind>>(group, slot));
  }
  auto const done = [&] {
    std::size_t all = 0;
    for (auto const& one : clients) all += one->took.size();
    return static_cast<double>(all);
  };
  group.run_until(group.now() + duration{measured.ns / 4});
  double const done_before = done();
  auto const messages = group.messages();
  auto const syncs = group.syncs();
  group.run_until(group.now() + measured);
  double const writes = done() - done_before;
  return {static_cast<double>(group.messages() - messages) / writes,
          static_cast<double>(group.syncs() - syncs) / writes,
          static_cast<double>(measured.ns * at.size()) / writes};
}

// On a network and disks like these, in the steady state.
template <class Kind>
cost steady_cost(std::size_t nodes, pace const& on, std::size_t clients, bool away = false) {
  virtual_group<Kind> group(nodes, on, 1);
  std::size_t const at = leader_of(group) + (away ? 1 : 0);
  return cost_of(group, std::vector(clients, at % nodes), milliseconds(50));
}

void print_cost(char const* protocol, std::size_t nodes, double clients, cost const& messages,
                cost const& disks) {
  std::string const of = "-" + std::to_string(nodes);
  print("messages" + of, protocol, clients, messages.messages);
  print("syncs" + of, protocol, clients, disks.syncs);
  print("delays" + of, protocol, clients, messages.ns / static_cast<double>(unit.ns));
  print("waits" + of, protocol, clients, disks.ns / static_cast<double>(unit.ns));
}

template <class Kind>
void costs(char const* protocol, std::size_t nodes) {
  for (std::size_t const clients : {std::size_t{1}, std::size_t{64}}) {
    print_cost(protocol, nodes, static_cast<double>(clients),
               steady_cost<Kind>(nodes, only_messages, clients),
               steady_cost<Kind>(nodes, only_disks, clients));
  }
  double const away = steady_cost<Kind>(nodes, only_messages, 1, true).ns;
  print("away-" + std::to_string(nodes), protocol, 1, away / static_cast<double>(unit.ns));
}

// A group that agrees once.
cost cost_of_a_decree(std::size_t nodes, pace const& on) {
  virtual_group<bench::decree_node> group(nodes, on, 1);
  duration const took = time_to_write(group, 0).value();
  group.run_until(group.now() + milliseconds(1));  // the others learn it
  return {static_cast<double>(group.messages()), static_cast<double>(group.syncs()),
          static_cast<double>(took.ns)};
}

template <class Kind>
void writers(char const* protocol) {
  for (std::size_t count = 1; count <= 5; ++count) {
    virtual_group<Kind> group(5, {.transit = local_network.transit, .spread = local_network.spread},
                              1);
    std::size_t const leader = leader_of(group);
    std::vector<std::unique_ptr<busy_client<Kind>>> clients;
    for (std::size_t i = 0; i < count; ++i) {
      clients.push_back(std::make_unique<busy_client<Kind>>(group, (leader + i) % 5));
    }
    group.run_until(group.now() + seconds(10));
    duration longest;
    for (auto const& one : clients) {
      longest = std::max(longest, *std::max_element(one->took.begin(), one->took.end()));
    }
    print("writers", protocol, static_cast<double>(count), in_ms(longest));
  }
}

template <class Kind>
void latencies(char const* protocol) {
  virtual_group<Kind> group(5, {.transit = microseconds(100), .spread = milliseconds(1)}, 1);
  busy_client client(group, leader_of(group));
  group.run_until(group.now() + seconds(100));
  std::vector<duration> took = client.took;
  std::sort(took.begin(), took.end());
  for (double const percent : {50.0, 60.0, 70.0, 80.0, 90.0, 95.0, 99.0, 99.9}) {
    auto const at = static_cast<std::size_t>(static_cast<double>(took.size()) * percent / 100);
    print("latency", protocol, percent, in_ms(took[at]));
  }
}

template <class Kind>
void deaths(char const* protocol, std::size_t nodes, bool told) {
  constexpr std::size_t runs = 1000;
  std::vector<double> took;
  for (std::uint64_t seed = 0; seed < runs; ++seed) {
    virtual_group<Kind> group(nodes, local_network, seed);
    std::size_t const leader = leader_of(group);
    busy_client const client(group, leader, milliseconds(10));
    group.run_until(group.now() + milliseconds(300) + duration{synod::mix64(seed) % 100'000'000});
    group.kill(leader, told);
    took.push_back(in_ms(time_to_write(group, (leader + 1) % nodes).value()));
  }
  std::sort(took.begin(), took.end());
  std::string const what = (told ? "killed-" : "gone-") + std::to_string(nodes);
  for (std::size_t percent = 0; percent <= 100; percent += 2) {
    print(what, protocol, static_cast<double>(percent), took[std::min(runs - 1, percent * 10)]);
  }
}

// The partial partitions of Ng, Haridi and Carbone, "Omni-Paxos: Breaking the Barriers of Partial
// Connectivity" (2023).
enum class partition { quorum_loss, constrained_election, chain };

template <class Kind>
std::optional<duration> time_in(partition which, std::uint64_t seed) {
  std::size_t const nodes = which == partition::chain ? 3 : 5;
  virtual_group<Kind> group(nodes, local_network, seed);
  std::size_t const leader = leader_of(group);
  std::size_t const center = (leader + 1) % nodes;
  busy_client const client(group, leader, milliseconds(10));
  group.run_until(group.now() + milliseconds(300));
  if (which == partition::constrained_election) {  // the center misses what is written meanwhile
    for (std::size_t other = 0; other < nodes; ++other) group.part(center, other);
    group.run_until(group.now() + milliseconds(50));
    group.kill(leader, false);
    for (std::size_t other = 0; other < nodes; ++other) group.join(center, other);
  }
  for (std::size_t a = 0; a < nodes; ++a) {
    for (std::size_t b = a + 1; b < nodes; ++b) {
      if (a != center && b != center) group.part(a, b);
    }
  }
  return time_to_write(group, center);
}

template <class Kind>
void partitions(char const* protocol) {
  constexpr std::size_t runs = 100;
  for (partition const which :
       {partition::quorum_loss, partition::constrained_election, partition::chain}) {
    std::vector<double> took;
    for (std::uint64_t seed = 0; seed < runs; ++seed) {
      if (auto const span = time_in<Kind>(which, seed)) took.push_back(in_ms(*span));
    }
    std::sort(took.begin(), took.end());
    auto const x = static_cast<double>(which);
    if (!took.empty()) print("partition", protocol, x, took[took.size() / 2]);
    if (took.size() != runs) {
      print("partition", protocol, x, -static_cast<double>(runs - took.size()));
    }
  }
}

template <class Kind>
void all_of(char const* protocol, std::vector<std::size_t> const& sizes = {3, 5}) {
  for (std::size_t const nodes : sizes) {
    costs<Kind>(protocol, nodes);
    deaths<Kind>(protocol, nodes, true);
    deaths<Kind>(protocol, nodes, false);
  }
  latencies<Kind>(protocol);
  writers<Kind>(protocol);
  partitions<Kind>(protocol);
}

}  // namespace

int main() {
  all_of<raft>("Raft");
  all_of<paxos>("Multi-Paxos");
  all_of<flexible_paxos>("Flexible Paxos", {5});  // of three, two are a majority
  all_of<zab>("Zab");
  all_of<caspaxos>("CASPaxos");
  for (std::size_t const nodes : {std::size_t{3}, std::size_t{5}}) {
    print_cost("Single-decree Paxos", nodes, 1, cost_of_a_decree(nodes, only_messages),
               cost_of_a_decree(nodes, only_disks));
  }
}
