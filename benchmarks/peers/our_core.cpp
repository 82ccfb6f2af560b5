// SPDX-License-Identifier: BSL-1.0
// The Raft core without a replica, doing the work of raft-rs and etcd: it takes a round of commands
// in one call, then stores, replicates and applies them. No client is tracked or answered.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "benchmarks/cluster.hpp"
#include "benchmarks/peers/log_rounds.hpp"
#include "synod/net/detail/loopback.hpp"
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"
#include "synod/version.hpp"

namespace peers {

namespace {

struct bare_options : synod::raft::with<synod::option::storage<synod::memory_log>> {};
using bare_core = synod::raft::core<bare_options>;
using bare_network = synod::loopback<bare_core::message>;

constexpr std::array<synod::node_id, log_nodes> voters{{{1}, {2}, {3}}};

// log_rounds detects a rejected proposal by counting the applied commands.
struct no_clients {
  void appended(synod::log_position) noexcept {}
  void refused(synod::refusal, std::optional<synod::node_id>) noexcept {}
  void read_ready(synod::ticket, synod::log_index) noexcept {}
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept {}
};

bare_core start_core(synod::node_id self, synod::memory_log& store) {
  synod::membership group;
  for (synod::node_id const id : voters) group.add_voter(id);
  (void)store.bootstrap(group).value();
  bare_core::options options;
  options.self = self;
  return bare_core::start(options, store.recover().value(), {}).value();
}

struct bare_node {
  bare_node(synod::node_id self, bare_network& net)
      : host(start_core(self, store), store, net.endpoint_of(self)) {}

  void apply_committed() {
    synod::log_index const commit = host.core().commit();
    while (applied < commit) {
      synod::entry_run run = *store.run_at(next(applied));
      run.first.index = next(applied);
      run.last = std::min(run.last, commit);
      run = synod::one_piece(store, run);
      applied = run.last;
      if (run.kind != synod::entry_kind::payload) continue;
      for (synod::payload_reader reader(*store.read(run)); !reader.done();) {
        machine.apply({}, reader.next(), {});
      }
    }
  }

  synod::memory_log store;
  synod::core_host<bare_core, synod::memory_log, bare_network::endpoint> host;
  bench::checksum_machine machine;
  synod::log_index applied;
};

class bare_log {
 public:
  bare_log() {
    while (!nodes_[0].host.core().leads()) heartbeat();
  }

  void commit(std::size_t first, std::size_t count) {
    std::size_t bytes = 0;
    for (std::size_t i = first; i < first + count; ++i) {
      bytes += synod::frame_entry(commands[i], batch_.data() + bytes);
    }
    auto const entries = static_cast<std::uint32_t>(count);
    std::uint64_t const target = machine(0).applied() + count;
    nodes_[0].host.step(synod::propose{{}, entries, bytes}, {{batch_.data(), bytes}, entries}, now_,
                        no_clients{});
    while (machine(0).applied() < target && exchange()) {
    }
  }

  void heartbeat() {
    now_ = *nodes_[0].host.core().next_deadline();
    nodes_[0].host.step(synod::timer_expired{}, {}, now_, no_clients{});
    while (exchange()) {
    }
  }

  void compact() {
    auto const upto = std::min({nodes_[0].applied, nodes_[1].applied, nodes_[2].applied});
    for (bare_node& node : nodes_) node.store.compact(upto);
  }

  bench::checksum_machine const& machine(std::size_t i) const { return nodes_[i].machine; }

 private:
  /// Runs the followers, then the leader. Returns false if all were idle.
  bool exchange() {
    bool busy = false;
    for (std::size_t i = log_nodes; i-- > 0;) {
      auto& host = nodes_[i].host;
      busy |= net_.take_all(voters[i], [&](synod::node_id from, auto const& message, auto content) {
        synod::received<bare_core::message> const event{from, message, content.entries,
                                                        content.bytes.size()};
        host.step(event, content, now_, no_clients{});
      });
      busy |= host.complete_writes(now_, no_clients{});
      nodes_[i].apply_committed();
    }
    return busy;
  }

  bare_network net_{voters};
  std::array<bare_node, log_nodes> nodes_{
      {{voters[0], net_}, {voters[1], net_}, {voters[2], net_}}};
  std::array<std::byte, synod::framed_bytes(command_bytes) * largest_round> batch_{};
  synod::instant now_;
};

}  // namespace

contender our_core() {
  return log_contender<bare_log>("log/synod_core", std::string{"synod-"} + synod::version_string,
                                 "BSL-1.0");
}

}  // namespace peers
