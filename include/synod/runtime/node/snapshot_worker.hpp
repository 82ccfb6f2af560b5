// SPDX-License-Identifier: BSL-1.0
// Saves and restores a large replica without stalling the node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/node/saved_view.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A driver provides one for each replica that needs it.
class snapshot_worker {
 public:
  virtual ~snapshot_worker() = default;
  /// False if the worker is busy, or as `replica::begin_snapshot`.
  virtual bool begin_snapshot() = 0;
  /// Continues the work, or begins what the replica asks for.
  virtual void serve() = 0;
  /// Whether `serve` must be called in every turn. That includes the pause after a failure.
  virtual bool is_busy() = 0;

  /// Runs a job that does not throw, in the background if possible. Not while it `has_job`.
  virtual void start_job(std::function<void()> const& job) { job(); }
  virtual bool has_job() { return false; }
};

/// The functions of a replica and its log that a worker uses.
template <class Machine>
class snapshot_target {
 public:
  virtual ~snapshot_target() = default;
  virtual Machine const& machine() const = 0;
  virtual bool begin_snapshot() = 0;
  virtual bool add_to_snapshot(std::span<std::byte const>, std::uint64_t total) = 0;
  virtual void give_up_snapshot() = 0;
  virtual std::size_t unwritten_snapshot_parts() const = 0;
  virtual std::optional<std::span<std::byte const>> read_snapshot(snapshot_chunk const&) const = 0;
  virtual result<Machine> install_machine(result<Machine>,
                                          synod::detail::wide_snapshot_info const&) = 0;
  virtual void give_up_restore() = 0;

  // Optional: without these, the worker begins nothing by itself.
  virtual bool snapshot_due() const { return false; }
  virtual bool snapshot_needs_retry() const { return false; }
  virtual std::optional<synod::detail::wide_snapshot_info> snapshot_to_restore() const {
    return std::nullopt;
  }
};

/// Whether another thread can save the machine. An `is_cheap_to_copy(machine)` that lookup by
/// argument finds takes the place of `freeze`.
template <class Machine>
bool has_frozen_view(Machine const& machine) noexcept {
  if constexpr (requires { is_cheap_to_copy(machine); }) return is_cheap_to_copy(machine);
  return synod::detail::can_freeze(machine);
}
/// Calls `use(view)`. Requires `has_frozen_view`.
template <class Machine>
void with_frozen_view([[maybe_unused]] Machine const& machine, [[maybe_unused]] auto const& use) {
  if constexpr (requires { is_cheap_to_copy(machine); }) {
    use(saved_view<Machine>{machine});
  } else if constexpr (freezable<Machine>) {
    use(machine.freeze());
  }
}

}  // namespace synod::inline SYNOD_ABI::runtime
