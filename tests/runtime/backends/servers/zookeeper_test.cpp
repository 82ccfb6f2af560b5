// SPDX-License-Identifier: BSL-1.0
// `zookeeper_client` on real servers, beside Curator and kazoo.
#include "synod/zookeeper.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <fstream>

#include "tests/runtime/backends/servers/common.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
using synod::call_status;
using synod::zookeeper_client;

arguments java(std::string const& class_path) {
  return {"java", "-Xmx192m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", class_path};
}

class ensemble {
 public:
  explicit ensemble(std::size_t size = 1) {
    std::string peers;
    for (std::size_t i = 1; size > 1 && i <= size; ++i)
      peers += "server." + std::to_string(i) + "=" + loopback(free_port()) + ":" +
               std::to_string(free_port()) + "\n";
    for (std::size_t i = 0; i < size; ++i) {
      std::uint16_t const port = free_port();
      std::filesystem::create_directory(data(i));
      std::ofstream(data(i) + "/myid") << i + 1;
      std::ofstream(data(i) + ".cfg")
          << "tickTime=500\ninitLimit=40\nsyncLimit=10\nmaxSessionTimeout=60000\nadmin."
             "enableServer=false\n4lw.commands.whitelist=srvr,wchs\n"
          << "clientPortAddress=127.0.0.1\nclientPort=" << port << "\ndataDir=" << data(i) << "\n"
          << peers;
      members.emplace_back(
          port,
          joined(java(from_environment("SYNOD_TEST_ZOOKEEPER", "/usr/share/java/zookeeper.jar")),
                 {"org.apache.zookeeper.server.quorum.QuorumPeerMain", data(i) + ".cfg"}));
    }
    for (auto const& each : members)
      REQUIRE(eventually([&] { return has_text(state_of(each), "Mode: "); }));
  }

  std::string data(std::size_t member) const { return home_.path() + "/" + std::to_string(member); }
  std::string endpoints() const {
    std::string all;
    for (auto const& each : members) all += "," + each.endpoint();
    return all.substr(1);
  }
  synod::zookeeper_options options() const { return {.endpoints = endpoints(), .events = {}}; }
  server_process& leader() {
    auto found = members.end();
    REQUIRE(eventually([&] {
      found = std::find_if(members.begin(), members.end(), [](auto const& each) {
        return has_text(state_of(each), "Mode: leader");
      });
      return found != members.end();
    }));
    return *found;
  }
  arguments kazoo(char const* action, char const* path) const {
    return {"/usr/bin/python3", "-B",   from_environment("SYNOD_TEST_KAZOO"),
            endpoints(),        action, path};
  }
  arguments curator(char const* recipe, char const* path) const {
    return joined(java(from_environment("SYNOD_TEST_CURATOR")),
                  {"Contender", endpoints(), recipe, path});
  }
  bool has_children(char const* path, int count) const {
    return has_text(output_of(kazoo("children", path)), "CHILDREN " + std::to_string(count));
  }
  bool has_watches(int count) const {
    return has_text(state_of(members[0], "wchs"), "Total watches:" + std::to_string(count) + "\n");
  }

 private:
  static std::string state_of(server_process const& member, char const* command = "srvr") {
    int const socket = connect_to_loopback(member.port());
    if (socket < 0) return "";
    std::array<char, 1024> text{};
    timeval const limit{2, 0};
    ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    if (::send(socket, command, 4, MSG_NOSIGNAL) == 4)
      ::recv(socket, text.data(), text.size() - 1, MSG_WAITALL);
    ::close(socket);
    return text.data();
  }

  temporary_directory home_;

 public:
  std::deque<server_process> members;
};

}  // namespace

TEST_CASE("zookeeper: observers that end leave no watch", "[zookeeper]") {
  ensemble const servers;
  zookeeper_client const client{servers.options()};
  std::vector<synod::subscription> observers(500);
  for (std::size_t i = 0; i < observers.size(); ++i)
    observers[i] = co::election{client, "job-" + std::to_string(i)}.observe([](auto const&) {});
  CHECK(eventually([&] { return servers.has_watches(500); }));
  observers.clear();
  CHECK(eventually([&] { return servers.has_watches(0); }));
}

TEST_CASE("zookeeper: conformance on three servers", "[zookeeper]") {
  ensemble servers{3};
  output_of(servers.kazoo("allow", "/app"));
  check_conformance<zookeeper_client>(
      synod::zookeeper_options{
          .endpoints = "/app", .user = "app", .password = "secret", .events = {}},
      {.port = servers.members[0].port(),
       .restart = [&] { servers.leader().restart(); },
       .set_denied =
           [&](bool is_denied) { output_of(servers.kazoo(is_denied ? "deny" : "allow", "/app")); }},
      23);

  zookeeper_client const client{servers.options()};
  auto const held = co::mutex{client, "job", {.ttl = 20s}}.lock(patient()).value();
  servers.leader().kill();
  CHECK(co::counter{client, "n"}.add(1, patient())->value == 1);
  CHECK(held.unlock(patient()).done());
}

TEST_CASE("zookeeper: Curator and kazoo exclude synod, and the reverse", "[zookeeper]") {
  ensemble const servers;
  zookeeper_client const client{{.endpoints = servers.endpoints() + "/locks", .events = {}}};
  auto const is_queued = [&](child_process const&) {
    return servers.has_children("/locks/a/b", 2);
  };
  check_exclusion(co::mutex{client, "a/b"}, servers.curator("mutex", "/locks/a/b"), is_queued);
  check_exclusion(co::mutex{client, "/a/b"}, servers.kazoo("lock", "/locks/a/b"), is_queued);

  co::election const primary{client, "primary"};
  auto const term = primary.campaign("synod", patient()).value();
  child_process const latch{servers.curator("latch", "/locks/primary")};
  REQUIRE(eventually([&] { return latch.has_printed("SEES synod"); }));
  CHECK(term.proclaim("changed").done());
  CHECK(!latch.has_printed("HOLDS"));
  CHECK(term.resign().done());
  REQUIRE(eventually([&] { return latch.has_printed("HOLDS"); }));
  CHECK(primary.leader()->value == "curator");
  CHECK(synod::test::named(primary.campaign("again", {1s})).status() == call_status::timed_out);
  latch.interrupt();
  CHECK(synod::test::named(primary.campaign("again", patient())).done());
}

TEST_CASE("zookeeper: limits, permissions and an operator's deletion", "[zookeeper]") {
  ensemble const servers;
  zookeeper_client const client{servers.options()};
  CHECK(synod::test::named(client.lease(1h))->ttl() == synod::seconds(40));
  CHECK(synod::test::named(co::mutex{client, "x-lock-0000000001"}.lock()).status() ==
        call_status::invalid_argument);
  CHECK(synod::test::named(co::mutex{client, "\xff"}.lock(patient())).status() ==
        call_status::invalid_argument);
  check_many_locks(client);
  auto const threads = [] {
    return std::distance(std::filesystem::directory_iterator{"/proc/self/task"}, {});
  };
  auto const before = threads();
  for (std::uint64_t ttl = 1; ttl <= 40; ++ttl)
    CHECK(synod::test::named(client.lease(synod::seconds(ttl))).done());
  CHECK(threads() - before <= 30);
  zookeeper_client const small{{.endpoints = servers.endpoints(), .max_calls = 20, .events = {}}};
  std::array<pending<co::lock_guard>, 60> burst;
  for (std::size_t i = 0; i < burst.size(); ++i)
    co::mutex{small, "burst-" + std::to_string(i)}.lock({}, burst.at(i).callback());
  CHECK(std::count_if(burst.begin(), burst.end(),
                      [](auto& each) { return synod::test::named(each.get()).done(); }) >= 10);
  check_removal_is_noticed(client, "job", [&] { output_of(servers.kazoo("clear", "/job")); });

  zookeeper_client const owner{{servers.endpoints() + "/private", "app", "secret"}};
  zookeeper_client const stranger{{.endpoints = servers.endpoints() + "/private",
                                   .user = "app",
                                   .password = "wrong",
                                   .events = {}}};
  auto const held = co::mutex{owner, "job"}.lock(patient()).value();
  CHECK(synod::test::named(co::mutex{stranger, "job"}.lock()).status() ==
        call_status::permission_denied);
  CHECK(co::counter{stranger, "n"}.add().status() == call_status::permission_denied);
}

TEST_CASE("zookeeper: a restore ends locks, and the client goes on", "[zookeeper]") {
  ensemble servers;
  zookeeper_client const holder{servers.options()}, other{servers.options()};
  std::string const copy = servers.data(0) + ".copy";
  CHECK(co::counter{other, "n"}.add(1, patient()).done());
  std::filesystem::copy(servers.data(0), copy, std::filesystem::copy_options::recursive);
  for (int i = 0; i < 50; ++i)
    CHECK(synod::test::named(co::mutex{other, "job"}.lock(patient())).done());
  auto const held = co::mutex{holder, "job", {.ttl = 40s}}.lock(patient()).value();
  servers.members[0].kill();
  std::filesystem::remove_all(servers.data(0));
  std::filesystem::rename(copy, servers.data(0));
  servers.members[0].restart();
  auto const next = co::mutex{other, "job"}.lock({120s}).value();
  CHECK(!held.is_held());
  CHECK(has_text(other.last_error(), "restored"));
  CHECK(co::counter{holder, "n"}.get(patient())->value == 1);
}
