// SPDX-License-Identifier: BSL-1.0
// What load balancers have in common, whatever their rule.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// What picks a backend for a request and gives a permit for it (`call_permit`). Time and
/// randomness are the caller's. A permit without a backend means that there is none to pick.
template <class B>
concept balancer =
    std::movable<B> && std::movable<typename B::permit> &&
    requires(B& pool, typename B::permit& call, instant now, splitmix64& random, call_outcome how) {
      { pool.pick(now, random) } noexcept -> std::same_as<typename B::permit>;
      { static_cast<bool>(call) } noexcept;
      { call.backend() } noexcept -> std::same_as<std::uint32_t>;
      { call.finish(how, now) } noexcept -> std::same_as<bool>;
    };

}  // namespace synod::inline SYNOD_ABI
