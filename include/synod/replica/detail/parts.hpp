// SPDX-License-Identifier: BSL-1.0
// Helpers that select a replica's optional parts from its core, store, machine and transport types.
#pragma once

#include <concepts>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/consensus/detail/log_protocol.hpp"

namespace synod::inline SYNOD_ABI {

/// A core that reports the current leader. A replica batches commands only with such a core,
/// because it must know when to redirect queued commands to another node.
template <class Core>
concept tells_leadership = requires(Core const& core) {
  { core.leadership() } noexcept -> std::same_as<leadership>;
};

namespace detail {

template <class Core>
concept takes_commit_notices =
    requires(Core core, typename Core::commit_notice notice, host_archetype<Core>& host) {
      core.step(notice, instant{}, host);
    };

template <class Part>
struct absent {};

/// `Part` if `Is` is true, otherwise an empty placeholder.
template <bool Is, class Part>
using part_if = std::conditional_t<Is, Part, absent<Part>>;

/// Constructs `Part` from the arguments; an `absent` part ignores them.
template <class Part, class... Given>
Part make_part(Given const&... given) {
  if constexpr (std::is_constructible_v<Part, Given const&...>) {
    return Part(given...);
  } else {
    return {};
  }
}

/// Scope guard for the replica's public functions: asserts that they are not re-entered.
class no_reentry {
 public:
  explicit no_reentry(bool& busy) noexcept : busy_(busy) {
    SYNOD_EXPECTS(!busy, "replica: called from its own handler, machine or transport");
    busy_ = true;
  }
  ~no_reentry() { busy_ = false; }
  no_reentry(no_reentry const&) = delete;
  no_reentry& operator=(no_reentry const&) = delete;

 private:
  bool& busy_;
};

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
