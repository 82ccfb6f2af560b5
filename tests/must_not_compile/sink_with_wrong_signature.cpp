// expect: core_host: the sink lacks: void appended.log_position first.
// at most: 25 lines
// SPDX-License-Identifier: BSL-1.0
// A sink with the signature of the core's own host.
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"

struct my_raft : synod::raft::with<synod::option::storage<synod::memory_log>> {};

struct net {
  void send(synod::node_id, synod::raft::message const&, synod::payload) noexcept;
};

struct sink {
#ifdef SYNOD_VALID
  void appended(synod::log_position);
#else
  void appended(synod::ticket, synod::log_position);
#endif
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>);
  void refused(synod::refusal, std::optional<synod::node_id>);
};

void pass(synod::core_host<synod::raft::core<my_raft>, synod::memory_log, net>& host) {
  host.step(synod::propose{}, {}, {}, sink{});
}
