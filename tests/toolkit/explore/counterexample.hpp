// SPDX-License-Identifier: BSL-1.0
// Turns a schedule of the reduced model into a short one that the full model can run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "tests/toolkit/explore/group.hpp"

namespace synod::test::explore {

/// Takes these steps, and the local ones between them, up to the first violation. Returns all that
/// were taken; nothing if one is impossible, or there is no violation.
template <class Config, class Action>
std::optional<std::vector<Action>> replay(group<Config>& full, std::vector<Action> const& steps) {
  std::vector<Action> taken;
  auto now = full.initial();
  for (Action const& step : steps) {
    auto const& own = now.members[step.place];
    if (step.by.what == event::receive && !full.packets().has(own.inbox, step.by.argument))
      return std::nullopt;
    if (step.by.what == event::read && step.by.argument > full.properties().committed(now.past))
      return std::nullopt;
    std::map<std::uint32_t, Action> arrivals{{own.node, {}}};
    full.walk(now, step.place, own.node, [&](Action const& by, auto const& edge) {
      return full.is_local(now, by, edge) && arrivals.try_emplace(*edge.to, by).second;
    });
    if (!arrivals.contains(step.from)) return std::nullopt;
    std::vector<Action> path{step};
    while (path.front().from != own.node) path.insert(path.begin(), arrivals.at(path.front().from));
    for (Action const& each : path) {
      now = full.after(now, each);
      taken.push_back(each);
      if (now.violation != nullptr) return taken;
    }
  }
  return std::nullopt;
}

/// Two lines for each event: what happens, and the node's state after it. Empty if the full model
/// does not reproduce the violation.
template <class Config, class Action>
std::string counterexample(group<Config>& full, std::vector<Action> steps) {
  if (!replay(full, steps)) return {};
  for (std::size_t at = steps.size(); at-- > 0;) {
    std::vector<Action> fewer = steps;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(at));
    if (replay(full, fewer)) steps = fewer;
  }
  std::vector<Action> const shortest = *replay(full, steps);
  std::ostringstream text;
  for (Action const& each : shortest) full.graph().print(text, each.from, each.by);
  return text.str();
}

}  // namespace synod::test::explore
