// SPDX-License-Identifier: BSL-1.0
// A state machine whose state identifies the whole sequence of its commands.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/state_machine.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct chain_state {
  std::uint64_t history = 0;  ///< the first command; 0: none yet
  std::uint64_t length = 0;
  std::uint64_t hash = 0;

  friend bool operator==(chain_state const&, chain_state const&) = default;
};

inline result<chain_state> read_chain(std::span<std::byte const> bytes) {
  chain_state state;
  byte_reader from{bytes};
  if (from.get(state.history) && from.get(state.length) && from.get(state.hash)) return state;
  return from.error();
}

/// A command is a unique 64-bit token. Every response is the state.
class chain_machine {
 public:
  using observer = std::function<void(std::uint64_t token, chain_state const& after)>;

  chain_machine() = default;
  explicit chain_machine(observer const& on_apply) noexcept : on_apply_(&on_apply) {}

  std::size_t apply(log_index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    std::uint64_t token = 0;
    byte_reader{command}.get(token);
    if (state_.length++ == 0) state_.history = token;
    state_.hash = mix64(state_.hash + token);
    if (on_apply_ != nullptr) (*on_apply_)(token, state_);
    return query({}, out);
  }
  std::size_t query(std::span<std::byte const>, std::span<std::byte> out) const noexcept {
    if (out.size() >= max_response_bytes()) {
      byte_writer to{out.data()};
      for (std::uint64_t const word : {state_.history, state_.length, state_.hash}) to.put(word);
    }
    return max_response_bytes();
  }
  std::size_t max_response_bytes() const noexcept { return 3 * sizeof(std::uint64_t); }
  std::uint64_t fingerprint() const noexcept { return state_.hash; }

  void save(std::vector<std::byte>& out) const {
    machine::detail::append(out, state_.history, state_.length, state_.hash);
  }
  result<chain_machine> restored(std::span<std::byte const> bytes) const {
    auto const state = read_chain(bytes);
    if (!state) return state.error();
    chain_machine copy = *this;
    copy.state_ = *state;
    return copy;
  }

  friend bool operator==(chain_machine const& a, chain_machine const& b) noexcept {
    return a.state_ == b.state_;
  }

 private:
  chain_state state_;
  observer const* on_apply_ = nullptr;
};

static_assert(queryable<chain_machine> && saveable<chain_machine>);

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
