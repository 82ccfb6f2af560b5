// SPDX-License-Identifier: BSL-1.0
// Measures a Lua pattern search in advance, because Lua's own matcher cannot be interrupted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "apps/server/step_budget.hpp"

namespace synod_server::lua {

struct pattern_search {
  std::string_view subject;
  std::string_view pattern;
  std::size_t start = 0;
  std::int64_t max_matches = 1;
  bool may_anchor = true;  ///< false for gmatch, where `^` is an ordinary character
};

/// Backtracks as Lua 5.1 will, and charges each step. Returns the number of matches.
std::uint64_t charge_search(pattern_search search, step_budget& budget);
/// The same for a search without special characters.
void charge_plain_search(pattern_search const& search, step_budget& budget);

}  // namespace synod_server::lua
