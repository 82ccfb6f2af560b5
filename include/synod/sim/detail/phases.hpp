// SPDX-License-Identifier: BSL-1.0
// The phases of a simulated run: faults and clients; faults alone; healed and left alone, until it
// has converged and some time longer; healed with clients.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/sim/detail/faults.hpp"

namespace synod::inline SYNOD_ABI {

/// Goes from one phase to the next, and demands progress after the healing (O-LIVE). Holds nothing:
/// its state is the simulator's.
template <class Sim>
class sim_phases {
  using act = typename Sim::act;
  using phase = typename Sim::phase;
  static constexpr duration election_timeout = Sim::election_timeout;

 public:
  explicit sim_phases(Sim& sim) noexcept : sim_(sim) {}

  void begin() {
    std::uint64_t const p = election_timeout.ns;
    duration const harassed{12 * p + sim_.chance_.below(24 * p)};
    sim_.silent_for_ = {sim_.chance_.below(4) == 0 ? 0 : sim_.chance_.below(6 * p)};
    later(act::next_phase, harassed);
  }

  void next() {
    sim_.phase_ = static_cast<phase>(static_cast<int>(sim_.phase_) + 1);
    if (sim_.phase_ == phase::silent) {
      say("---- clients are silent");
      sim_.model_.silence();
      later(act::next_phase, sim_.silent_for_);
    } else if (sim_.phase_ == phase::idle) {
      say("---- healed, and left alone");
      heal();
      later(act::next_phase, {20 * election_timeout.ns});
    } else if (sim_.phase_ == phase::converged) {
      // A machine in which something ends by itself moves on, and all have that a moment later.
      bool const has = sim_.model_.converged();
      if (!has && ++sim_.judged_ < 100) {
        sim_.phase_ = phase::idle;
        return later(act::next_phase, {election_timeout.ns / 20});
      }
      sim_.judged_ = 0;
      if (!has) {
        sim_.verdict().report("O-LIVE", "healed and left alone, the cluster does not converge");
      }
      sim_.settled_ballot_ = sim_.model_.highest_ballot();
      later(act::next_phase, {5 * election_timeout.ns});
    } else {
      if (sim_.model_.highest_ballot() != sim_.settled_ballot_) {
        sim_.verdict().report("O-QUIET", "nothing is wrong, and a ballot rises");
      }
      say("---- clients are back");
      sim_.model_.resume();
      later(act::judge, election_timeout);
    }
  }

  void judge() {
    sim_.over_ = sim_.model_.done();
    if (Sim::charges_time && sim_.model_.highest_ballot() != sim_.settled_ballot_)
      sim_.verdict().report("O-LOAD", "nothing is wrong, and slow calls cause an election");
    if (!sim_.over_ && ++sim_.judged_ == 200) {
      sim_.verdict().report("O-LIVE", "healed, and clients wait in vain");
      sim_.over_ = true;
    }
    later(act::judge, {election_timeout.ns / 2});
  }

 private:
  void heal() {
    sim_.mix_ = fault_mix::none(election_timeout);
    sim_.network_.cut.mend();
    sim_.network_.trap.mend();
    for (std::size_t slot = 0; slot < sim_.nodes_.size(); ++slot) {
      auto& n = sim_.nodes_[slot];
      n.disk_slow = false;
      n.disk_hangs_until = {};
      n.clock.run_at_own_rate(sim_.now_);
      if (n.up()) sim_.arm(slot);
    }
  }

  void later(act what, duration span) { sim_.queue_.push(sim_.now_ + span, Sim::code(what), 0, 0); }
  void say(char const* text) const {
    sim_.note([&] { return text; });
  }

  Sim& sim_;
};

}  // namespace synod::inline SYNOD_ABI
