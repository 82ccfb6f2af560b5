// SPDX-License-Identifier: BSL-1.0
// A simulated run is recorded, and cores do the same once more.
#include "synod/sim/raft_trace.hpp"

#include <string>
#include <vector>

#include "tests/runtime/sim/protocols.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct kept_lines {
  static inline std::vector<std::string> all;
  static void line(std::string const& text) { all.push_back(text); }
};

struct traced_raft : changing_raft_observer<raft_trace::traced<simulated_raft>> {
  using core = traced_core<simulated_raft, kept_lines>;
};

}  // namespace

TEST_CASE("what cores did in a simulated run they do again, and a changed line is found") {
  static replica_model<traced_raft, adding> model;
  static sim simulator{model};
  kept_lines::all.clear();
  sim_setup setup;
  setup.seed = 3;
  REQUIRE_FALSE(simulator.run(setup).verdict.broken());
  std::vector<std::string> lines = kept_lines::all;
  REQUIRE(lines.size() > 1000);
  CHECK(replay<simulated_raft>(lines) == 0);

  std::size_t tried = 0;
  for (std::size_t i = 100; i < lines.size(); i += lines.size() / 50) {
    std::string const right = lines[i];
    if (right.find(" at ") != std::string::npos) continue;  // it was told something else
    lines[i].insert(lines[i].find(' ') + 1, "not ");
    CHECK(replay<simulated_raft>(lines) == i + 1);
    lines[i] = right;
    ++tried;
  }
  CHECK(tried > 10);

  std::size_t in_the_middle = lines.size() / 2;  // an effect: an event may have had none
  while (lines.at(in_the_middle).find(" sends ") == std::string::npos) ++in_the_middle;
  lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(in_the_middle));
  std::size_t const found = replay<simulated_raft>(lines);
  CHECK(found > in_the_middle);
  lines.resize(in_the_middle);
  lines.push_back("1 at noon");
  CHECK(replay<simulated_raft>(lines) == lines.size());
}

TEST_CASE("a traced core obeys its host's vetoes, and so does the replay") {
  struct vetoing_host : raft_trace::nobody {
    sized_memory_log<9> log{};
    bool campaigns = false;
    bool commits = false;
    sized_memory_log<9> const& storage() noexcept { return log; }
    void write(basic_log_batch<9> const& batch, write_id id) noexcept { log.write(batch, {}, id); }
    bool may_campaign() const noexcept { return campaigns; }
    bool may_commit() const noexcept { return commits; }
  } host;
  struct config : raft::with<option::storage<sized_memory_log<9>>, option::max_members<9>> {};
  using core = traced_core<config, kept_lines>;
  basic_membership<9> who;
  for (std::uint64_t id = 1; id <= 9; ++id) who.add_voter({id});
  for (auto& each : who.members) {
    each.learner = each.node != node_id{1};
    each.incoming = !each.learner;
  }
  REQUIRE(host.log.bootstrap(who));
  kept_lines::all.clear();
  core node = core::start({.self = {1}}, host.log.recover().value(), {}).value();
  instant now;
  auto const wait = [&] {
    now = now + seconds(3);
    node.step(timer_expired{}, now, host);
    while (auto const done = host.log.poll(now)) node.step(persisted{*done}, now, host);
  };
  wait();
  CHECK_FALSE(node.leads());
  host.campaigns = true;
  wait();
  REQUIRE(node.leads());
  CHECK(node.commit() == log_index{1});
  host.commits = true;
  node.step(core::commit_allowed{}, now, host);
  CHECK(node.commit() == log_index{2});
  CHECK(replay<config>(kept_lines::all) == 0);
}
