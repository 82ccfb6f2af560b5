// SPDX-License-Identifier: BSL-1.0
// The properties of a state machine that generic code branches on.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI::machine {
class kv;
}  // namespace synod::inline SYNOD_ABI::machine

namespace synod::inline SYNOD_ABI::detail {

/// Whether `Machine::restored` may get a `shrinking_input`: it never looks back at what a reader
/// has released.
template <class Machine>
inline constexpr bool reads_snapshot_once = false;

/// Whether the saved bytes depend on neither platform nor program version. Those of a typed machine
/// never do. Its `fingerprint` lacks that property: it changes when the machine gains a member.
template <class Machine>
inline constexpr bool has_canonical_bytes = std::same_as<Machine, machine::kv>;

/// A machine without its type has every optional member, so no concept can tell these. They are
/// constant for a machine, its copies and what it restores.
struct machine_features {
  bool is_typed = false;      ///< has versions and a schema, and its commands have IDs
  bool is_saveable = false;   ///< otherwise nothing may save or restore it
  bool is_freezable = false;  ///< implies `is_saveable`; `can_freeze` tells whether that is cheap
  bool takes_context = false;
  bool has_limits = false;
  bool measures_itself = false;  ///< has `saves_within`
  bool reads_once = false;       ///< see `reads_snapshot_once`
  bool is_canonical = false;     ///< see `has_canonical_bytes`
  date_use dates = date_use::none;
};

template <class Machine>
concept agrees_on_versions = requires(Machine const& machine) { machine.has_agreed(); };
template <class Machine>
concept measures_its_snapshot = requires(Machine const& machine) { machine.saves_within(0); };

template <class Machine>
inline constexpr machine_features features_of_type{
    .is_typed = agrees_on_versions<Machine>,
    .is_saveable = saveable<Machine>,
    .is_freezable = freezable<Machine>,
    .takes_context = applies_in_context<Machine>,
    .has_limits = lists_limits<Machine>,
    .measures_itself = measures_its_snapshot<Machine>,
    .reads_once = reads_snapshot_once<Machine>,
    .is_canonical = has_canonical_bytes<Machine> || agrees_on_versions<Machine>,
    .dates = date_use_of<Machine>()};

/// For `sessions`, those of the machine inside. A constant unless that one is type-erased.
template <class Machine>
machine_features const& features_of([[maybe_unused]] Machine const& machine) noexcept {
  if constexpr (requires { machine.synod_features(); }) {
    return machine.synod_features();
  } else {
    return features_of_type<Machine>;
  }
}

/// What hashing the state costs, in bytes, for a machine that knows it in O(1).
template <class Machine>
std::optional<std::uint64_t> hash_cost([[maybe_unused]] Machine const& state) noexcept {
  if constexpr (std::same_as<Machine, machine::kv>) {
    return state.bytes() + std::uint64_t{32} * state.size();
  } else if constexpr (requires { state.synod_hash_cost(); }) {
    return state.synod_hash_cost();
  } else {
    return std::nullopt;
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
