// SPDX-License-Identifier: BSL-1.0
// Nodes as a placement is given them: a name or an id, a weight, a zone.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/detail/ieee_double.hpp"
#include "synod/ring/detail/node_text.hpp"

namespace synod::inline SYNOD_ABI {

/// What keys are placed on. The name is the node's identity.
///
/// Two kinds, each of which turns into the other. Nodes that users make (`ring_node`,
/// `numbered_node`) have texts of their own, so that lists of them last. Those that a placement
/// keeps and hands out (`ring_node_view`) refer to its texts, which are good while it or a copy of
/// it is there.
template <class Name, class Text = std::string_view>
struct basic_ring_node {
  Name name{};
  /// Relative capacity, finite and above zero; 2.0 holds twice the keys of 1.0.
  double weight = 1.0;
  /// What may fail at once: a rack, a data centre. A node without one shares its fate with nobody.
  Text zone{};

  template <class OtherName, class OtherText>
    requires(std::convertible_to<Name const&, OtherName> &&
             std::convertible_to<Text const&, OtherText>)
  constexpr operator basic_ring_node<OtherName, OtherText>() const& noexcept(
      std::is_nothrow_convertible_v<Name const&, OtherName> &&
      std::is_nothrow_convertible_v<Text const&, OtherText>) {
    return {name, weight, zone};
  }
  template <class OtherName, class OtherText>
    requires(std::convertible_to<Name, OtherName> && std::convertible_to<Text, OtherText>)
  constexpr operator basic_ring_node<OtherName, OtherText>() && noexcept(
      std::is_nothrow_convertible_v<Name, OtherName> &&
      std::is_nothrow_convertible_v<Text, OtherText>) {
    return {std::move(name), weight, std::move(zone)};
  }
  /// A view of a temporary node's texts would dangle.
  template <class OtherName, class OtherText>
    requires(std::convertible_to<Text const&, OtherText> &&
             !std::convertible_to<Text const, OtherText>)
  operator basic_ring_node<OtherName, OtherText>() const&& = delete;  // store the node first

  template <class OtherName, class OtherText>
  friend constexpr bool operator==(basic_ring_node const& a,
                                   basic_ring_node<OtherName, OtherText> const& b) noexcept {
    return a.name == b.name && a.weight == b.weight && a.zone == b.zone;
  }
};

/// A node with a text for a name: any bytes but none at all.
using ring_node = basic_ring_node<node_text, node_text>;
using ring_node_view = basic_ring_node<std::string_view>;
/// A node with a number for a name, hashed as an integer key is (hash/detail/policy.hpp).
using numbered_node = basic_ring_node<node_id, node_text>;

/// Points of a node of weight 1. The standard deviation of its share is about 1 / sqrt(160) = 8 %
/// of that share.
inline constexpr std::uint64_t points_per_weight = 160;
/// Of a `hash_ring` or `thinned_ring`.
struct ring_options {
  /// The points of a node of weight 1; at least 1. Four times as many halve the imbalance.
  std::uint32_t points_per_node = points_per_weight;

  friend constexpr bool operator==(ring_options, ring_options) = default;
};

/// As the last argument of `without`: it may remove the last node.
struct allow_empty_t {
  explicit allow_empty_t() = default;
};
inline constexpr allow_empty_t allow_empty{};

/// Limits of a ring, beyond which `make` answers `errc::too_large`.
inline constexpr std::uint64_t max_ring_nodes = std::uint64_t{1} << 24;
inline constexpr std::uint64_t max_ring_points = std::uint64_t{1} << 31;
/// Index of the owner where there are no nodes.
inline constexpr std::uint32_t no_node = 0xffffffff;

/// Finite and above zero. By bits, so that -ffast-math cannot reason it away.
constexpr bool is_valid_weight(double weight) noexcept {
  // Not std::bit_cast: unless inlined, units for different instruction sets would share that.
  auto const bits = SYNOD_BIT_CAST(std::uint64_t, weight);
  return bits != 0 && bits < 0x7ff0'0000'0000'0000;  // neither sign bit, infinity nor NaN
}

namespace detail {
constexpr std::uint64_t points_for(double weight, ring_options options) noexcept {
  double const product = detail::ieee_product(options.points_per_node, weight);
  if (!(product < static_cast<double>(max_ring_points) + 0.5)) return max_ring_points + 1;
  auto const whole = static_cast<std::uint64_t>(product);
  std::uint64_t const rounded = product >= static_cast<double>(whole) + 0.5 ? whole + 1 : whole;
  return rounded == 0 ? 1 : rounded;
}
}  // namespace detail

/// max(1, round(160 x weight)), half away from zero; `max_ring_points + 1` for all that is more
/// than a ring holds. The product is rounded to double on its own, also where the compiler may fuse
/// (-ffp-contract): the count is the same on every platform.
constexpr std::uint64_t points_of_weight(double weight) noexcept {
  return detail::points_for(weight, {});
}

namespace detail {

/// A node's name under a seed.
template <class Hash>
constexpr std::uint64_t hash_name(std::string_view name, std::uint64_t seed) noexcept {
  return Hash::hash(name, seed);
}
template <class Hash>
constexpr std::uint64_t hash_name(node_id name, std::uint64_t seed) noexcept {
  return hash_key<Hash>(name.value, seed);
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
