// SPDX-License-Identifier: BSL-1.0
// The view of a machine that has no `freeze`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <span>
#include <type_traits>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/reflect/chunk_writer.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template <class State>
concept writes_chunks =
    synod::detail::reads_snapshot_once<std::remove_cvref_t<State>> &&
    requires(State const& state, synod::detail::chunk_writer& to) { state.write_to(to); };

/// `Machine` is a cheap copy, or a reference to a machine that stands still, as in a child process.
/// Only a byte-level machine is encoded as a whole.
template <class Machine>
struct saved_view {
  Machine machine;
  std::vector<std::byte> bytes = {};

  void save(auto&& sink) {
    auto forward = [&](std::span<std::byte const> chunk) -> bool { return sink(chunk); };
    synod::detail::chunk_writer to{&forward};
    if constexpr (writes_chunks<Machine>) {
      machine.write_to(to);
    } else if constexpr (requires {
                           { machine.inner() } -> writes_chunks;
                         }) {
      if (bytes.empty()) std::remove_cvref_t<Machine>::history_access::save_own(machine, bytes);
      to.copy(bytes);
      machine.inner().write_to(to);
    } else {
      if (bytes.empty()) machine.save(bytes);
      to.copy(bytes);
    }
    to.flush();
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
