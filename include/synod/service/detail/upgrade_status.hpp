// SPDX-License-Identifier: BSL-1.0
// How far an upgrade of the state machine has come.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// The program that a node runs, or ran last.
struct node_program {
  std::uint64_t id = 0;
  std::uint32_t version = 0;    ///< of its state machine, plus those of the parts
  bool is_newer = false;        ///< it has a `version`, a call or a member that is not in force
  bool holds_upgrades = false;  ///< the option

  friend bool operator==(node_program const&, node_program const&) = default;
};

enum class upgrade_phase : std::uint8_t {
  none,     ///< no node is newer
  rolling,  ///< some nodes are; any of them can roll back
  held      ///< all are, and can still roll back until `admin::finalize_upgrade`
};
constexpr upgrade_phase last_value(upgrade_phase) { return upgrade_phase::held; }
constexpr char const* name_of(upgrade_phase phase) noexcept {
  return phase == upgrade_phase::none      ? "none"
         : phase == upgrade_phase::rolling ? "rolling"
                                           : "held";
}

/// Empty for a machine that works on bytes, and from a node of 0.3.0.
struct upgrade_status {
  std::uint32_t version = 0;  ///< in force
  upgrade_phase phase = upgrade_phase::none;
  std::vector<node_program> nodes{};  ///< by ID; without those that have not reported yet

  friend bool operator==(upgrade_status const&, upgrade_status const&) = default;
};

}  // namespace synod::inline SYNOD_ABI
