// SPDX-License-Identifier: BSL-1.0
// Swarm testing: each run switches on a random subset of the features.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "synod/sim/detail/node_world.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

template <class Features>
struct feature {
  char const* name;  ///< begins with "feature: ", so that a search pairs it with the faults
  bool Features::* is_on;
  std::size_t one_run_in;
};

/// `Features::table()` lists them.
template <class Features>
Features draw_features(world& sim) {
  Features drawn;
  for (feature<Features> const& each : Features::table()) {
    if (!sim.one_in(each.one_run_in)) continue;
    drawn.*each.is_on = true;
    sim.count(each.name);
    sim.trace(each.name);
  }
  return drawn;
}
/// Satisfies `administrators`. Simulated links need no encryption to have the name "client".
inline constexpr auto simulated_tls = [](auto const&, std::string&) { return nullptr; };

template <class Features>
std::vector<std::string> feature_names() {
  std::vector<std::string> names;
  names.reserve(Features::table().size());
  for (feature<Features> const& each : Features::table()) names.emplace_back(each.name);
  return names;
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
