// SPDX-License-Identifier: BSL-1.0
// Whole replicas on a durable log, while their power fails: nothing that a client was told is lost.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/machine/detail/counter.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/net/detail/loopback.hpp"
#include "synod/raft.hpp"
#include "synod/replica/replica.hpp"
#include "synod/service/exactly_once_client.hpp"
#include "synod/sim/detail/ballast.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"

namespace synod::test {

template <class Log>
struct on_log : raft::with<option::storage<Log>> {};

/// Three nodes in one thread, each with a disk of its own; clients that count, each command once.
/// A disk is made of a place and a seed: `open(id)` gives its log, `pass(log)` lets a millisecond
/// pass, `fail(log)` cuts the power, `restore()` tells how many bytes that has lost.
template <class Disk>
class cluster_losing_power {
  using log_type = typename Disk::log;
  using core = raft::core<on_log<log_type>>;
  using network = loopback<typename core::message, true>;
  using machine_type = with_ballast<machine::sessions<machine::counter>>;

  struct ears {
    std::vector<std::pair<ticket, std::vector<std::byte>>> heard;
    std::vector<answer> answers;
    void on_answer(ticket id, answer const& what) noexcept {
      heard.push_back({id, {what.response.begin(), what.response.end()}});
      answers.push_back(what);
    }
  };
  using node = replica<core, typename network::endpoint, machine_type, ears>;
  struct place {
    place(std::string const& where, std::uint64_t seed) : disk(where, seed) {}
    Disk disk;
    std::optional<log_type> log;
    std::optional<node> running;
    ears hears;
  };
  struct client {
    exactly_once_client session{seconds(600)};
    ticket asked;
    instant until;
  };

 public:
  cluster_losing_power(std::string const& where, std::uint64_t seed, std::size_t state_bytes)
      : random_(seed), state_bytes_(state_bytes) {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      std::string const own = where + "/" + std::to_string(id);
      places_.push_back(std::make_unique<place>(own, 10 * seed + id));
      open(id);
      REQUIRE(places_.back()->log->bootstrap(three()));
      start(id);
    }
  }

  void fail_power(std::uint64_t id) {
    place& p = at(id);
    p.disk.fail(*p.log);
    p.running.reset();
    p.log.reset();
    lost_ += p.disk.restore();
    net_.set_connected({id}, false);
    for (std::uint64_t other = 1; other <= 3; ++other) {
      if (other != id && at(other).running) at(other).running->disconnected({id}, now_);
    }
  }
  void start_again(std::uint64_t id) {
    open(id);
    net_.set_connected({id}, true);
    start(id);
  }
  void take_snapshot(std::uint64_t id) {
    if (runs(id)) at(id).running->take_snapshot(now_);
  }
  bool runs(std::uint64_t id) { return at(id).running.has_value(); }

  void turn() {
    now_ = now_ + milliseconds(1);
    for (std::uint64_t id = 1; id <= 3; ++id) {
      if (!runs(id)) continue;
      node& n = *at(id).running;
      at(id).disk.pass(*at(id).log);
      n.poll(now_);
      while (auto const m = net_.take({id})) n.receive(m->from, m->message, m->payload, now_);
      while (auto const m = net_.take_forwarded({id})) n.receive(m->from, m->what, m->bytes, now_);
      if (n.stopped().code != errc::ok) FAIL(n.stopped().what);
    }
    for (client& c : clients_) serve(c);
    for (auto& p : places_) p->hears = {};
  }
  /// Clients finish what they have asked, and ask no more; nodes catch up.
  void rest() {
    rests_ = true;
    for (int i = 0; i < 60'000; ++i) {
      turn();
      bool waits = value_at(1) != value_at(2) || value_at(2) != value_at(3);
      for (client const& c : clients_) waits = waits || c.session.waits();
      if (!waits) break;
    }
    for (int i = 0; i < 1000; ++i) turn();
  }

  std::uint64_t counted() const { return counted_; }
  std::uint64_t lost_bytes() const { return lost_; }
  log_index base_at(std::uint64_t id) { return at(id).log->base().index; }
  log_index last_at(std::uint64_t id) {
    log_index last = base_at(id);
    while (auto const run = at(id).log->run_at(next(last))) last = run->last;
    return last;
  }
  std::uint64_t installed_at(std::uint64_t id) {
    return at(id).running->counters().snapshots_installed;
  }
  std::int64_t value_at(std::uint64_t id) { return machine_at(id).inner().inner().value(); }

 private:
  place& at(std::uint64_t id) { return *places_[static_cast<std::size_t>(id - 1)]; }
  machine_type const& machine_at(std::uint64_t id) { return at(id).running->machine(); }

  void open(std::uint64_t id) { at(id).log.emplace(at(id).disk.open({id})); }
  void start(std::uint64_t id) {
    replica_options o;
    o.snapshot_entries = 200;
    o.keep_entries = 20;
    machine_type const initial{machine::sessions<machine::counter>{}, state_bytes_};
    auto started = node::start({.self = {id},
                                .seed = random_(),
                                .election_timeout = milliseconds(200),
                                .heartbeat = milliseconds(20)},
                               *at(id).log, net_.endpoint_of({id}), initial, at(id).hears, now_, o);
    INFO(started.error().what);
    REQUIRE(started);
    at(id).running.emplace(std::move(started).value());
  }

  void serve(client& c) {
    if (c.asked != ticket{}) {
      for (std::uint64_t id = 1; id <= 3; ++id) {
        ears& e = at(id).hears;
        for (std::size_t i = 0; i < e.heard.size(); ++i) {
          if (e.heard[i].first != c.asked) continue;
          answer what = e.answers[i];
          what.response = e.heard[i].second;
          c.session.on_answer(what);
          c.asked = {};
        }
      }
      if (c.asked != ticket{} && now_ < c.until) return;
      if (c.asked != ticket{}) c.session.no_answer();
      c.asked = {};
    }
    if (!c.session.waits()) {
      if (c.session.now() == exactly_once_client::state::done) ++counted_;
      if (c.session.now() == exactly_once_client::state::unknown) FAIL("a session ended");
      if (rests_) return c.session = exactly_once_client{seconds(600)}, void();
      std::array<std::byte, 16> add;
      auto const size = encode(machine::counter_command{machine::counter_verb::add, 1}, add);
      c.session.begin({add.data(), *size});
    }
    std::uint64_t const id = 1 + random_.below(3);
    if (!runs(id)) return;
    c.asked = {++tickets_};
    c.until = now_ + milliseconds(200);
    at(id).running->propose(c.asked, c.session.next(), now_);
  }

  splitmix64 random_;
  std::size_t state_bytes_;
  std::vector<node_id> const names_{{1}, {2}, {3}};
  network net_{names_};
  std::vector<std::unique_ptr<place>> places_;
  std::vector<client> clients_{std::vector<client>(8)};
  instant now_;
  std::uint64_t tickets_ = 0;
  std::uint64_t counted_ = 0;
  std::uint64_t lost_ = 0;
  bool rests_ = false;
};

/// Fails the power of one after another, again and again. A seed for each size of the state.
template <class Disk>
void check_replicas_losing_power(std::vector<std::size_t> const& state_bytes) {
  std::uint64_t lost = 0;
  std::uint64_t counted = 0;
  for (std::uint64_t seed = 1; seed <= state_bytes.size(); ++seed) {
    INFO("seed " << seed);
    scratch_directory here;
    splitmix64 random{seed};
    cluster_losing_power<Disk> c{here / "nodes", seed, state_bytes[seed - 1]};
    std::array<int, 4> down{};
    for (int i = 0; i < 8000; ++i) {
      c.turn();
      for (std::uint64_t id = 1; id <= 3; ++id) {
        if (!c.runs(id) && --down[id] <= 0) c.start_again(id);
      }
      // By itself, a large machine is saved too seldom for a node to fall behind a snapshot.
      if (random.below(200) == 0) c.take_snapshot(1 + random.below(3));
      if (random.below(250) != 0) continue;
      std::uint64_t const victim = 1 + random.below(3);
      if (!c.runs(victim)) continue;
      c.fail_power(victim);
      down[victim] = static_cast<int>(random.below(800));
    }
    for (std::uint64_t id = 1; id <= 3; ++id) {
      if (!c.runs(id)) c.start_again(id);
    }
    // Where a thread writes the log, every failure so far may have come between two writes.
    for (int i = 0; lost + c.lost_bytes() == 0; ++i) {
      if (i == 1000) FAIL("the power never failed during a write");
      std::uint64_t const enough = c.counted() + 1 + random.below(50);
      for (int turns = 0; turns < 2000 && c.counted() < enough; ++turns) c.turn();
      for (auto turns = random.below(20); turns > 0; --turns) c.turn();
      std::uint64_t const victim = 1 + random.below(3);
      c.fail_power(victim);
      c.start_again(victim);
    }
    // Once for certain: a node falls behind the snapshots of the others, and saves while it
    // installs.
    log_index const held = c.last_at(1);
    c.fail_power(1);
    // How many turns that takes depends on the disk, where it is a real one.
    for (int i = 1; c.base_at(2) <= held || c.base_at(3) <= held; ++i) {
      if (i == 500'000) FAIL("the others never cut their logs");
      c.turn();
      if (i % 1200 == 0) c.take_snapshot(2), c.take_snapshot(3);
    }
    c.start_again(1);
    for (int i = 0; i < 100; ++i) {
      c.turn();
      if (i % 20 == 0) c.take_snapshot(1);
    }
    c.rest();
    for (std::uint64_t id = 1; id <= 3; ++id) {
      CHECK(c.value_at(id) == static_cast<std::int64_t>(c.counted()));
    }
    CHECK(c.installed_at(1) > 0);
    lost += c.lost_bytes();
    counted += c.counted();
  }
  CHECK(counted > 100 * state_bytes.size());
}

}  // namespace synod::test
