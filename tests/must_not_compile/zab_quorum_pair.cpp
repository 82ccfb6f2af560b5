// expect: raft: a quorum_pair needs terms that belong to one node each: use Paxos
// SPDX-License-Identifier: BSL-1.0
// Two nodes could lead the same epoch of Zab. Ballots of Paxos have owners.
#include "synod/paxos.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/zab.hpp"

struct my_log {
  synod::log_position base() const noexcept;
  std::optional<synod::entry_run> run_at(synod::log_index) const noexcept;
  synod::log_index fits(synod::log_index, synod::log_index, std::uint64_t) const noexcept;
  std::optional<synod::configuration> configuration_before(synod::log_index) const noexcept;
};

using synod::option::quorum;
using synod::option::storage;
#ifdef SYNOD_VALID
struct mine : synod::paxos::with<quorum<synod::writes_by<3>>, storage<my_log>> {};
synod::paxos::core<mine> node;
#else
struct mine : synod::zab::with<quorum<synod::writes_by<3>>, storage<my_log>> {};
synod::zab::core<mine> node;
#endif
