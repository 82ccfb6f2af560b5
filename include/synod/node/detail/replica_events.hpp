// SPDX-License-Identifier: BSL-1.0
// Passes a replica's events to the state check and to the owner of a `cluster_member`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <functional>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/replica/answer.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <class Owner, class Check>
struct replica_events {
  Owner& owner;
  Check& check;
  std::function<bool()> has_older_peers;

  void on_answer(ticket id, answer const& what) noexcept { owner.on_answer(id, what); }
  void stepped([[maybe_unused]] auto const& core) noexcept {
    if constexpr (requires { owner.stepped(core); }) owner.stepped(core);
  }
  void applied(log_index index, std::span<std::byte const> command, auto const& state) noexcept {
    check.applied(index, command, state);
    if constexpr (requires { owner.applied(index, command, state); })
      owner.applied(index, command, state);
  }
  void restored([[maybe_unused]] log_index index, [[maybe_unused]] auto const& state) noexcept {
    check.restored();
    if constexpr (requires { owner.restored(index, state); }) owner.restored(index, state);
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
