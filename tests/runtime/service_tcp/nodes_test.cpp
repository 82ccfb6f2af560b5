// SPDX-License-Identifier: BSL-1.0
// A service whose nodes are replaced while it is called.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "synod/adapters/asio/recover.hpp"
#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/text.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;

namespace {

using test::eventually;
using test::upgrade::add;
using total = test::upgrade::sum;
using counter = test::upgrade::first_program;  // each further machine compiles a further node

/// Nodes by their ids, each with its address; what they hold in memory is gone with them.
class changing_service {
 public:
  std::string data;  ///< where the nodes that start next have their directories; empty: in memory
  std::map<std::uint64_t, std::string> roles;  ///< what follows their addresses
  duration election_timeout = milliseconds(100);
  decltype(service_options::events) events;

  std::string list(std::vector<std::uint64_t> const& ids) {
    std::string all;
    for (std::uint64_t const id : ids) {
      all += (all.empty() ? "" : ",") + std::to_string(id) + "=" + address(peers_, id) + roles[id];
    }
    return all;
  }
  service_options options(std::uint64_t id, std::vector<std::uint64_t> const& all,
                          bool joins = false, std::uint64_t replaces = 0) {
    service_options o;
    o.id = id;
    o.peers = list(all);
    o.clients = address(client_addresses_, id);
    o.joins = joins;
    o.replaces = replaces;
    o.data = data.empty() ? in_memory : directory(id);
    o.call_timeout = test::hang_guard();
    o.election_timeout = election_timeout;
    o.snapshot_entries = 500;
    o.events = events;
    o.bootstrap = bootstrap_policy::majority;  // tests start some nodes late
    return o;
  }
  service<counter>& start(std::uint64_t id, std::vector<std::uint64_t> const& all,
                          bool joins = false, std::uint64_t replaces = 0) {
    nodes_[id] = std::make_unique<service<counter>>(options(id, all, joins, replaces));
    return *nodes_[id];
  }
  std::string directory(std::uint64_t id) const { return data + "/" + std::to_string(id); }
  service<counter>& operator[](std::uint64_t id) { return *nodes_.at(id); }
  void lose(std::uint64_t id) { nodes_.erase(id); }
  /// Another address from its next start on.
  void move(std::uint64_t id) { peers_.erase(id); }
  /// The client addresses of all nodes, also of those that are not there.
  client_options clients() {
    client_options o;
    for (std::uint64_t id = 1; id <= 6; ++id) {
      o.servers += (id == 1 ? "" : ",") + address(client_addresses_, id);
    }
    o.call_timeout = test::hang_guard();
    o.events = {};
    return o;
  }

  /// Waits until a node says that the service is of these; gives what it said last.
  std::string members(std::uint64_t at, std::string const& expected) {
    std::string last;
    eventually([&] { return (last = to_text(nodes_.at(at)->metrics().members)) == expected; });
    return last;
  }
  std::string address_of(std::uint64_t id) { return address(peers_, id); }
  any_log open_log(std::uint64_t id) const {
    std::string why;
    any_log log = adapters::open_data(directory(id), {"synod", {id}, 0, {}}, why);
    REQUIRE(log);
    return log;
  }
  void leave_alone(std::uint64_t id) {
    any_log log = open_log(id);
    CHECK(go_on_alone(log, {id}, address_of(id), adapters::random_bits()).code == errc::ok);
  }
  bool fails(std::uint64_t id, std::string const& cause) {
    return eventually([&] { return nodes_.at(id)->failure().find(cause) != std::string::npos; });
  }
  bool knows_of_removal(std::uint64_t id) {
    return eventually(
        [&] { return nodes_.at(id)->failure().ends_with("this node was removed from its group"); });
  }
  bool comes_to_lead(std::uint64_t id) {
    return eventually([&] { return nodes_.at(id)->metrics().who_leads.leads; });
  }
  /// Starts them, and waits until they know each other's version.
  void found(std::vector<std::uint64_t> const& ids) {
    for (std::uint64_t const id : ids) start(id, ids);
    REQUIRE(eventually([&] { return nodes_.at(ids[0])->metrics().protocol == protocol_version; }));
  }

 private:
  static std::string address(std::map<std::uint64_t, std::string>& all, std::uint64_t id) {
    std::string& at = all[id];
    if (at.empty()) at = "127.0.0.1:" + std::to_string(peers::free_port());
    return at;
  }

  std::map<std::uint64_t, std::string> peers_, client_addresses_;
  std::map<std::uint64_t, std::unique_ptr<service<counter>>> nodes_;
};

/// Nodes 1 to 3, of which 4 replaces the last.
void found_and_change(changing_service& group) {
  for (std::uint64_t const id : {1u, 2u, 3u}) group.start(id, {1, 2, 3});
  group.start(4, {1, 2, 4}, true);
  group[1].change_nodes(group.list({1, 2, 4}));
  for (std::uint64_t const id : {1u, 2u, 4u})
    REQUIRE(group.members(id, "voters 1 2 4") == "voters 1 2 4");
}

/// Node 1, and node 2, of which only the log tells it.
void found_and_join(changing_service& group) {
  group.found({1});
  group.start(2, {1, 2}, true);
  REQUIRE(group.members(2, "voters 1 2") == "voters 1 2");
}

}  // namespace

TEST_CASE("every node is replaced while clients call, and no call fails", "[service][nodes]") {
  changing_service group;
  for (std::uint64_t const id : {1u, 2u, 3u}) group.start(id, {1, 2, 3});
  REQUIRE(group[1].call(add{1}).done());

  client<counter> outside{group.clients()};
  std::atomic<bool> goes_on{true};
  std::atomic<std::int64_t> done{1}, failed{0};
  std::thread caller([&] {
    while (goes_on) ++(outside.call(add{1}).done() ? done : failed);
  });

  std::vector<std::uint64_t> now{1, 2, 3};
  for (std::uint64_t const next : {4u, 5u, 6u}) {
    std::uint64_t const old = next - 3;
    if (old == 3) group.lose(old);  // its disk, too
    now.erase(now.begin());
    now.push_back(next);
    group.start(next, now, true);
    group[next - 1].change_nodes(group.list(now));
    std::string voters = "voters";
    for (std::uint64_t const id : now) voters += " " + std::to_string(id);
    CHECK(group.members(next, voters) == voters);
    // It learns that from a node that it knows, so before those are replaced too.
    if (old != 3) CHECK(group.knows_of_removal(old));
    for (std::int64_t const before = done + failed; done + failed < before + 5;) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  goes_on = false;
  caller.join();
  CHECK(failed == 0);
  CHECK(group[4].call(total{}).value() == done);
  CHECK(group[6].call(total{}).value() == done);
}

TEST_CASE("a node that was down while the others were replaced finds those it does not know",
          "[service][nodes]") {
  test::scratch_directory disk;
  changing_service group;
  for (std::uint64_t const id : {1u, 3u}) group.start(id, {1, 2, 3});
  group.data = disk.log();
  group.start(2, {1, 2, 3});
  group.data.clear();
  REQUIRE(group[2].call(add{1}).done());
  group.lose(2);

  for (std::uint64_t const id : {4u, 5u}) group.start(id, {2, 4, 5}, true);
  group[1].change_nodes(group.list({2, 4, 5}));
  REQUIRE(group.members(4, "voters 2 4 5") == "voters 2 4 5");
  for (std::uint64_t const id : {1u, 3u}) group.lose(id);

  group.data = disk.log();
  group.start(2, {1, 2, 3});
  CHECK(group.members(2, "voters 2 4 5") == "voters 2 4 5");
  CHECK(group[2].call(add{1}).value() == 2);
}

TEST_CASE("who was founded beside a service is not let in, also once its nodes have changed",
          "[service][nodes]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  found_and_change(group);
  group.lose(1);

  // Two new nodes with node 1 on their list, and `joins` forgotten: a service of their own.
  for (int terms = 0; terms < 5; ++terms) {
    for (std::uint64_t const id : {5u, 6u}) group.start(id, {1, 5, 6});
    for (int i = 0; i < 20; ++i) REQUIRE(group[5].call(add{1000}).done());
    for (std::uint64_t const id : {5u, 6u}) group.lose(id);
  }
  for (std::uint64_t const id : {5u, 6u}) group.start(id, {1, 5, 6});
  REQUIRE(group[5].call(add{1000}).done());

  group.start(1, {1, 2, 3});
  for (int i = 0; i < 100; ++i) REQUIRE(group[1].call(add{1}).done());
  for (std::uint64_t const id : {1u, 2u, 4u}) CHECK(group[id].call(total{}).value() == 100);
}

TEST_CASE("who was founded beside a service stops, and does not start again on that log",
          "[service][nodes]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  for (std::uint64_t const id : {1u, 2u, 3u}) group.start(id, {1, 2, 3});
  REQUIRE(group[1].call(add{1}).done());
  group.start(5, {1, 5, 6});  // `joins` forgotten
  eventually([&] { return !group[5].failure().empty(); });
  CHECK(group[5].failure().find("with `joins`") != std::string::npos);
  group.lose(5);
  for (bool const joins : {false, true}) {
    try {
      group.start(5, {1, 5, 6}, joins);
      FAIL("it starts again");
    } catch (service_error const& why) {
      CHECK(std::string{why.what()}.find("Remove it") != std::string::npos);
    }
  }
}

TEST_CASE("a number comes back with another disk once its node has left", "[service][nodes]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  found_and_change(group);
  group.lose(3);
  for (std::uint64_t const id : {1u, 2u, 4u}) {  // who is still connected is held to its old disk
    REQUIRE(eventually([&] { return group[id].metrics().connected == 2; }));
  }
  std::filesystem::remove_all(group.directory(3));
  group.start(3, {1, 2, 3, 4}, true);
  group[1].change_nodes(group.list({1, 2, 3, 4}));
  REQUIRE(group.members(3, "voters 1 2 3 4") == "voters 1 2 3 4");
  for (std::uint64_t const id : {1u, 2u, 4u}) {
    CHECK(eventually([&] { return group[id].metrics().connected == 3; }));
  }
  group.lose(4);
  CHECK(group[3].call(add{1}).done());
}

TEST_CASE("a clean stop leaves a snapshot, and no command for the next start", "[service]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  group.start(1, {1});
  REQUIRE(group[1].call(add{7}).done());
  log_index const written = group[1].last_index();
  REQUIRE(written > log_index{1});
  group.lose(1);
  {
    std::string why;
    any_log const log = adapters::open_data(group.directory(1), {"synod", {1}, 0, {}}, why);
    REQUIRE(log);
    REQUIRE(log.snapshot());
    CHECK(log.snapshot()->at.index >= written);  // the stop may log the time after it
  }
  group.start(1, {1});
  CHECK(group[1].call(total{}).value() == 7);
}

TEST_CASE("nodes that have moved find each other, also where the log has their old addresses",
          "[service][nodes]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  found_and_change(group);
  REQUIRE(group[1].call(add{1}).done());
  for (std::uint64_t const id : {1u, 2u, 3u, 4u}) group.lose(id);
  for (std::uint64_t const id : {1u, 2u, 4u}) group.move(id);
  for (std::uint64_t const id : {1u, 2u, 4u}) group.start(id, {1, 2, 4});
  CHECK(group[4].call(add{1}).value() == 2);
}

TEST_CASE("one of three goes on alone where the other disks are lost, and gets others again",
          "[service][nodes][OP21]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  for (std::uint64_t const id : {1u, 2u, 3u}) group.start(id, {1, 2, 3});
  for (int i = 0; i < 10; ++i) REQUIRE(group[1].call(add{1}).done());
  // A follower may get the response before the entry.
  log_index last;
  for (std::uint64_t const id : {1u, 2u, 3u}) {
    REQUIRE(group[id].call(total{}).done());  // `metrics` lag by a turn
    last = std::max(last, group[id].metrics().committed);
  }
  REQUIRE(eventually([&] { return group[1].metrics().applied >= last; }));
  for (std::uint64_t const id : {1u, 2u, 3u}) group.lose(id);

  group.leave_alone(1);
  group.start(1, {1});
  CHECK(group[1].call(total{}).value() == 10);

  // The old ones stop, though they are a majority of what was.
  for (std::uint64_t const id : {2u, 3u}) group.start(id, {1, 2, 3});
  for (std::uint64_t const id : {2u, 3u}) CHECK(group.fails(id, "serves a restored or recovered"));
  for (int i = 0; i < 100; ++i) REQUIRE(group[1].call(add{1}).done());
  CHECK(to_text(group[1].metrics().members) == "voters 1");
  for (std::uint64_t const id : {2u, 3u}) group.lose(id);

  for (std::uint64_t const id : {4u, 5u}) group.start(id, {1, 4, 5}, true);
  group[1].change_nodes(group.list({1, 4, 5}));
  CHECK(group.members(5, "voters 1 4 5") == "voters 1 4 5");
  CHECK(group[5].call(total{}).value() == 110);
}

TEST_CASE("a plan for a service waits for the others to stop, and keeps the best log",
          "[service][nodes]") {
  namespace plans = synod::runtime;
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  group.found({1, 2, 3});
  group.lose(1);
  REQUIRE(group[2].call(add{7}).done());  // with two nodes left, both have it
  auto const before = group[2].call(total{}).value();
  group.lose(2);

  std::string const file = group.data + "/file";
  std::vector<plans::survivor_report> reports;
  for (std::uint64_t const id : {1u, 2u}) {
    collect_recovery_report(group.options(id, {1, 2, 3}), file);
    reports.push_back(plans::read_recovery_file<plans::survivor_report>(file));
  }
  plans::survivor_plan plan;
  REQUIRE_FALSE(plans::survivor_planner{}.run(reports, {{3}}, 1'000'000, plan));
  REQUIRE(plan.keeper == node_id{2});
  plans::write_recovery_file(file + "-plan", plan);
  auto const apply = [&](std::uint64_t id) {
    apply_recovery_plan(group.options(id, {id}), file + "-plan");
  };
  CHECK_THROWS_AS(apply(2), service_error);  // node 3 still runs
  CHECK_THROWS_AS(cancel_recovery(group.options(2, {2})), service_error);
  group.lose(3);
  for (std::uint64_t const id : {1u, 2u}) apply(id);
  CHECK_THROWS_AS(group.start(1, {1, 2, 3}), service_error);
  CHECK(group.start(2, {2}).call(total{}).value() == before);
}

TEST_CASE("a plan prefers a committed entry to a later term", "[service][nodes]") {
  namespace plans = synod::runtime;
  auto const report = [](std::uint64_t id, plans::term_end last, std::uint64_t commit) {
    return plans::survivor_report{"c", {id}, id, "", "0", 4, {{}, {1, 2}, last}, commit, 0, {}, ""};
  };
  // Figure 8 of the Raft paper: a leader of term 4 has committed the entry of term 2.
  std::vector reports{report(1, {3, 3}, 2), report(2, {2, 3}, 3)};
  auto const keeper = [&] {
    plans::survivor_plan plan;
    return plans::survivor_planner{}.run(reports, {}, 1000, plan) ? 0 : plan.keeper.value;
  };
  CHECK(keeper() == 2);
  reports[1].commit = 2;
  CHECK(keeper() == 1);
  reports[0].has_diverged = true;
  CHECK(keeper() == 0);
  reports[0].has_diverged = false;
  reports[0].commit = reports[1].commit = 3;
  CHECK(keeper() == 0);
}

TEST_CASE("who goes on alone drops a change that was under way", "[service][nodes][OP21][OM07]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  REQUIRE(group.start(1, {1}).call(add{1}).done());
  group.lose(1);
  {
    any_log log = group.open_log(1);
    auto const held = log.recover().value();
    log_index const last = held.runs.empty() ? held.base.index : held.runs.back().last;
    log_position const at{next(last), raft::term_and_vote::of(held.hard).term};
    log_batch uncommitted;
    uncommitted.hard = held.hard;
    uncommitted.entries = entry_run{at, at.index, entry_kind::configuration};
    uncommitted.who = held.configurations.back().who;
    uncommitted.who->add_voter({2});
    log.write(uncommitted, {}, {held.life, 1});
    REQUIRE(log.sync().code == errc::ok);
  }
  group.leave_alone(1);
  REQUIRE(to_text(group.open_log(1).recover()->configurations.back().who) == "voters 1");
  CHECK(group.start(1, {1}).call(add{1}).value() == 2);
}

TEST_CASE("a leader that stops hands over first", "[service][nodes][OP8]") {
  changing_service group;
  group.election_timeout = seconds(3);
  found_and_join(group);
  leadership before;
  REQUIRE(eventually([&] { return (before = group[1].metrics().who_leads).leader.has_value(); }));
  std::uint64_t const other = before.leads ? 2 : 1;
  REQUIRE(group[other].call(add{1}).done());  // it has caught up
  group.lose(3 - other);
  // One of two wins no pre-vote: it enters a new term only where it is told to.
  CHECK(eventually([&] { return group[other].metrics().who_leads.ballot > before.ballot; }));
}

TEST_CASE("a command is not done, rather than unknown, at a leader that has lost its connections",
          "[service][nodes][OP7][appends_when_cut_off]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  group.election_timeout = seconds(3);
  found_and_join(group);
  REQUIRE(group[1].call(add{1}).done());
  group.lose(2);
  REQUIRE(eventually([&] { return group[1].metrics().connected == 0; }));
  REQUIRE(group[1].within(milliseconds(200)).call(add{10}).status() == call_status::timed_out);
  group.start(2, {1, 2}, true);
  CHECK(group[1].within(seconds(60)).call(add{1}).value() == 2);
}

TEST_CASE("a call whose deadline has passed is not made", "[service][nodes]") {
  changing_service group;
  found_and_join(group);
  CHECK(group[1].within(std::chrono::hours::max()).call(add{1}).value() == 1);
  CHECK(group[1].within(std::chrono::seconds(-1)).call(add{10}).status() == call_status::timed_out);
  CHECK(group[2].within(seconds(0)).submit(add{10}).get().status() == call_status::timed_out);
  CHECK(group[2].call(add{1}).value() == 2);
}

TEST_CASE("seven nodes with the largest numbers know each other", "[service][nodes]") {
  changing_service group;
  std::vector<std::uint64_t> all;
  for (std::uint64_t i = 0; i < 7; ++i) all.push_back(999'999'999'999'999'990 + i);
  for (std::uint64_t const id : all) group.start(id, all);
  CHECK(group[all[3]].call(add{1}).done());
}

TEST_CASE("a newcomer that never comes holds nobody up, and can be named out again",
          "[service][nodes][OP17]") {
  changing_service group;
  for (std::uint64_t const id : {1u, 2u, 3u}) group.start(id, {1, 2, 3});
  client<counter> outside{group.clients()};
  REQUIRE(outside.call(add{1}).done());
  outside.change_nodes(group.list({1, 2, 9}));
  CHECK(group.members(1, "voters 1 2 3, joining 9, leaving 3") ==
        "voters 1 2 3, joining 9, leaving 3");
  CHECK(outside.call(add{1}).done());
  outside.change_nodes(group.list({1, 2, 3}));
  CHECK(group.members(1, "voters 1 2 3") == "voters 1 2 3");
  CHECK(outside.call(total{}).value() == 2);
  CHECK_THROWS_AS(outside.change_nodes("1=a"), service_error);
  // It is in the log when the call returns, also where the program ends then.
  client<counter>{group.clients()}.change_nodes(group.list({1, 2, 3, 8}));
  CHECK(group.members(2, "voters 1 2 3, joining 8") == "voters 1 2 3, joining 8");
  outside.stop();
  CHECK_THROWS_WITH(outside.change_nodes(group.list({1, 2, 3})), "nodes: the service has stopped");
}

TEST_CASE("others join and replace while a newcomer is absent, which is reported",
          "[service][nodes][OP18][waits_for_absent_newcomers]") {
  std::atomic<bool> is_reported{false};
  changing_service group;
  group.events = [&](std::string_view line) {
    if (line.find("joining node 9=") != line.npos) is_reported = true;
  };
  group.found({1, 2, 3});
  group[1].change_nodes(group.list({1, 2, 3, 9}));
  CHECK(eventually([&] { return is_reported.load(); }));
  group.lose(3);
  group.start(4, {1, 4}, false, 3);
  REQUIRE(group.members(4, "voters 1 2 4, joining 9") == "voters 1 2 4, joining 9");
  group.start(5, {1, 5}, true);
  REQUIRE(group.members(5, "voters 1 2 4 5, joining 9") == "voters 1 2 4 5, joining 9");
  group.start(9, {1, 9}, true);
  CHECK(group.members(9, "voters 1 2 4 5 9") == "voters 1 2 4 5 9");
}

TEST_CASE("newcomers join and replace by themselves, at once, each knowing one node",
          "[service][nodes][OP16][OP17]") {
  changing_service group;
  group.found({1, 2, 3});
  REQUIRE(group[1].call(add{7}).done());
  group.lose(3);
  group.start(4, {1, 4}, false, 3);
  group.start(5, {2, 5}, true);
  group.start(6, {2, 6}, true);
  for (std::uint64_t const id : {4u, 5u, 6u}) {
    CHECK(group.members(id, "voters 1 2 4 5 6") == "voters 1 2 4 5 6");
    CHECK(group[id].call(total{}).value() == 7);
  }
}

TEST_CASE("a node that has joined, and lost its disk, does not come back under its number",
          "[service][nodes][S09]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  found_and_join(group);
  for (std::uint64_t const id : {1u, 2u}) group.lose(id);
  std::filesystem::remove_all(group.directory(2));
  group.start(1, {1});
  group.start(2, {1, 2}, true);
  CHECK(!group[1].within(seconds(1)).call(add{1}).done());
  CHECK(group[1].metrics().connected == 0);
}

TEST_CASE("a disk is forgotten only where its node has left, and comes back without it",
          "[service][nodes][S09][forgets_disks_of_newcomers]") {
  any_log log{std::make_shared<memory_disk>(1)};
  node_id const peer{2};
  log.put_note(incarnation_note(peer), "77");
  CHECK_FALSE(runtime::note_arrival(log, peer, false));  // a newcomer whose connection broke
  runtime::note_departure(log, peer);
  CHECK_FALSE(runtime::note_arrival(log, peer, true));
  CHECK_FALSE(runtime::note_arrival(log, peer, false));
  runtime::note_departure(log, peer);
  CHECK(runtime::noted_incarnation(log, peer) == 77u);
  CHECK(runtime::note_arrival(log, peer, false));
  CHECK_FALSE(runtime::noted_incarnation(log, peer));

  runtime::note_departure(log, peer);  // and only then it is met
  CHECK_FALSE(runtime::noted_incarnation(log, peer));
  REQUIRE(runtime::note_incarnation(log, peer, 78).code == errc::ok);
  CHECK(runtime::noted_incarnation(log, peer) == 78u);
  CHECK(runtime::note_arrival(log, peer, false));
  CHECK_FALSE(runtime::noted_incarnation(log, peer));
}

TEST_CASE("a newcomer for whom the list has no room is told so", "[service][nodes]") {
  runtime::node_list nodes;
  auto const add_node = [&](std::uint16_t id) {
    return synod::runtime::amend(nodes, adapters::peer_location{{id}, {std::string(240, 'h'), id}},
                                 {})
        .value_or("");
  };
  for (std::uint16_t id = 1; id <= 4; ++id) REQUIRE(add_node(id) == "");
  CHECK(add_node(5) == "the list of nodes would be longer than 1024 bytes");
  CHECK(nodes.size() == 4);
}

TEST_CASE("who was removed stays out, also when it is started again to join",
          "[service][nodes][OP19][the_removed_ask_to_join][OM08]") {
  test::scratch_directory disks;
  changing_service group;
  group.found({1, 2});
  group.data = disks.log();
  group.roles[3] = GENERATE("", "/learner");
  group.start(3, {1, 2, 3}, true);
  std::string const joined = group.roles[3].empty() ? "voters 1 2 3" : "voters 1 2, learners 3";
  REQUIRE(group.members(3, joined) == joined);  // before that, it would not learn of a removal
  group[1].change_nodes(group.list({1, 2}));
  REQUIRE(group.knows_of_removal(3));
  group.lose(3);
  group.start(3, {1, 2, 3}, true);
  REQUIRE(group.knows_of_removal(3));
  CHECK(group.members(1, "voters 1 2") == "voters 1 2");
}

TEST_CASE("a learner serves calls without a vote, and changes places with the leader",
          "[service][nodes][OP18]") {
  changing_service group;
  group.roles = {{2, "/learner"}, {3, "/learner"}};
  group.found({1, 2, 3});
  CHECK(group[2].call(add{1}).value() == 1);
  group.roles = {{1, "/learner"}, {3, "/learner"}};
  group[3].change_nodes(group.list({1, 2, 3}));
  REQUIRE(group.members(3, "voters 2, learners 1 3") == "voters 2, learners 1 3");
  CHECK(group[1].call(add{1}).value() == 2);
  for (std::uint64_t const id : {1u, 3u}) group.lose(id);
  CHECK(group[2].call(add{1}).value() == 3);
}

TEST_CASE("the node of the highest priority that runs leads", "[service][nodes]") {
  changing_service group;
  group.found({1, 2, 3});
  for (std::uint64_t const first : {1u, 2u, 3u}) {
    group.roles = {{first, "/priority=2"}, {first == 2 ? 1 : 2, "/priority=1"}};
    group[1].change_nodes(group.list({1, 2, 3}));
    CHECK(group.comes_to_lead(first));
  }
  group.lose(3);
  CHECK(group.comes_to_lead(2));
}

TEST_CASE("roles can be set while an initial node has never run", "[service][nodes][OP31]") {
  changing_service group;
  for (std::uint64_t const id : {1u, 2u}) group.start(id, {1, 2, 3});
  group.roles[1] = "/priority=1";
  CHECK_NOTHROW(group[1].change_nodes(group.list({1, 2, 3})));
}

TEST_CASE("the second restore of a backup stops the nodes of the first", "[service][nodes][OP21]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  group.found({1});
  group.lose(1);
  std::filesystem::copy(group.directory(1), group.directory(9));
  group.leave_alone(1);
  group.start(1, {1});
  for (std::uint64_t const id : {2u, 3u}) group.start(id, {1, id}, true);
  REQUIRE(group.members(3, "voters 1 2 3") == "voters 1 2 3");
  group.lose(1);
  REQUIRE(group[2].call(add{100}).done());
  for (std::uint64_t const id : {2u, 3u}) group.lose(id);

  std::filesystem::remove_all(group.directory(1));
  std::filesystem::rename(group.directory(9), group.directory(1));
  group.leave_alone(1);
  REQUIRE(group.start(1, {1}).call(add{1}).done());
  for (std::uint64_t const id : {2u, 3u}) group.start(id, {1, id}, true);
  for (std::uint64_t const id : {2u, 3u}) CHECK(group.fails(id, "serves a restored or recovered"));
  CHECK(group[1].metrics().connected == 0);
  CHECK(group[1].call(total{}).value() == 1);
}

TEST_CASE("a founder that comes back with an empty disk stops",
          "[G7][pitfall-8][ZP36][service][nodes][S09]") {
  changing_service group;
  group.found({1, 2});
  group.lose(2);
  group.start(2, {1, 2});
  CHECK(eventually([&] { return group[2].failure().starts_with("data: another disk"); }));
}

TEST_CASE("wrong addresses in the log do not keep nodes apart",
          "[service][nodes][OP17][wrong_addresses_part_nodes]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  found_and_join(group);
  group[1].change_nodes("1=127.0.0.1:1,2=127.0.0.1:2");
  for (std::uint64_t const id : {1u, 2u}) group.lose(id);
  group.start(1, {1});
  group.start(2, {1, 2}, true);
  CHECK(group[2].call(add{1}).done());
}

TEST_CASE("nodes whose addresses were mixed up in the log meet again by their own lists",
          "[service][nodes][refusals_keep_the_address]") {
  test::scratch_directory disks;
  changing_service group;
  group.data = disks.log();
  for (std::uint64_t const id : {1u, 2u}) group.start(id, {1, 2});
  group[1].change_nodes("1=" + group.address_of(2) + ",2=" + group.address_of(1));
  for (std::uint64_t const id : {1u, 2u}) REQUIRE(group[id].call(add{1}).done());
  for (std::uint64_t const id : {1u, 2u}) group.lose(id);
  for (std::uint64_t const id : {1u, 2u}) group.start(id, {1, 2});
  CHECK(group[2].call(add{1}).done());
}
