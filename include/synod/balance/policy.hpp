// SPDX-License-Identifier: BSL-1.0
// What a policy is: the rule by which a load balancer picks one of those that may be picked.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>

#include "synod/balance/backend.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// The backends of one zone that may be picked now. There is at least one.
struct backend_group {
  /// All backends, by their numbers, which are below `count`.
  backend_state const* backends = nullptr;
  std::uint32_t count = 0;
  /// The numbers of those in the group, ascending.
  std::uint32_t const* numbers = nullptr;
  std::uint32_t size = 0;
  /// How many the groups before this one have: where its part begins in an array over all groups.
  std::uint32_t first = 0;
  std::uint32_t zone = 0;
  /// Too few are well: those that are not are in the group too.
  bool panic = false;
};

/// A rule to pick backends by.
///
/// - `check(options)` refuses options that make no sense.
/// - `reserve(n)` gets memory for backends numbered below n and keeps what is known of those there;
///   false where there is none. Nothing else may allocate.
/// - `regroup(group, now)` comes before the first pick and after every change of the group: who is
///   in it, health, weights.
/// - `pick(group, now, random)` names one of the group.
/// - `finished(number, backend, latency, how, now)` comes when a request ends. One whose end was
///   not told is cancelled after no time.
///
/// A number may belong to another backend later: what a policy keeps for it is good as long as
/// `backend_state::life` is the same. `plain_policy` has what a policy need not say.
template <class P>
concept balancing_policy =
    std::constructible_from<P, typename P::options const&> && std::movable<P> &&
    requires(P& policy, typename P::options const& options, backend_group const& group,
             std::uint32_t number, backend_state const& backend, duration latency, call_outcome how,
             instant now, splitmix64& random) {
      { P::zero_weight_is_unknown } -> std::convertible_to<bool>;
      { P::check(options) } noexcept -> std::same_as<error>;
      { policy.reserve(number) } noexcept -> std::same_as<bool>;
      { policy.regroup(group, now) } noexcept;
      { policy.pick(group, now, random) } noexcept -> std::same_as<std::uint32_t>;
      { policy.finished(number, backend, latency, how, now) } noexcept;
    };

/// A policy without options, memory and interest in what becomes of requests: to derive from.
struct plain_policy {
  struct options {};

  /// Whether a weight of 0 means "not known yet"; otherwise it is refused.
  static constexpr bool zero_weight_is_unknown = false;

  template <class Options>
  static constexpr error check(Options const&) noexcept {
    return {};
  }
  static constexpr bool reserve(std::uint32_t) noexcept { return true; }
  static constexpr void regroup(backend_group const&, instant) noexcept {}
  static constexpr void finished(std::uint32_t, backend_state const&, duration, call_outcome,
                                 instant) noexcept {}
};

}  // namespace synod::inline SYNOD_ABI
