// expect: the sink's hook is: void decided
// SPDX-License-Identifier: BSL-1.0
// An optional hook with another parameter is a warning, which is an error here.
#pragma GCC diagnostic error "-Wdeprecated-declarations"
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"

struct my_raft : synod::raft::with<synod::option::storage<synod::memory_log>> {};

struct net {
  void send(synod::node_id, synod::raft::message const&, synod::payload) noexcept;
};

struct sink {
  void appended(synod::log_position);
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>);
#ifdef SYNOD_VALID
  void decided(synod::log_index);
#else
  void decided(synod::log_position);
#endif
  void refused(synod::refusal, std::optional<synod::node_id>);
};

void pass(synod::core_host<synod::raft::core<my_raft>, synod::memory_log, net>& host) {
  host.step(synod::propose{}, {}, {}, sink{});
}
