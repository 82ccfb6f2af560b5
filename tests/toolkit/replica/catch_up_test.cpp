// SPDX-License-Identifier: BSL-1.0
// A follower behind a slow link, in virtual time: log retention and readiness.
#include <array>
#include <deque>

#include "synod/runtime/node/catch_up_watch.hpp"
#include "tests/toolkit/replica/stage.hpp"

namespace catch_up_test {
namespace {

using namespace synod;

/// Always saves 100 kB.
struct bulky {
  static std::size_t apply(log_index, std::span<std::byte const>, std::span<std::byte>) noexcept {
    return 0;
  }
  static std::uint64_t fingerprint() noexcept { return 0; }
  static void save(std::vector<std::byte>& out) { out.resize(out.size() + 100'000); }
  result<bulky> restored(std::span<std::byte const>) const { return *this; }
  bool operator==(bulky const&) const = default;
};

/// Node 1 leads. In a tick of 50 ms, the link to node 3 carries `link_bytes`.
struct slow_group {
  using node_type =
      replica<raft::core<test::plain_raft>, test::forwarding_transport, bulky, test::client>;
  struct host {
    memory_log log;
    std::vector<test::sent> out;
    std::optional<node_type> node;
    runtime::catch_up_watch watch;
  };
  test::client clients;
  std::array<host, 3> hosts;
  host& leader = hosts[0];
  host& slow = hosts[2];
  std::deque<test::sent> link;
  std::size_t link_bytes = 1'000;
  std::size_t credit = 0;
  std::size_t write_bytes = 700;
  bool is_down = false;
  instant now;

  explicit slow_group(std::uint64_t catch_up_bytes = 0) {
    membership who;
    for (std::uint64_t n = 1; n <= 3; ++n) who.add_voter({n});
    replica_options chosen;
    chosen.snapshot_bytes = chosen.keep_bytes = 16'000;
    chosen.catch_up_bytes = catch_up_bytes;
    chosen.batching = false;
    for (std::uint64_t n = 1; host & each : hosts) {
      REQUIRE(each.log.bootstrap(who));
      raft::options const protocol{.self = {n},
                                   .election_timeout = n == 1 ? milliseconds(200) : seconds(1000),
                                   .max_message_bytes = 1'000,
                                   .max_in_flight_bytes = 4'000};
      each.node.emplace(
          node_type::start(protocol, each.log, {{&each.out}, nullptr}, {}, clients, now, chosen)
              .value());
      ++n;
    }
    run(20);
    REQUIRE(is_ready());
  }
  void deliver(node_id from, test::sent const& m) {
    host& to = hosts[static_cast<std::size_t>(m.to.value - 1)];
    to.node->receive(from, m.what, {m.payload, m.entries}, now);
    to.watch.received(*to.node, m.what, now);
  }
  void write() {
    auto const entry = test::framed({std::string(write_bytes, 'x')});
    leader.node->propose(payload{entry, 1}, now);
  }
  void exchange() {
    for (std::uint64_t n = 1; host & each : hosts) {
      each.watch.turn(*each.node, now);
      each.node->poll(now);
      for (test::sent& m : std::exchange(each.out, {})) {
        if (m.to != node_id{3}) {
          deliver({n}, m);
        } else if (!is_down) {
          link.push_back(std::move(m));
        }
      }
      ++n;
    }
    for (; !link.empty() && link.front().payload.size() <= credit; link.pop_front()) {
      credit -= link.front().payload.size();
      deliver({1}, link.front());
    }
  }
  void run(int ticks) {
    for (int i = 0; i < ticks; ++i) {
      now = now + milliseconds(50);
      credit = std::min<std::size_t>(credit, 1'000) + link_bytes;
      write();
      for (int round = 0; round < 3; ++round) exchange();
    }
  }
  void begin_transfer() {
    is_down = true;
    leader.node->disconnected({3}, now);
    run(250);
    is_down = false;
    run(10);
    REQUIRE(leader.node->core().sends_snapshot());
    REQUIRE(slow.node->core().observe().receiving.received != 0);
  }
  bool is_ready() const { return slow.watch.unready(*slow.node, now).empty(); }
  std::uint64_t lag() const { return leader.node->applied().value - slow.node->applied().value; }
  std::uint64_t log_bytes() const {
    return leader.log.bytes_of(next(leader.log.base().index), leader.log.last());
  }
};

TEST_CASE("a follower whose link outruns the writes needs one snapshot, and is not ready before",
          "[leader_retains_no_log][stays_ready_when_behind]") {
  slow_group group;
  group.write_bytes = GENERATE(350U, 850U);
  group.run(50);
  group.begin_transfer();
  for (int i = 0; i < 2'000 && !group.is_ready(); ++i) group.run(1);
  CHECK(group.is_ready());
  CHECK(group.lag() * group.write_bytes < 10'000);  // about two replication windows
  group.run(100);
  CHECK(group.lag() <= 2);
  CHECK(group.slow.node->counters().snapshots_installed == 1);
  CHECK(group.leader.node->counters().catch_ups_abandoned == 0);
  CHECK(group.log_bytes() < 70'000);
}

TEST_CASE("no log is retained for a dead follower, or on a full disk") {
  slow_group group;
  group.begin_transfer();
  group.run(GENERATE(50, 120));  // during the transfer, and after it
  REQUIRE(group.log_bytes() > 70'000);
  SECTION("dead") { group.is_down = true; }
  SECTION("disconnected") {
    group.is_down = true;
    group.leader.node->disconnected({3}, group.now);
  }
  SECTION("full") { group.leader.watch.set_spare_disk(100'000); }
  group.run(50);
  CHECK(group.log_bytes() < 70'000);
}

TEST_CASE("the log retained for a follower that cannot catch up is bounded") {
  std::uint64_t const limit = GENERATE(0U, 100'000U);
  slow_group group{limit};
  group.begin_transfer();
  group.link_bytes = 100;
  for (int i = 0; i < 60; ++i) {
    group.run(10);
    REQUIRE(group.log_bytes() < (limit != 0 ? limit : 364'000) + 3'000);
    REQUIRE_FALSE(group.is_ready());
  }
  CHECK(group.leader.node->counters().catch_ups_abandoned != 0);
}

TEST_CASE("readiness ignores bursts, and ends once while a follower lags",
          "[stays_ready_when_behind]") {
  slow_group group;
  int changes = 0;
  auto const watch = [&](int ticks) {
    for (int i = 0; i < ticks; ++i) {
      bool const before = group.is_ready();
      group.run(1);
      changes += group.is_ready() != before ? 1 : 0;
    }
  };
  for (int i = 0; i < 40; ++i) group.write();
  watch(120);
  CHECK(changes == 0);
  group.link_bytes = 200;
  watch(200);
  CHECK(changes == 1);
  group.link_bytes = 1'200;
  watch(300);
  CHECK(changes == 2);
  CHECK(group.slow.node->counters().snapshots_installed == 0);
}

}  // namespace
}  // namespace catch_up_test
