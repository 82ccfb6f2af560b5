// SPDX-License-Identifier: BSL-1.0
// A state machine whose state identifies its initial state and the whole sequence of its commands.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/era.hpp"
#include "synod/machine/limit_visitor.hpp"
#include "synod/machine/state_machine.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct chain_state {
  std::uint64_t origin = 0;   ///< identifies the initial state
  std::uint64_t history = 0;  ///< the first command; 0: none yet
  std::uint64_t length = 0;
  std::uint64_t hash = 0;
  std::uint64_t era = 0;      ///< its floor
  std::uint64_t counter = 0;  ///< rises with each command, like a fencing token
  std::uint64_t token = 0;    ///< the last command
  std::uint64_t index = 0;    ///< its `context::index`
  std::uint64_t limit = 0;    ///< under which it was executed

  /// Passes all fields to `use`, in the order of their encoding.
  static auto with_fields(auto& state, auto const& use) {
    return use(state.origin, state.history, state.length, state.hash, state.era, state.counter,
               state.token, state.index, state.limit);
  }
  friend bool operator==(chain_state const&, chain_state const&) = default;
};

inline result<chain_state> read_chain(std::span<std::byte const> bytes) {
  chain_state state;
  byte_reader from{bytes};
  if (chain_state::with_fields(state, [&](auto&... word) { return (from.get(word) && ...); }))
    return state;
  return from.error();
}

/// The arguments from which a node constructs its initial state.
struct chain_arguments {
  std::uint64_t origin = 0;
  std::uint64_t limit = 1;        ///< listed by `visit_limits`, but not saved
  std::size_t padding_pages = 0;  ///< of 4 KiB, in the saved state
};

/// A command is a unique 64-bit token. Every response is the state, and a snapshot ends with it.
class chain_machine {
 public:
  using observer = std::function<void(chain_state const& after)>;
  static constexpr char const* limit_name = "chain.limit";

  chain_machine() = default;
  chain_machine(chain_arguments const& from, observer const& on_apply) noexcept
      : state_{.origin = from.origin, .hash = from.origin},
        limit_(from.limit),
        padding_pages_(from.padding_pages),
        on_apply_(&on_apply) {}

  std::size_t apply(log_index index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    byte_reader{command}.get(state_.token);
    if (state_.length++ == 0) state_.history = state_.token;
    state_.hash = mix64(mix64(state_.hash + state_.token) + limit_);
    ++state_.counter;
    state_.index = index.value;
    state_.limit = limit_;
    if (on_apply_ != nullptr) (*on_apply_)(state_);
    return query({}, out);
  }
  std::size_t query(std::span<std::byte const>, std::span<std::byte> out) const noexcept {
    if (out.size() >= max_response_bytes()) {
      byte_writer to{out.data()};
      chain_state::with_fields(state_, [&](auto... word) { (to.put(word), ...); });
    }
    return max_response_bytes();
  }
  void era_began(context const&, era const& begun) noexcept {
    state_.era = begun.floor;
    state_.counter = begun.advance(state_.counter);
  }
  void visit_limits(limit_visitor const& visit) { visit(limit_name, limit_); }

  chain_state const& state() const noexcept { return state_; }
  std::size_t max_response_bytes() const noexcept { return sizeof(chain_state); }
  std::uint64_t fingerprint() const noexcept { return state_.hash; }

  void save(std::vector<std::byte>& out) const {
    std::size_t const start = out.size();
    out.resize(start + padding_pages_ * page_bytes + sizeof(chain_state));
    for (std::size_t page = 0; page < padding_pages_; ++page)
      std::memset(&out[start + page * page_bytes], static_cast<int>((state_.origin + page) % 256),
                  page_bytes);
    query({}, std::span{out}.last(sizeof(chain_state)));
  }
  result<chain_machine> restored(std::span<std::byte const> bytes) const {
    constexpr error damaged{errc::bad_input, "chain: the saved state is damaged"};
    if (bytes.size() % page_bytes != sizeof(chain_state)) return damaged;
    chain_machine copy = *this;
    copy.state_ = read_chain(bytes.last(sizeof(chain_state))).value();
    copy.padding_pages_ = bytes.size() / page_bytes;
    std::vector<std::byte> expected;
    copy.save(expected);
    if (std::memcmp(expected.data(), bytes.data(), bytes.size()) != 0) return damaged;
    return copy;
  }

  friend bool operator==(chain_machine const& a, chain_machine const& b) noexcept {
    return a.state_ == b.state_;
  }

 private:
  static constexpr std::size_t page_bytes = 4096;

  chain_state state_;
  std::uint64_t limit_ = 1;
  std::size_t padding_pages_ = 0;
  observer const* on_apply_ = nullptr;
};

static_assert(queryable<chain_machine> && saveable<chain_machine>);

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
