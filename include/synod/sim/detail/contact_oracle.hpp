// SPDX-License-Identifier: BSL-1.0
// O-LIVE and O-QUIET, as far as they follow from who heard whom: a leader that cannot lead gives
// up, and a node that reaches nobody disturbs nobody.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/sim/detail/log_oracles.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// Takes any message for a contact, which is milder than the protocol is with itself.
class contact_oracle {
 public:
  /// A new run.
  void begin(std::size_t nodes, log_quorums quorums, duration election_timeout,
             sim_verdict& verdict) {
    nodes_ = nodes;
    quorums_ = quorums;
    election_timeout_ = election_timeout;
    verdict_ = &verdict;
    of_.fill({});
  }
  void started(std::size_t slot, instant now) {
    of_[slot] = {};
    of_[slot].heard.fill(now);
    of_[slot].since = of_[slot].wrote = now;
  }

  /// A message arrived.
  void heard(std::size_t slot, std::size_t from, instant now) noexcept {
    of_[slot].heard[from] = now;
    of_[slot].met |= std::uint32_t{1} << from;
  }
  /// A write was issued while none was outstanding, or one was reported.
  void wrote(std::size_t slot, instant now) noexcept { of_[slot].wrote = now; }
  void became_leader(std::size_t slot, instant now) noexcept { of_[slot].since = now; }

  /// It still leads: within two time-outs a quorum was heard, and a disk that has something to
  /// write wrote.
  void leads(std::size_t slot, instant now, bool writing) {
    contacts const& c = of_[slot];
    if (now - c.since <= allowed()) return;
    if (now - quorum_heard(slot, now) > allowed()) {
      report("O-LIVE", slot, "leads, and has heard of no quorum for two time-outs");
    }
    if (writing && now - c.wrote > allowed()) {
      report("O-LIVE", slot, "leads, and its disk has written nothing for two time-outs");
    }
  }

  /// It raises its ballot by itself: only where a quorum was heard meanwhile. (A campaign lasts
  /// less than two time-outs.)
  void campaigns(std::size_t slot, instant now) {
    contacts const& c = of_[slot];
    std::size_t lately = 1;
    for (std::size_t other = 0; other < nodes_; ++other) {
      if (other != slot && (c.met >> other & 1) != 0 && now - c.heard[other] <= allowed()) ++lately;
    }
    if (lately < quorums_.elect) {
      report("O-QUIET", slot, "raises its ballot, and has heard of no quorum that it would win");
    }
  }

 private:
  struct contacts {
    std::array<instant, largest_group_size> heard{};  // by slot
    std::uint32_t met = 0;                            // who was heard at all in this life
    instant since;                                    // it leads
    instant wrote;                                    // the disk's last progress
  };

  duration allowed() const noexcept { return {2 * election_timeout_.ns}; }

  // The latest instant since which a quorum was heard, this node included.
  instant quorum_heard(std::size_t slot, instant now) const {
    std::array<instant, largest_group_size> heard = of_[slot].heard;
    heard[slot] = now;
    instant latest;
    for (std::size_t a = 0; a < nodes_; ++a) {
      std::size_t since = 0;
      for (std::size_t b = 0; b < nodes_; ++b) since += heard[b] >= heard[a] ? 1 : 0;
      if (since >= quorums_.commit && heard[a] > latest) latest = heard[a];
    }
    return latest;
  }
  void report(char const* oracle, std::size_t slot, char const* what) {
    verdict_->report(oracle, "n" + std::to_string(slot + 1) + " " + what);
  }

  std::size_t nodes_ = 0;
  log_quorums quorums_;
  duration election_timeout_;
  sim_verdict* verdict_ = nullptr;
  std::array<contacts, largest_group_size> of_{};
};

}  // namespace synod::inline SYNOD_ABI
