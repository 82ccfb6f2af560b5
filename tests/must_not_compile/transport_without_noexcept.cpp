// expect: transport lacks: void send.node_id, message const&, payload. noexcept
// at most: 15 lines
// SPDX-License-Identifier: BSL-1.0
// A transport must not throw.
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"

struct my_raft : synod::raft::with<synod::option::storage<synod::memory_log>> {};

struct net {
#ifdef SYNOD_VALID
  void send(synod::node_id, synod::raft::message const&, synod::payload) noexcept;
#else
  void send(synod::node_id, synod::raft::message const&, synod::payload);
#endif
};

struct sink {
  void appended(synod::log_position);
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>);
  void refused(synod::refusal, std::optional<synod::node_id>);
};

void pass(synod::core_host<synod::raft::core<my_raft>, synod::memory_log, net>& host) {
  host.step(synod::propose{}, {}, {}, sink{});
}
