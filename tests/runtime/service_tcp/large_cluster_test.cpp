// SPDX-License-Identifier: BSL-1.0
// Services of more than seven nodes, and logs with a larger capacity.
#include <map>
#include <memory>
#include <string>

#include "synod/adapters/files/file_log.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;

namespace {

using test::eventually;
using test::upgrade::add;
using test::upgrade::sum;
using counter = test::upgrade::first_program;

struct many_nodes {
  std::map<std::size_t, std::string> addresses;
  std::map<std::size_t, std::unique_ptr<service<counter>>> running;

  std::string list(std::size_t voters, std::size_t all) {
    std::string text;
    for (std::size_t id = 1; id <= all; ++id) {
      if (!addresses.contains(id))
        addresses[id] = "127.0.0.1:" + std::to_string(peers::free_port());
      text += (id == 1 ? "" : ",") + std::to_string(id) + "=" + addresses[id] +
              (id > voters ? "/learner" : "");
    }
    return text;
  }
  service_options options(std::size_t id, std::size_t voters, std::size_t all) {
    return {.id = id,
            .peers = list(voters, all),
            .data = in_memory,
            .call_timeout = test::hang_guard(),
            .events = {}};
  }
  service<counter>& start(service_options const& chosen) {
    return *(running[chosen.id] = std::make_unique<service<counter>>(chosen));
  }
};

}  // namespace

TEST_CASE("three voters serve with twelve learners, and a sixteenth node joins") {
  many_nodes cluster;
  for (std::size_t id = 1; id <= 15; ++id) cluster.start(cluster.options(id, 3, 15));
  REQUIRE(cluster.running[15]->call(add{5}));
  for (auto const& [id, node] : cluster.running) CHECK(node->call(sum{}).value() == 5);
  service_options joining = cluster.options(16, 3, 16);
  joining.joins = true;
  CHECK(cluster.start(joining).call(sum{}).value() == 5);
  CHECK_THROWS_WITH(cluster.running[1]->change_nodes(cluster.list(3, 17)),
                    "nodes: more than 16 nodes");
}

TEST_CASE("a voter of seven is replaced") {
  many_nodes cluster;
  for (std::size_t id = 1; id <= 7; ++id) cluster.start(cluster.options(id, 7, 7));
  REQUIRE(cluster.running[1]->call(add{5}));
  service_options joining = cluster.options(8, 8, 8);
  joining.replaces = 7;
  service<counter>& newcomer = cluster.start(joining);
  CHECK(eventually([&] {
    auto const now = newcomer.metrics().members;
    return now.all_vote() && now.members.size() == 7 && now.find({8}) != nullptr;
  }));
  CHECK(newcomer.call(sum{}).value() == 5);
}

TEST_CASE("a node whose log holds seven members stops in a group of eight") {
  many_nodes cluster;
  for (std::size_t id = 1; id <= 7; ++id) cluster.start(cluster.options(id, 1, 7));
  REQUIRE(cluster.running[1]->call(add{5}));
  service_options small = cluster.options(8, 1, 8);
  small.data.clear();
  small.open_log = [](log_opening const&, std::string&) {
    return any_log{std::make_shared<memory_disk>(8)};
  };
  CHECK_THROWS_AS(cluster.start(small), service_error);
  small.joins = true;
  service<counter>& newcomer = cluster.start(small);
  REQUIRE(eventually([&] { return !newcomer.failure().empty(); }));
  CHECK(test::has(newcomer.failure(), "option::max_members"));
  CHECK(cluster.running[1]->call(add{1}));
}

TEST_CASE("a file log of nine members opens only with that capacity") {
  test::scratch_directory const here;
  basic_membership<9> nine;
  for (std::uint64_t id = 1; id <= 9; ++id) nine.add_voter({id});
  std::string why;
  auto const open = [&] {
    return adapters::sized_file_log<9>::open(here / "log", {"c", {1}}, {}, why).value();
  };
  REQUIRE(open().bootstrap(nine));
  CHECK(adapters::file_log::open(here / "log", {"c", {1}}, {}, why).error().code ==
        errc::too_large);
  CHECK(test::has(why, "option::max_members"));
  CHECK(open().configuration_before({2}) == basic_configuration<9>{{{1}, {}}, nine});
}
