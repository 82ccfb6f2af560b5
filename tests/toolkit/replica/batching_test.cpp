// SPDX-License-Identifier: BSL-1.0
// How many commands share a sync of a disk that takes 5 ms, and how long they wait.
#include <cstdio>
#include <cstdlib>

#include "tests/toolkit/replica/load.hpp"
#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

namespace {

load_figures figures(std::size_t nodes, std::size_t clients, duration think,
                     bool at_a_follower = false, duration delay = replica_options{}.batch_delay,
                     duration sync = milliseconds(5)) {
  load_setup how;
  how.sync = sync;
  how.options.batch_delay = delay;
  how.nodes = nodes;
  how.clients = clients;
  how.think = think;
  how.at_a_follower = at_a_follower;
  load_figures const f = load(how).run();
  CAPTURE(nodes, clients, think.ns, at_a_follower);
  CHECK(f.others == 0);
  CHECK(f.answers > 100);
  if (std::getenv("SYNOD_FIGURES") != nullptr) {
    std::printf("| %zu | %zu | %s | %.1f | %.0f | %.2f | %.2f |\n", nodes, clients,
                at_a_follower ? "follower" : "leader", f.commands_per_sync, f.commands_per_second,
                f.mean_latency, f.worst_latency);
  }
  return f;
}

}  // namespace

TEST_CASE("fifty clients: at least 40 commands a sync, at most 3 syncs until the answer") {
  for (std::size_t const nodes : {1u, 3u}) {
    for (duration const think : {duration{}, microseconds(200)}) {
      for (bool const at_a_follower : {false, true}) {
        if (nodes == 1 && at_a_follower) continue;
        CAPTURE(nodes, think.ns, at_a_follower);
        load_figures const f = figures(nodes, 50, think, at_a_follower);
        CHECK(f.commands_per_sync >= 40);
        CHECK(f.worst_latency <= 3);
      }
    }
  }
}

TEST_CASE("one client waits for no batch: its command is written at once") {
  for (std::size_t const nodes : {1u, 3u}) {
    for (duration const think : {duration{}, microseconds(200), milliseconds(3)}) {
      CAPTURE(nodes, think.ns);
      load_figures const f = figures(nodes, 1, think);
      CHECK(f.worst_latency <= 1.001);
    }
  }
}

TEST_CASE("ten clients and two hundred share their syncs too", "[heavy]") {
  for (std::size_t const nodes : {1u, 3u}) {
    for (std::size_t const clients : {10u, 200u}) {
      CAPTURE(nodes, clients);
      load_figures const f = figures(nodes, clients, microseconds(200));
      CHECK(f.commands_per_sync >= 0.8 * static_cast<double>(clients));
      CHECK(f.worst_latency <= 3);
    }
  }
}

TEST_CASE("clients that think for long share what they can, and wait no longer for it") {
  load_figures const f = figures(3, 50, milliseconds(20));
  CHECK(f.commands_per_sync >= 10);
  CHECK(f.worst_latency <= 3);
}

TEST_CASE("the wait suits fast disks and slow ones: fifty clients share each sync", "[heavy]") {
  for (std::uint64_t const us : {400u, 5'000u, 20'000u}) {
    CAPTURE(us);
    duration const sync = microseconds(us);
    duration const think = microseconds(us / 5);
    load_figures const f = figures(3, 50, think, false, replica_options{}.batch_delay, sync);
    CHECK(f.commands_per_sync >= 40);
    CHECK(f.worst_latency <= 3);
  }
}

TEST_CASE("without the wait for those who were just answered, the clients split into two groups") {
  load_figures const f = figures(3, 50, microseconds(200), false, {});
  CHECK(f.commands_per_sync < 30);
  CHECK(f.mean_latency > 1.8);
}

TEST_CASE("where something expires all the time, the time goes with the clients' batches",
          "[time_splits_batches]") {
  load_setup how;
  how.nodes = 3;
  how.clients = 50;
  how.think = microseconds(200);
  how.expires = true;
  load_figures const f = load(how).run();
  CHECK(f.commands_per_sync >= 40);
  CHECK(f.mean_latency <= 1.2);
}

TEST_CASE("more proposals than a core has room for writes: they wait, and none is refused",
          "[batches_overrun_the_writes]") {
  stage s(1, {}, {.max_batch_bytes = 8});
  s.lead();
  for (std::uint64_t id = 1; id <= 200; ++id) s.propose(id, {"abc"});
  for (int i = 0; i < 10; ++i) s.sync();
  REQUIRE(s.hears.answers.size() == 200);
  for (heard const& each : s.hears.answers) REQUIRE(each.what == outcome::response);
}

TEST_CASE("a burst is one batch, and a lone proposal leaves at once", "[burst_has_no_deadline]") {
  stage s(1);
  s.lead();
  std::uint64_t id = 0;
  auto const batches_of_burst = [&](int proposals) {
    std::uint64_t const before = s.node->counters().batches;
    for (int i = 0; i < proposals; ++i) s.propose(++id, {"abc"});
    s.sync();
    REQUIRE(s.hears.answers.size() == id);
    return s.node->counters().batches - before;
  };
  CHECK(batches_of_burst(8) == 2);
  for (int const proposals : {8, 20, 3, 1}) CHECK(batches_of_burst(proposals) == 1);
  log_index const last = s.log.last();
  s.propose(++id, {"abc"});
  CHECK(s.log.last() == next(last));
  s.sync();

  batches_of_burst(8);
  s.propose(++id, {"abc"});
  CHECK(s.node->next_deadline() == instant{});
}

TEST_CASE("a proposal in a burst gets the checks of any other") {
  stage s(1, {}, {.max_batch_bytes = 16, .max_waiting_bytes = 64});
  s.lead();
  for (std::uint64_t id = 1; id <= 3; ++id) s.propose(id, {"abc"});
  s.sync();
  s.hears.answers.clear();
  s.propose(4, {"abc"});
  s.propose(5, {std::string(13, 'x')});
  auto const bytes = framed({"abc"});
  s.node->propose({6}, {std::span{bytes}.first(6), 1}, s.now);
  s.node->propose({7}, {std::span{bytes}.first(2), 1}, s.now);
  s.node->abandon();
  CHECK(s.hears.answers ==
        std::vector{refused(5, refusal::too_large), refused(6, refusal::impossible),
                    refused(7, refusal::impossible), refused(4, refusal::stopped)});
}

TEST_CASE("holding a burst refuses nothing, and ends after a pause") {
  stage s(1, {}, {.max_batch_bytes = 1000, .max_waiting_bytes = 1000});
  s.lead();
  for (std::uint64_t id = 1; id <= 3; ++id) s.propose(id, {"abc"});
  s.sync();
  log_index const last = s.log.last();
  SECTION("a full queue") {
    s.propose(4, {std::string(400, 'x')});
    s.propose(5, {std::string(700, 'x')});
    s.sync();
    CHECK(s.log.last().value == last.value + 2);
  }
  SECTION("a transfer") {
    s.propose(4, {"abc"});
    s.node->transfer_leadership({}, s.now);
    CHECK(s.log.last() == next(last));
  }
  SECTION("a pause") {
    s.poll(milliseconds(101));
    s.propose(4, {"abc"});
    CHECK(s.log.last() == next(last));
  }
}
