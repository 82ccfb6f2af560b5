// SPDX-License-Identifier: BSL-1.0
// Hashes the state of a machine for the comparison between nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/runtime/node/saved_view.hpp"
#include "synod/runtime/node/state_digest.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct hashed_state {
  std::optional<state_digest> digest;  ///< empty: hashing failed
  std::uint64_t bytes = 0;             ///< the saved size
  duration cost;                       ///< CPU time, or how long the event loop was blocked
  duration elapsed = {};               ///< in another thread
};

/// `save(sink)` passes the saved bytes to `sink`, in chunks of any size.
hashed_state hash_saved_bytes(bool is_canonical, auto&& save) noexcept
#if defined(__cpp_exceptions)
    try
#endif
{
  synod::detail::xxhash::xxh3_stream ordered;
  ordered.reset();
  std::uint64_t unordered = 0;
  std::uint64_t bytes = 0;
  save([&](std::span<std::byte const> chunk) {
    ordered.add(chunk.data(), chunk.size());
    bytes += chunk.size();
    if (!is_canonical) {
      for (std::byte const each : chunk)
        unordered += mix64(std::to_integer<std::uint64_t>(each) + 1);
    }
  });
  std::uint64_t const saved = ordered.digest();
  return {state_digest{saved, is_canonical ? saved : unordered}, bytes, {}};
}
#if defined(__cpp_exceptions)
catch (...) {
  return {};
}
#endif

template <class State>
hashed_state hash_state(State const& state) noexcept {
  if constexpr (saveable<State>) {
    if (auto const& features = synod::detail::features_of(state); features.is_saveable) {
      hashed_state hashed = runtime::hash_saved_bytes(features.is_canonical, [&](auto const& sink) {
        auto const pass_on = [&](std::span<std::byte const> chunk) { return sink(chunk), true; };
        if constexpr (requires { state.disk(); }) {
          if (state.disk() != nullptr) return state.freeze().save(pass_on);
        }
        saved_view<State const&>{state}.save(pass_on);
      });
      if (!features.is_canonical && hashed.digest) hashed.digest->fingerprint = state.fingerprint();
      return hashed;
    }
  }
  std::uint64_t const hash = state.fingerprint();
  return {state_digest{hash, hash, hash}, 0, {}};
}

/// Hashes in place and at no cost, as a simulation needs. A real driver overrides it.
template <class State>
class state_hasher {
 public:
  state_hasher() = default;
  state_hasher(state_hasher const&) = delete;
  state_hasher& operator=(state_hasher const&) = delete;
  virtual ~state_hasher() = default;

  /// The state was replaced by one of this saved size.
  virtual void replaced(std::uint64_t /*bytes*/) noexcept {}
  /// One at a time. `state` may change as soon as this returns.
  virtual void begin(State const& state) noexcept { result_ = hash_state(state); }
  /// Empty until the hash is complete. Does not block.
  virtual std::optional<hashed_state> take() noexcept { return std::exchange(result_, {}); }

 protected:
  std::optional<hashed_state> result_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
