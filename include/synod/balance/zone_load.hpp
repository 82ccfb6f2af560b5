// SPDX-License-Identifier: BSL-1.0
// Who gets how much: zones in order of distance, overflow to the next one, and the panic threshold,
// by the rules of Envoy's priority levels.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/min_max.hpp"

namespace synod::inline SYNOD_ABI {

/// The backends of a zone, without those that are drained.
struct zone_backends {
  std::uint32_t all = 0;
  std::uint32_t healthy = 0;
};

/// What a zone gets: a part of all requests, and whether they go to its unhealthy backends too.
struct zone_load {
  std::uint32_t percent = 0;
  bool panic = false;

  friend constexpr bool operator==(zone_load, zone_load) = default;
};

struct zone_rules {
  /// Panic: fewer healthy backends than this, and nobody to take over; then all are used, as most
  /// health checks that fail together are wrong, and the few left would break down. 0: never.
  std::uint32_t panic_percent = 50;
  /// A zone takes its full load with 100 / 1.4 = 72 % of its backends; of what it has below, so
  /// much less. The rest goes to the next zone.
  std::uint32_t overprovision_percent = 140;
};

namespace detail {

/// Gives each zone `part(i) / whole` of 100 while there is some left, and what the divisions leave
/// to the first that has any part.
template <class Part>
constexpr void divide_load(std::span<zone_load> out, Part part, std::uint64_t whole) noexcept {
  std::uint32_t left = 100;
  std::size_t first = out.size();
  for (std::size_t i = 0; i < out.size(); ++i) {
    std::uint64_t const wanted = std::uint64_t{100} * part(i) / whole;
    out[i].percent = static_cast<std::uint32_t>(detail::min<std::uint64_t>(left, wanted));
    left -= out[i].percent;
    if (first == out.size() && part(i) > 0) first = i;
  }
  if (first != out.size()) out[first].percent += left;
}

}  // namespace detail

/// What each zone gets; the percents add up to 100, or to 0 where nobody may be picked. `out` has
/// as many elements as `zones`. Envoy's rules, to the integer:
/// - A zone's health is min(100, 140 x healthy / all); it takes that part of what the zones before
///   it have left. Where all together have less than 100, it is scaled up to that.
/// - A zone panics if less than 50 % of it is healthy, but not while the zones have 100 together.
/// - If all panic, each gets as much as it has backends.
///
/// Where there is no panic and every health is rounded down to 0, the healthy that are left get
/// all.
constexpr void share_zones(std::span<zone_backends const> zones, zone_rules rules,
                           std::span<zone_load> out) noexcept {
  SYNOD_EXPECTS(out.size() == zones.size(), "share_zones: the output needs one element per zone");
  auto const health = [&](std::size_t i) {
    if (zones[i].all == 0) return std::uint32_t{0};
    std::uint64_t const part = std::uint64_t{rules.overprovision_percent} * zones[i].healthy;
    return static_cast<std::uint32_t>(detail::min<std::uint64_t>(100, part / zones[i].all));
  };
  std::uint32_t together = 0;
  std::uint64_t backends = 0;
  std::uint64_t all_healthy = 0;
  for (std::size_t i = 0; i < zones.size(); ++i) {
    together = detail::min(100u, together + health(i));
    backends += zones[i].all;
    all_healthy += zones[i].healthy;
  }
  bool const enough = together == 100;
  bool all_panic = true;
  for (std::size_t i = 0; i < zones.size(); ++i) {
    std::uint64_t const healthy = std::uint64_t{100} * zones[i].healthy;
    std::uint64_t const wanted =
        std::uint64_t{detail::min(100u, rules.panic_percent)} * zones[i].all;
    bool const few = healthy < wanted;
    out[i] = {0, !enough && few};
    // One without backends has none to panic for, and does not keep the others from it.
    all_panic = all_panic && (out[i].panic || zones[i].all == 0);
  }
  if (all_panic && backends > 0) {
    detail::divide_load(out, [&](std::size_t i) { return zones[i].all; }, backends);
  } else if (together > 0) {
    detail::divide_load(out, health, together);
  } else if (all_healthy > 0) {
    detail::divide_load(out, [&](std::size_t i) { return zones[i].healthy; }, all_healthy);
  }
}

}  // namespace synod::inline SYNOD_ABI
