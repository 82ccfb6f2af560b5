// SPDX-License-Identifier: BSL-1.0
// Converts a machine's state when a later `version` comes into force (docs/upgrading.md).
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/part.hpp"

namespace synod::inline SYNOD_ABI {

/// The argument of an optional hook, which runs for each new version in turn. A machine in memory
/// converts its state at once. One on disk does some of the work, and returns where to continue, or
/// nothing at the end:
///
///     void migrate(synod::migration_step const& step);
///     std::optional<std::string> migrate(synod::migration_step const& step);
struct migration_step {
  std::uint32_t version = 0;  ///< the new one; the state is that of the one before
  std::string_view cursor;    ///< what the last committed step has returned; empty at first
};

namespace detail {

template <class State>
concept migrates_in_memory = requires(State& state, migration_step const& step) {
  { state.migrate(step) } -> std::same_as<void>;
};

template <class Parts>
inline constexpr bool some_migrate = false;
template <class... Parts>
inline constexpr bool some_migrate<calls<Parts...>> = (migrates_in_memory<Parts> || ...);

template <class Machine>
concept has_migrations =
    migrates_in_memory<Machine> || some_migrate<typename routing<Machine>::parts>;

/// `from` and `to` have a version for the machine, and then one for each part. The parts go first.
template <class Machine>
void run_migrations(Machine& machine, std::uint32_t const* from, std::uint32_t const* to) {
  auto const migrate = [&]<class State>([[maybe_unused]] State& state,
                                        [[maybe_unused]] std::size_t list) {
    if constexpr (migrates_in_memory<State>) {
      for (std::uint32_t version = from[list]; version < to[list];)
        state.migrate(migration_step{++version, {}});
    }
  };
  std::size_t list = 0;
  for_each_part(machine, [&](auto& one) { migrate(one.state, ++list); });
  migrate(machine, 0);
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
