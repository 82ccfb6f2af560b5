// SPDX-License-Identifier: BSL-1.0
// A state machine whose state identifies its initial state and the whole sequence of its commands.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/state_machine.hpp"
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

/// Every kind of machine ends its responses with the state, and marks it in its snapshots.
inline constexpr std::string_view chain_marker = "#chain#";

inline std::string chain_record(chain_state const& state) {
  std::vector<std::byte> bytes;
  chain_state::with_fields(state, [&](auto... word) { machine::detail::append(bytes, word...); });
  return std::string{chain_marker}.append(reinterpret_cast<char const*>(bytes.data()),
                                          bytes.size());
}
inline void append_to_chain(chain_state& state, std::uint64_t token, log_index index,
                            std::uint64_t limit) noexcept {
  state.token = token;
  if (state.length++ == 0) state.history = token;
  state.hash = mix64(mix64(state.hash + token) + limit);
  ++state.counter;
  state.index = index.value;
  state.limit = limit;
}
inline void begin_era(chain_state& state, era const& begun) noexcept {
  state.era = begun.floor;
  state.counter = begun.advance(state.counter);
}

/// From the end of `bytes`.
inline result<chain_state> read_chain(std::span<std::byte const> bytes) {
  chain_state state;
  byte_reader from{bytes.last(std::min(bytes.size(), sizeof state))};
  if (chain_state::with_fields(state, [&](auto&... word) { return (from.get(word) && ...); }))
    return state;
  return from.error();
}

/// The later of `known` and the states in the log's snapshot, whose sessions may keep earlier ones.
chain_state latest_state(auto const& log, chain_state known) {
  auto const held = log.snapshot();
  std::string bytes;
  while (held && bytes.size() < held->bytes) {
    auto const size = std::min<std::uint64_t>(held->bytes - bytes.size(), 1U << 16);
    auto const part =
        log.read_snapshot({held->at, bytes.size(), static_cast<std::uint32_t>(size), held->bytes});
    if (!part) return known;
    bytes.append(reinterpret_cast<char const*>(part->data()), part->size());
  }
  for (std::size_t at = 0; (at = bytes.find(chain_marker, at)) != std::string::npos;) {
    at += chain_marker.size();
    chain_state const saved =
        read_chain(std::as_bytes(std::span{bytes}.subspan(at, sizeof known))).value();
    if (saved.length > known.length) known = saved;
  }
  return known;
}

enum class chain_call : std::uint8_t { query, command, command_when_full };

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
    std::uint64_t token = 0;
    byte_reader{command}.get(token);
    append_to_chain(state_, token, index, limit_);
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
  void era_began(context const&, era const& begun) noexcept { begin_era(state_, begun); }
  static bool allowed_when_full(std::span<std::byte const> command) noexcept {
    return command.size() > sizeof(std::uint64_t);
  }
  static std::vector<std::byte> encode(chain_call what, std::uint64_t token) {
    std::vector<std::byte> bytes;
    machine::detail::append(bytes, token);
    if (what == chain_call::command_when_full) bytes.emplace_back();
    return bytes;
  }
  void visit_limits(limit_visitor const& visit) { visit(limit_name, limit_); }

  chain_state const& state() const noexcept { return state_; }
  std::size_t max_response_bytes() const noexcept { return sizeof(chain_state); }
  std::uint64_t fingerprint() const noexcept { return state_.hash; }

  void save(std::vector<std::byte>& out) const {
    std::size_t const start = out.size();
    out.resize(start + padding_pages_ * page_bytes);
    for (std::size_t page = 0; page < padding_pages_; ++page)
      std::memset(&out[start + page * page_bytes], static_cast<int>((state_.origin + page) % 256),
                  page_bytes);
    for (char const each : chain_record(state_)) out.push_back(static_cast<std::byte>(each));
  }
  result<chain_machine> restored(std::span<std::byte const> bytes) const {
    constexpr error damaged{errc::bad_input, "chain: the saved state is damaged"};
    if (bytes.size() % page_bytes != chain_marker.size() + sizeof(chain_state)) return damaged;
    chain_machine copy = *this;
    copy.state_ = read_chain(bytes).value();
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
