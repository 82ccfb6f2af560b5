// SPDX-License-Identifier: BSL-1.0
// The state a node persists besides its log (figure 2 of the paper), and its stored form.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::raft {

struct term_and_vote {
  ballot term;
  std::optional<node_id> vote;

  static constexpr term_and_vote of(hard_state const& stored) noexcept {
    auto const [term, vote, has_voted] = stored.words;
    return {{term}, has_voted != 0 ? std::optional{node_id{vote}} : std::nullopt};
  }
  constexpr hard_state to_hard_state() const noexcept {
    return {{term.value, vote ? vote->value : 0, vote.has_value()}};
  }

  friend constexpr bool operator==(term_and_vote const&, term_and_vote const&) = default;
};

}  // namespace synod::inline SYNOD_ABI::raft

#include "synod/base/detail/restore_macros.inc"
