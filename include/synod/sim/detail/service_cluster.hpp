// SPDX-License-Identifier: BSL-1.0
// One run of three nodes with a user's machine, under kills, power failures, partitions, pauses and
// clock drift. Each node draws its own `read_lease`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/disk/disk_host.hpp"
#include "synod/runtime/node/state_hasher.hpp"
#include "synod/sim/detail/disk_testing.hpp"
#include "synod/sim/detail/node_disk.hpp"
#include "synod/sim/detail/node_network.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "synod/sim/detail/plain_process.hpp"
#include "synod/sim/detail/service_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// A computer, which outlives the processes on it.
class service_computer final : public simulated_driver {
 public:
  service_computer(world& sim, network& net, std::size_t id)
      : simulated_driver(sim, sim.up_to(hours(1))), net_(net), id_(id) {
    background.longest_job = milliseconds(200);
  }

  network::endpoint* endpoint = nullptr;  ///< of the latest process

 private:
  std::shared_ptr<runtime::peer_network> make_network(adapters::peer_options const& options,
                                                      runtime::link_events& events) override {
    endpoint = &net_.attach(id_, options, events).runs_on(*this);
    return {std::shared_ptr<void>{}, endpoint};
  }

  network& net_;
  std::size_t id_;
};

class service_cluster {
 public:
  service_cluster(std::uint64_t seed, machine_subject const& subject,
                  service_oracle::invariant broken, trace_sink trace = {})
      : sim_(seed, std::move(trace)),
        subject_(subject),
        oracle_(sim_, subject, opened_here(subject.open(directory_.subdirectory("model"))),
                std::move(broken)),
        draws_(sim_.bits()) {}

  run_result run() {
    bool const has_leases = !sim_.one_in(3);
    for (std::size_t id = 1; id <= size; ++id) add_node(id, has_leases);
    for (node& one : nodes_) start(one);
    for (int client = 0; client < 3; ++client) call_later();
    instant const end = sim_.now() + seconds(8);
    while (sim_.now() < end && !sim_.is_over()) {
      sim_.run_for(sim_.up_to(milliseconds(900)));
      inject_fault();
    }
    heal();
    return sim_.outcome();
  }

 private:
  static constexpr std::size_t size = 3;

  struct watched_disk : node_disk {
    watched_disk(std::uint64_t id, duration delay, service_oracle& model)
        : node_disk(id, delay), oracle(model) {}
    void committed(log_index upto) noexcept { oracle.catch_up(*this, upto); }
    service_oracle& oracle;
  };

  struct node {
    node(world& sim, network& net, std::size_t id) : computer(sim, net, id) {}

    service_computer computer;
    service_options options;
    std::shared_ptr<watched_disk> log;
    std::string synced_checkpoint;
    record_list synced_records;
    std::unique_ptr<plain_process> process;
  };

  void add_node(std::size_t id, bool has_leases) {
    node& one = nodes_.emplace_back(sim_, net_, id);
    one.log = std::make_shared<watched_disk>(id, sim_.up_to(milliseconds(sim_.one_in(3) ? 150 : 4)),
                                             oracle_);
    one.options.id = id;
    one.options.peers = "1=h:1,2=h:2,3=h:3";
    one.options.bootstrap = bootstrap_policy::majority;  // faults begin at once, but lose no log
    one.options.election_timeout = milliseconds(300);
    one.options.snapshot_entries = 5 + sim_.below(40);
    one.options.open_log = [&one](log_opening const&, std::string&) { return any_log{one.log}; };
    one.options.events = [this, id](std::string_view line) {
      if (sim_.is_traced()) sim_.trace("node " + std::to_string(id) + ": " + std::string{line});
    };
    if (has_leases && !sim_.one_in(4))
      one.options.read_lease = milliseconds(200 + sim_.below(1800));
    constexpr std::uint64_t drift = sim_clock::true_rate / 20;
    one.computer.skew_clock({}, sim_clock::true_rate - drift + drift * sim_.below(3));
  }

  void start(node& one) {
    if (one.process || sim_.is_over()) return;
    service_tuning tuning;
    tuning.heartbeat = milliseconds(50);
    tuning.keep_entries = sim_.below(10);
    tuning.answer_timeout = milliseconds(500);
    runtime::any_machine initial =
        subject_.open(directory_.subdirectory(std::to_string(one.options.id)));
    if (initial.disk() != nullptr)
      runtime::disk_host::of(initial).on_sync = [&one] { note_sync(one); };
    try {
      one.process =
          std::make_unique<plain_process>(one.computer, one.options, tuning, std::move(initial));
    } catch (service_error const& failure) {
      sim_.fail("node " + std::to_string(one.options.id) + " does not start: " + failure.what());
    }
  }

  /// Returns the database, with an empty transaction; null if it is loading or in memory.
  static disk_machine* committed_database(node& one) {
    runtime::any_machine const& state = one.process->node().state().inner();
    if (state.disk() == nullptr || runtime::disk_host::of(state).database.is_loading)
      return nullptr;
    runtime::disk_host::of(state).executor->commit();
    return &runtime::disk_host::of(state).database.machine();
  }

  static bool executes_entries(node const& one) {
    auto const* const disk = one.process->node().state().inner().disk();
    return disk != nullptr && disk->has_entries();
  }

  static void note_sync(node& one) {
    disk_machine* const database = committed_database(one);
    if (database == nullptr) return;
    one.synced_checkpoint = database->checkpoint();
    one.synced_records = records_of(*database->freeze());
  }

  /// The log loses writes in either case: its own thread may not have issued them.
  void crash(node& one, bool loses_power) {
    if (!one.process) return;
    replica_counters const counters = one.process->node().current_metrics().counters;
    if (counters.snapshots_installed != 0) sim_.count("snapshots installed");
    if (counters.leased_rounds != 0) sim_.count("lease reads");
    one.computer.endpoint->kill(!loses_power);
    one.process.reset();
    one.log->power_off(sim_.below(one.log->outstanding() + 1));
    sim_.count(loses_power ? "power failures" : "kills");
    if (!loses_power || oracle_.model().disk() == nullptr) return;
    std::string const path = directory_.subdirectory(std::to_string(one.options.id));
    std::filesystem::remove_all(path);
    if (one.synced_checkpoint.empty()) return;
    runtime::any_machine const reverted =
        opened_here(subject_.open(directory_.subdirectory(std::to_string(one.options.id))));
    disk_machine& database = runtime::disk_host::of(reverted).database.machine();
    for (auto const& [key, value] : one.synced_records) database.load(key, value);
    database.commit(one.synced_checkpoint);
  }

  node& victim() {
    node& any = nodes_[sim_.below(size)];
    if (sim_.one_in(2)) return any;
    for (node& one : nodes_) {
      if (one.process && one.process->node().core().leads()) return one;
    }
    return any;
  }

  /// Returns a time within the stall.
  duration stall_log(node& one) {
    one.log->hung_until = one.computer.now() + milliseconds(400);
    return sim_.up_to(milliseconds(350));
  }

  /// Up to a moment at which the node has just applied some.
  void await_entries(node& one) {
    auto const applied = [&] {
      return one.process->node().current_metrics().applied;
    };  // it may restart
    log_index const goal{applied().value + sim_.below(10)};
    for (int i = 0; i < 400 && one.process && applied() < goal; ++i) sim_.run_for(milliseconds(1));
  }

  /// Sometimes it is killed again while it catches up.
  void restart(node& one) {
    start(one);
    if (is_healed_ || !sim_.one_in(3)) return;
    sim_.after(stall_log(one), [this, &one] {
      if (is_healed_ || sim_.now() < one.computer.busy_until()) return;
      crash(one, false);
      start(one);
    });
  }

  void inject_fault() {
    node& one = victim();
    duration const span = sim_.up_to(milliseconds(2000));
    std::size_t const kind = sim_.below(oracle_.model().disk() != nullptr ? 6 : 5);
    if (!one.process || sim_.is_over() || sim_.now() < one.computer.busy_until()) return;
    sim_.trace("fault " + std::to_string(kind) + " at node " + std::to_string(one.options.id));
    if (kind < 2) {
      for (int i = 0; i < 8; ++i) call(one);  // so that the database has an open transaction
      sim_.one_in(3) ? sim_.run_for(stall_log(one)) : await_entries(one);
      crash(one, kind == 0);
      sim_.after(span, [this, &one] { restart(one); });
    } else if (kind == 2) {
      auto const host = static_cast<std::size_t>(one.options.id);
      for (std::size_t other = 1; other <= size; ++other) {
        net_.between(host, other).cut_until = sim_.now() + span;
        net_.between(other, host).cut_until = sim_.now() + span;
      }
    } else if (kind == 3) {
      one.computer.pause(span);
      sim_.count("pauses");
      // Queries arrive just before it continues, and ahead of the news from its peers.
      sim_.at(one.computer.busy_until(), [this, &one] {
        for (int i = 0; i < 4; ++i) call(one);
      });
    } else if (kind == 5) {
      one.computer.background.database_stalls_until = sim_.now() + span;
      sim_.count("database stalls");
    } else {
      one.process->node().hand_over({});
      one.process->node().turn();
    }
  }

  void call_later() {
    sim_.after(sim_.up_to(milliseconds(120)), [this] {
      if (is_healed_) return;
      call(nodes_[sim_.below(size)]);
      call_later();
    });
  }

  void call(node& at) {
    if (!at.process || sim_.now() < at.computer.busy_until()) return;
    sim_call const drawn = subject_.draw(draws_);
    outstanding_call added{.how = drawn.is_question ? delivery::question : delivery::exactly_once,
                           .until = at.computer.now() + seconds(2),
                           .handler = &oracle_,
                           .id = oracle_.begin(drawn)};
    // With this index, a stale query has the same choice of responses as any other.
    if (drawn.is_question && sim_.one_in(4)) added.min_index = oracle_.applied();
    at.process->node().own_calls().add(added, drawn.bytes);
    at.process->node().turn();
  }

  void heal() {
    is_healed_ = true;
    net_.heal();
    sim_.run_for(seconds(3));
    log_index const goal = oracle_.applied();
    auto const has_converged = [&] {
      return std::ranges::all_of(nodes_, [&](node const& one) {
        return one.process && one.process->node().unready().empty() && !executes_entries(one) &&
               one.process->node().current_metrics().applied == std::max(goal, oracle_.applied());
      });
    };
    instant const limit = sim_.now() + seconds(60);
    while (!sim_.is_over() && !has_converged()) {
      if (!sim_.step(limit)) sim_.fail("the nodes do not catch up after the faults have ended");
    }
    if (sim_.is_over()) return;
    if (oracle_.model().disk() != nullptr)
      runtime::disk_host::of(oracle_.model()).database.machine().commit("model");
    auto const digest = [](runtime::any_machine const& state) {
      return runtime::hash_state(state).digest.value_or(runtime::state_digest{}).saved;
    };
    for (node& one : nodes_) {
      runtime::any_machine state = one.process->node().state().inner();
      if (committed_database(one) != nullptr) runtime::disk_holder::of(state).replay = nullptr;
      if (digest(state) != digest(oracle_.model()))
        sim_.fail("node " + std::to_string(one.options.id) + " has another state than the model");
      crash(one, false);
    }
  }

  scratch_directory directory_;
  world sim_;
  network net_{sim_};
  machine_subject const& subject_;
  service_oracle oracle_;
  splitmix64 draws_;
  std::deque<node> nodes_;
  bool is_healed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
