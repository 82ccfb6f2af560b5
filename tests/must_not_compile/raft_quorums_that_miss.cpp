// expect: raft: an election quorum is disjoint from another quorum
// SPDX-License-Identifier: BSL-1.0
// Two nodes decide, however many there are: of four, two could elect and two others commit.
#include "synod/raft.hpp"

struct my_log {
  synod::log_position base() const noexcept;
  std::optional<synod::entry_run> run_at(synod::log_index) const noexcept;
  synod::log_index fits(synod::log_index, synod::log_index, std::uint64_t) const noexcept;
  std::optional<synod::configuration> configuration_before(synod::log_index) const noexcept;
};

struct a_few {
  std::size_t voters = 0;
  constexpr std::size_t size() const noexcept { return voters; }
  constexpr bool is_quorum(synod::voter_set who) const noexcept {
#ifdef SYNOD_VALID
    return who.size() > voters / 2;
#else
    return who.size() >= 2;
#endif
  }
  friend constexpr bool operator==(a_few, a_few) = default;
};

using synod::option::quorum;
using synod::option::storage;
struct my_raft : synod::raft::with<quorum<a_few>, storage<my_log>> {};
synod::raft::core<my_raft> node;
