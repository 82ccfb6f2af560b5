// SPDX-License-Identifier: BSL-1.0
// Rules that make a quorum system from the list of those who vote: where it matters who they are.
#pragma once

#include <concepts>
#include <span>
#include <type_traits>

#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// The system that a rule has made; null where it has none for these voters.
template <class Made>
constexpr Made const* system_in(Made const& made) noexcept {
  return &made;
}
template <class Made>
constexpr Made const* system_in(result<Made> const& made) noexcept {
  return made ? &made.value() : nullptr;
}

}  // namespace detail

/// A type with `static auto of(std::span<node_id const> voters) noexcept`, which gives the quorum
/// system of a group with these voters, or a pair of systems, or a `result` of either. Slot i of
/// the system is `voters[i]`; the voters come in the order of their ids, each once.
///
///     // Node 1 decides together with any other one.
///     struct with_the_first {
///       static constexpr auto of(std::span<synod::node_id const> voters) noexcept { ... }
///     };
///
/// Protocols take it as `option::quorum`. They ask once for each configuration, of a joint one for
/// each half, and keep the answers for all sets of voters: what `is_quorum` costs matters little.
/// The same voters must always have the same system, on every node; nothing may be allocated.
/// by_node.hpp and by_expression.hpp have the usual rules.
template <class R>
concept quorum_rule = requires(std::span<node_id const> voters) {
  { R::of(voters) } noexcept;
  requires quorum_system<std::remove_cvref_t<decltype(*detail::system_in(R::of(voters)))>> ||
               quorum_pair<std::remove_cvref_t<decltype(*detail::system_in(R::of(voters)))>>;
};

}  // namespace synod::inline SYNOD_ABI
