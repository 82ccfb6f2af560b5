// SPDX-License-Identifier: BSL-1.0
// One node of a service, as an operator sees it.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

enum class member_role : std::uint8_t {
  voter,  ///< also every settled node of a sharded service
  learner,
  joining,  ///< listed, but not started or not caught up yet
  leaving,
};
constexpr member_role last_value(member_role) { return member_role::leaving; }
constexpr char const* name_of(member_role role) noexcept {
  switch (role) {
    case member_role::voter: return "voter";
    case member_role::learner: return "learner";
    case member_role::joining: return "joining";
    case member_role::leaving: return "leaving";
  }
  return "?";
}

struct member_status {
  std::uint64_t id = 0;
  std::string address{};  ///< for peers; may be empty for one that is leaving
  member_role role = member_role::voter;
  bool is_connected = false;  ///< to the node that responded
};

}  // namespace synod::inline SYNOD_ABI
