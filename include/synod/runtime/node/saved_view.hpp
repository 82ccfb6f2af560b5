// SPDX-License-Identifier: BSL-1.0
// The view of a machine that has no `freeze`.
#pragma once

#include <cstddef>
#include <span>
#include <type_traits>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template <class State>
concept has_chunk_encoder =
    requires(State const& state, synod::detail::chunk_writer& to) { state.write_to(to); };

/// Whether `write_to` streams the state. That of a type-erased byte-level machine would encode all
/// of it in each pass.
template <has_chunk_encoder State>
bool writes_chunks(State const& state) noexcept {
  if constexpr (requires { state.synod_features(); }) return state.synod_features().is_typed;
  return synod::detail::reads_snapshot_once<State>;
}

/// `Machine` is a cheap copy, or a reference to a machine that stands still, as in a child process.
/// Only a byte-level machine is encoded as a whole.
template <class Machine>
struct saved_view {
  Machine machine;
  std::vector<std::byte> bytes = {};

  void save(auto&& sink) {
    auto forward = [&](std::span<std::byte const> chunk) -> bool { return sink(chunk); };
    synod::detail::chunk_writer to{&forward};
    write_to(to);
    to.flush();
  }

 private:
  void write_to(synod::detail::chunk_writer& to) {
    using type = std::remove_cvref_t<Machine>;
    if constexpr (has_chunk_encoder<type>) {
      if (runtime::writes_chunks(machine)) return machine.write_to(to);
    } else if constexpr (requires {
                           typename type::history_access;
                           { machine.inner() } -> has_chunk_encoder;
                         }) {
      if (runtime::writes_chunks(machine.inner())) {
        if (bytes.empty()) type::history_access::save_own(machine, bytes);
        to.copy(bytes);
        return machine.inner().write_to(to);
      }
    }
    if (bytes.empty()) machine.save(bytes);
    to.copy(bytes);
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime
