// SPDX-License-Identifier: BSL-1.0
// Advances replicated time to deadlines that a run of a few seconds would never reach.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/print.hpp"
#include "synod/sim/detail/caught_machine.hpp"
#include "synod/sim/detail/setup.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A jump is an ordinary time entry that the leader proposes, so node clocks and elections are
/// unaffected. It is recorded as a request, which lets `shrink` remove it.
class time_jumps {
 public:
  time_jumps() = default;
  time_jumps(splitmix64 random, duration max_random_jump)
      : random_(random),
        max_random_jump_(random_.below(2) == 0 ? max_random_jump : duration{}),
        waits_for_healing_(random_.below(4) == 0) {}

  /// The delay until the next `jump`. Jumps end soon after healing, so the cluster can converge.
  std::optional<duration> next(bool is_healed, duration election_timeout) noexcept {
    if (is_healed && ++after_healing_ > 6) return std::nullopt;
    return duration{1 + random_.below((is_healed ? 2 : 8) * election_timeout.ns)};
  }

  /// Calls `before(distance)` and proposes the entry, unless no jump is possible or wanted.
  void jump(auto& simulator, std::optional<std::size_t> leader, auto const& before) {
    splitmix64 random{random_()};
    if (!leader || (waits_for_healing_ && !simulator.healed())) return;
    auto const* const given = simulator.requests();
    auto const is_this = [&](sim_request const& one) {
      return one.client == client && one.at == simulator.now();
    };
    if (given != nullptr && std::none_of(given->begin(), given->end(), is_this)) return;

    auto const& state = simulator.nodes()[*leader].process->machine().inner();
    instant const to = target(state.inner(), state.now(), random);
    if (to <= state.now() || to > horizon) return;
    if (given == nullptr) simulator.requested({client, *leader, simulator.now(), random});
    simulator.note([&] { return "replicated time jumps to " + to_text(to); });
    before(to - state.now());
    auto const entry = machine::framed_command(machine::session_advance{to});
    simulator.call(*leader, [&](auto& node, instant now) { node.propose(payload{entry, 1}, now); });
  }

 private:
  static constexpr std::size_t client = 255;
  /// A century. Later deadlines mean "never", and would overflow the machine's arithmetic.
  static constexpr instant horizon{seconds(std::uint64_t{100} * 365 * 24 * 3600).ns};

  template <class Machine>
  instant target(Machine const& state, instant now, splitmix64& random) const {
    // For TTLs that are checked only in `apply`, or hidden behind a periodic deadline.
    if (max_random_jump_ != duration{} && random.below(3) == 0) {
      std::uint64_t const halvings = random.below(3) == 0 ? 0 : random.below(24);
      return now + duration{max_random_jump_.ns >> halvings};
    }
    if constexpr (expires<Machine>) {
      switch (random.below(4)) {
        case 0: return deadline_after(state, 64, now);
        case 1: {  // just short of it, so that calls race with the expiry
          std::uint64_t const due = deadline_after(state, 0, now).ns;
          return {due - std::min(due, random.below(milliseconds(50).ns))};
        }
        default: return deadline_after(state, 0, now);
      }
    }
    return now;
  }
  /// Looks past up to `skipped` deadlines on a copy, since short TTLs hide long ones.
  template <class Machine>
  static instant deadline_after(Machine copy, int skipped, instant now) {
    auto const found_before = broken_law;
    for (auto due = copy.next_deadline(); due && *due <= horizon; due = copy.next_deadline()) {
      now = std::max(now, *due);
      if (skipped-- == 0) break;
      copy.expire(now);
    }
    broken_law = found_before;  // only what happens on a node is a finding
    return now;
  }

  splitmix64 random_;
  duration max_random_jump_;
  bool waits_for_healing_ = false;
  int after_healing_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
