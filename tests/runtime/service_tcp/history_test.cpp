// SPDX-License-Identifier: BSL-1.0
// Cluster identity, bootstrap policies and lost state, over TCP.
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "synod/runtime/plain/history_claim.hpp"
#include "synod/service.hpp"
#include "synod/service/go_on_alone.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;

namespace {

using test::eventually;
using test::upgrade::add;
using test::upgrade::sum;
using node = service<test::upgrade::first_program>;

class cluster {
 public:
  bootstrap_policy bootstrap = bootstrap_policy::majority;
  std::map<std::size_t, std::shared_ptr<memory_disk>> disks;

  service_options options(std::size_t id) {
    if (!disks[id]) disks[id] = std::make_shared<memory_disk>(adapters::random_bits());
    service_options chosen = addresses_.options(id);
    chosen.bootstrap = bootstrap;
    chosen.open_log = [disk = disks[id]](log_opening const&, std::string&) {
      return any_log{disk};
    };
    chosen.events = [this, id](std::string_view event) {
      std::lock_guard const lock(mutex_);
      events_[id] += event;
    };
    return chosen;
  }
  void start(std::initializer_list<std::size_t> ids) {
    for (auto const id : ids) nodes_[id] = std::make_unique<node>(options(id));
  }
  /// With only itself in `peers`.
  void start_alone(std::size_t id) {
    service_options chosen = options(id);
    std::size_t const own = chosen.peers.find(std::to_string(id) + "=127");
    chosen.peers = chosen.peers.substr(own, chosen.peers.find(',', own) - own);
    nodes_[id] = std::make_unique<node>(chosen);
  }
  void stop(std::initializer_list<std::size_t> ids) {
    for (auto const id : ids) nodes_.erase(id);
  }
  void wipe(std::initializer_list<std::size_t> ids) {
    stop(ids);
    for (auto const id : ids) disks.erase(id);
  }
  node& operator[](std::size_t id) { return *nodes_.at(id); }

  /// Starts all three, writes 5, and returns the cluster ID.
  std::uint64_t establish() {
    start({1, 2, 3});
    REQUIRE((*this)[1].call(add{5}));
    auto const id_at = [&](std::size_t id) { return (*this)[id].metrics().cluster_id; };
    REQUIRE(
        eventually([&] { return id_at(1) != 0 && id_at(1) == id_at(2) && id_at(1) == id_at(3); }));
    return id_at(1);
  }
  bool fails(std::size_t id, std::string const& cause) {
    return eventually([&] { return (*this)[id].failure().find(cause) != std::string::npos; });
  }
  bool reports(std::size_t id, std::string const& event) {
    return eventually([&] {
      std::lock_guard const lock(mutex_);
      return events_[id].find(event) != std::string::npos;
    });
  }

 private:
  test::three_nodes addresses_;
  std::mutex mutex_;
  std::map<std::size_t, std::string> events_;
  std::map<std::size_t, std::unique_ptr<node>> nodes_;
};

std::string start_error(service_options const& options) try {
  node const started{options};
  return {};
} catch (service_error const& error) {
  return error.what();
}

}  // namespace

TEST_CASE("the cluster ID survives a restart, and changes with a bootstrap or a forced recovery") {
  cluster three;
  auto const first = three.establish();
  three.stop({1, 2, 3});
  CHECK(three.establish() == first);
  three.wipe({1, 2, 3});
  CHECK(three.establish() != first);

  three.stop({1, 2, 3});
  any_log log{three.disks[1]};
  REQUIRE(go_on_alone(log, {1}, "127.0.0.1:1", 77).code == errc::ok);
  three.start_alone(1);
  CHECK(three[1].call(sum{}));
  CHECK(three[1].metrics().cluster_id % (std::uint64_t{1} << 32) == 77);  // above: its lineage
}

TEST_CASE("two wiped nodes stop for good when the node with the data returns") {
  cluster three;
  three.establish();
  three.stop({1});
  three.wipe({2, 3});
  three.start({2, 3});
  REQUIRE(three[2].call(add{1}));
  three.start({1});
  CHECK(three.fails(2, "bootstrapped twice"));
  CHECK(three.fails(3, "bootstrapped twice"));
  CHECK(three[1].failure().empty());
  three.stop({1, 2, 3});
  CHECK(start_error(three.options(2)).find("bootstrapped twice") != std::string::npos);

  any_log log{three.disks[2]};  // the operator may still choose this history
  REQUIRE(go_on_alone(log, {2}, "127.0.0.1:1", 77).code == errc::ok);
  three.start_alone(2);
  CHECK(three[2].call(sum{}).value() == 1);
}

TEST_CASE("two nodes that never met keep their histories apart") {
  cluster three;
  three.start({1, 2});
  REQUIRE(three[1].call(add{5}));
  three.stop({1});
  three.wipe({2});
  three.start({2, 3});
  REQUIRE(three[3].call(add{1}));
  three.stop({2});
  three.start({1});
  CHECK(three.reports(1, "different bootstraps"));
  CHECK(three.reports(3, "different bootstraps"));
  CHECK(three[1].metrics().connected == 0);
}

TEST_CASE("a node of another bootstrap does not stop a cluster that has met all its members") {
  cluster three;
  three.establish();
  auto const stray = three.disks[3];
  three.wipe({1, 2, 3});
  three.establish();
  three.stop({3});
  three.disks[3] = stray;
  three.start({3});
  CHECK(three.reports(3, "cluster ID"));
  CHECK(three[1].call(add{1}));
  CHECK(three[3].metrics().connected == 0);
}

TEST_CASE("by default, wiped nodes never serve") {
  cluster three;
  three.bootstrap = service_options{}.bootstrap;
  three.establish();
  three.stop({1, 2, 3});
  three.start({1, 2});  // later starts need only a majority
  CHECK(three[1].call(sum{}).value() == 5);

  three.stop({1});
  three.wipe({2, 3});
  three.start({3});
  service_options impatient = three.options(2);
  impatient.call_timeout = milliseconds(600);
  node second{impatient};
  CHECK(three.reports(2, "bootstrap waits for node"));
  CHECK_FALSE(second.call(sum{}));
  three.start({1});
  CHECK(three.fails(3, "another disk"));
}

TEST_CASE("with bootstrap never, an empty log is rejected and stays empty") {
  cluster three;
  three.establish();
  three.bootstrap = bootstrap_policy::never;
  three.stop({1, 2});
  three.wipe({3});
  CHECK(start_error(three.options(3)).find("`bootstrap` is never") != std::string::npos);
  CHECK_FALSE(three.disks[3]->run_at({1}));
  three.start({1, 2});
  CHECK(three[1].call(sum{}).value() == 5);
}

TEST_CASE("a follower whose disk went back in time is reported and fenced") {
  cluster three;
  three.establish();
  three.stop({2, 3});
  auto const old = std::make_shared<memory_disk>(*three.disks[3]);
  REQUIRE(old->recover());  // as if copied while the next process ran
  three.start({2});
  REQUIRE(three[1].call(add{1}));  // node 3 is behind, so it does not lead next
  three.stop({2});
  three.start({3});
  REQUIRE(three[1].call(add{1}));
  three.stop({3});
  three.disks[3] = old;
  three.start({3});
  CHECK(three.fails(3, "state was lost"));
  CHECK(three.reports(1, "state was lost"));
  three.stop({3});
  CHECK(start_error(three.options(3)).find("Replace the node") != std::string::npos);
}

TEST_CASE("peer_listen is bound instead of the advertised address") {
  service_options options{.id = 1,
                          .peers = "1=192.0.2.1:7379",  // never dialed
                          .data = in_memory,
                          .events = {}};
  options.trusts_network = true;
  CHECK(start_error(options).starts_with("peers: cannot listen"));
  options.trusts_network = false;
  options.peer_listen = "127.0.0.1:0";
  CHECK(start_error(options).empty());
  options.peer_listen = "no port";
  CHECK(start_error(options).starts_with("peer_listen: "));
}

TEST_CASE("an unreadable history note stops the start") {
  cluster three;
  service_options const options = three.options(1);
  three.disks[1]->put_note("history", "12 x");
  CHECK(start_error(options).find("cluster identity is unreadable") != std::string::npos);
}

TEST_CASE("the longest hello with the longest claim fits the limit of earlier protocols") {
  using namespace adapters;
  runtime::history_claim claim;
  claim.history.disks.resize(max_group_size);
  peer_hello hello;
  hello.from.cluster = hello.from.about = hello.from.founders = hello.from.agrees_by =
      std::string(max_peer_text, 'x');
  auto bytes = encode_claim(claim);
  CHECK(synod::runtime::peer_frame_bytes(bytes.size(), hello) <= synod::runtime::max_hello_bytes);
  CHECK(runtime::decode_claim(bytes));
  bytes.pop_back();
  CHECK_FALSE(runtime::decode_claim(bytes));

  hello.from.agrees_by = "paxos";
  claim.history.disks.resize(max_service_nodes);
  claim.rule.emplace();
  claim.platform.assign(runtime::max_platform_bytes, 'x');
  claim.initial_machine = 7;
  CHECK(synod::runtime::peer_frame_bytes(encode_claim(claim).size(), hello) <=
        runtime::max_received_hello_bytes);
}
