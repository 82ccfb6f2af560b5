// SPDX-License-Identifier: BSL-1.0
// A plain or a sharded service with default options, on hosts that charge for CPU time and
// bandwidth. Nothing fails, so nothing may look like a failure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/runtime/shard/load_plain_nodes.hpp"

namespace load_test {

namespace sharding = synod::runtime::sharding;

class sharded_nodes final : public cluster {
 public:
  sharded_nodes(sharding::blocking_world& in, settings const& chosen)
      : hosts_(in, setup(chosen)), shards_(chosen.shards) {}

  network& net() override { return hosts_.net(); }
  std::size_t leader() override { return hosts_.leader(0); }
  std::uint64_t terms() override {
    std::uint64_t sum = 0;
    for (std::uint32_t shard = 0; shard < shards_; ++shard)
      sum += metric(1, "synod_shard_term{shard=\"" + std::to_string(shard) + "\"}");
    return sum;
  }
  std::string metrics(std::size_t node) override {
    auto& one = *hosts_.at(node).process->node;
    return one.prometheus_text() + "synod_client_bytes " +
           std::to_string(one.network().metrics().client_bytes);
  }
  log_index applied(std::size_t node) override { return hosts_.at(node).groups().applied(0); }
  std::optional<snapshot_info> snapshot(std::size_t node) override {
    auto& disk = *hosts_.at(node).disk;
    return disk.open(0, disk.replica_of(0)).snapshot();
  }
  detail::node_sim::simulated_driver& driver(std::size_t node) override {
    return *hosts_.at(node).process;
  }
  caller local(std::size_t node) override { return through(*hosts_.at(node).process); }
  caller remote() override { return through(hosts_.start_client()); }

 private:
  sharding::shard_hosts_setup setup(settings const& chosen) {
    sharded_cluster_options shape;
    shape.shards = chosen.shards;
    shape.configure = [&](sharded_options& options) {
      options.snapshot_entries = chosen.snapshot_entries;
      options.snapshot_bytes_per_second = chosen.snapshot_bytes_per_second;
      options.events = recorder();
      if (chosen.saves_in_background) options.snapshot_in_place_bytes = 1;
      chosen.set_limits(options);
    };
    auto all = sharding::hosts_setup(shape, busy_machine{});
    all.latency = latency;
    all.on_start = [this](sharding::shard_process& process, sharded_options const&) {
      charge(process, process.host());
    };
    if (chosen.saves_in_background) all.make_workers = snapshot_workers;
    return all;
  }
  static sharding::shard_workers snapshot_workers(sharding::shard_process& process) {
    using worker = detail::node_sim::simulated_snapshots<sharding::group_sessions>;
    return {.snapshots = [&process](auto& target, sharding::group_sessions like) {
      return std::make_unique<worker>(process, target, std::move(like));
    }};
  }
  caller through(sharding::shard_process& process) {
    auto send = [this, &process](request const& what, completion done) {
      sharding::plain_call const call{shards_, {{{}, what.how != delivery::question}}, what.bytes};
      process.calls().send(what.shard, what.how, sharding::request_bytes(call), {what.timeout},
                           [then = std::move(done)](call_status status, auto) { then(status); });
    };
    return {process.host(), send, [&process] { process.client->stop(); }};
  }

  sharding::shard_hosts hosts_;
  std::uint32_t shards_;
};

enum class service_kind : std::uint8_t { in_memory, batching, sharded };

/// The outcomes of some calls.
struct call_outcomes {
  std::size_t sent = 0;
  std::map<call_status, std::size_t> ended;
  std::map<call_status, duration> longest;
  std::vector<duration> rejected_after;
  instant last_end;

  std::size_t done() { return ended[call_status::done]; }
  duration slowest() { return longest[call_status::done]; }
};

class rig {
 public:
  explicit rig(service_kind kind, settings chosen = {}) {
    chosen.batches = kind == service_kind::batching;
    lapsed_leases = 0;
    if (kind == service_kind::sharded) {
      nodes = std::make_unique<sharded_nodes>(world, chosen);
    } else {
      nodes = std::make_unique<plain_nodes>(world, chosen);
    }
    nodes->clock = &world;
    world.pass(seconds(8));
    first_terms_ = nodes->terms();
  }

  std::size_t follower() const { return nodes->leader() % 3 + 1; }
  caller client() {
    caller made = nodes->remote();
    world.pass(milliseconds(20));
    return made;
  }
  void shape(std::size_t a, std::size_t b, std::uint64_t bytes_per_second, duration one_way = {}) {
    for (auto const& [from, to] : {std::pair{a, b}, std::pair{b, a}})
      nodes->net().between(from, to) = {
          {}, {UINT64_MAX}, seconds(1).ns / bytes_per_second, one_way};
  }
  void shape_peers(std::uint64_t bytes_per_second, duration one_way = {}) {
    for (std::size_t node = 1; node <= 3; ++node)
      shape(node, node % 3 + 1, bytes_per_second, one_way);
  }

  /// The node's loop has other work, which takes `span` between any two of its turns.
  void keep_busy(std::size_t node, duration span) {
    auto& driver = nodes->driver(node);
    driver.pause(span);
    world.at(driver.busy_until() + microseconds(10), [=, this] { keep_busy(node, span); });
  }

  void send(caller const& from, request const& what, call_outcomes& into,
            std::function<void()> then = {}) {
    ++into.sent;
    from.send(what, [this, &into, next = std::move(then), sent = world.now()](call_status status) {
      if (is_over_) return;
      ++into.ended[status];
      into.longest[status] = std::max(into.longest[status], world.now() - sent);
      if (status == call_status::overloaded) into.rejected_after.push_back(world.now() - sent);
      into.last_end = world.now();
      if (next) next();
    });
  }
  /// Sends `count` calls in every `period`, whatever becomes of them.
  call_outcomes& offer(caller const& from, request const& what, std::size_t count,
                       duration period = {}, duration span = {}) {
    call_outcomes& outcomes = outcomes_.emplace_back();
    for (duration at{}; at == duration{} || at < span;
         at.ns += std::max<std::uint64_t>(period.ns, 1)) {
      world.after(at, [=, this, &outcomes] {
        for (std::size_t i = 0; i < count; ++i) send(from, what, outcomes);
      });
    }
    return outcomes;
  }
  /// Renews a lease three times in each TTL, as a `lease` does.
  call_outcomes& hold_lease(caller const& from, duration span) {
    call_outcomes& renewals =
        offer(from, request_of(renew{++leases_}), 1, {lease_ttl.ns / 3}, span);
    leases_held_.push_back(&renewals);
    return renewals;
  }

  /// O-LOAD: what the load has made look like a failure; empty if nothing.
  std::string violation() {
    if (!world.outcome().violation.empty()) return world.outcome().violation;
    if (nodes->terms() != first_terms_) return "the term has changed";
    if (lapsed_leases != 0) return "the cluster has ended a lease that was being renewed";
    for (call_outcomes* const each : leases_held_) {
      if (each->done() != each->sent || each->slowest().ns > lease_ttl.ns / 2)
        return "a client has lost a lease; its slowest renewal took " + to_text(each->slowest());
    }
    return {};
  }

  rig(rig const&) = delete;
  rig& operator=(rig const&) = delete;
  ~rig() {
    is_over_ = true;
    nodes.reset();
  }

  sharding::blocking_world world{1, nullptr, 20'000'000};
  std::unique_ptr<cluster> nodes;

 private:
  std::deque<call_outcomes> outcomes_;
  std::vector<call_outcomes*> leases_held_;
  std::uint64_t first_terms_ = 0;
  std::uint32_t leases_ = 0;
  bool is_over_ = false;
};

}  // namespace load_test
