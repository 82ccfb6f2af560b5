// SPDX-License-Identifier: BSL-1.0
// The placements that changes.cpp and lookups.cpp measure, and their nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"
#include "synod/ring/typed_ring.hpp"

namespace width {

struct server {
  synod::ring_node node;
  bool operator==(server const&) const = default;
};
using typed_ring = synod::typed_ring<server, &server::node>;
using static_ring = synod::static_ring<64, 12'288>;

enum class shape : std::uint8_t {
  plain,
  even_zones,     // three
  lone_node,      // two large zones, and one of a single node
  small_zones,    // two large zones, and one each of two and of three nodes
  heavy_node,     // one node has nearly all of the weight
  mixed_weights,  // from 1 to 3, in three zones
};

/// The same nodes in each form that placements take.
struct fleet {
  std::vector<synod::ring_node> named;
  std::vector<synod::numbered_node> numbered;
  std::vector<server> servers;
  std::vector<std::string> names;
  std::vector<std::uint64_t> numbers;

  void add(std::size_t i, double weight = 1, std::string const& zone = {}) {
    std::uint64_t const number = numbers.emplace_back(i * 7919 % 1'000'003);  // in no order
    named.push_back({names.emplace_back("cache-" + std::to_string(number)), weight, zone});
    numbered.push_back({synod::node_id{number}, weight, zone});
    servers.push_back({named.back()});
  }
  void add(std::size_t i, shape form, std::size_t size) {
    std::string const half = i % 2 == 0 ? "east" : "west";
    std::string const third = i % 3 == 0 ? "north" : half;
    double const light = 1.0 / 160;  // one point
    switch (form) {
      case shape::plain: return add(i);
      case shape::even_zones: return add(i, 1, third);
      case shape::lone_node: return add(i, 1, i == 2 ? "north" : half);
      case shape::small_zones: return add(i, 1, i < 2 || i > 6 ? half : i < 4 ? "north" : "south");
      case shape::heavy_node: return add(i, i == 0 ? static_cast<double>(size) : light);
      case shape::mixed_weights: return add(i, static_cast<double>(1 + (i % 7 % 3)), third);
    }
  }

  template <class P>
  [[nodiscard]] auto const& nodes() const {
    if constexpr (std::same_as<P, typed_ring>) {
      return servers;
    } else if constexpr (std::same_as<P, synod::numbered_hash_ring>) {
      return numbered;
    } else {
      return named;
    }
  }
  template <class P>
  [[nodiscard]] auto const& ids() const {
    if constexpr (std::same_as<P, synod::numbered_hash_ring>) {
      return numbers;
    } else {
      return names;
    }
  }
};

inline fleet fleet_of(std::size_t size, shape form = shape::plain) {
  fleet all;
  for (std::size_t i = 0; i < size; ++i) all.add(i, form, size);
  return all;
}

/// `make`, with options that suit `size` nodes.
template <class P>
P make(fleet const& all, std::size_t size, bool has_capacity) {
  if constexpr (std::same_as<P, synod::anchor>) {
    if (has_capacity) return P::make(all.named, 2 * size).value();
  }
  if constexpr (std::same_as<P, synod::maglev>) {
    std::uint64_t slots = 50 * size;
    while (!synod::detail::is_prime(slots)) ++slots;
    return P::make(all.named, {.slots = slots}).value();
  } else {
    return P::make(all.nodes<P>()).value();
  }
}

/// A `static_ring` has its own sizes, since its capacity is part of its type.
template <class P>
constexpr std::size_t size_for(std::size_t size, std::size_t step) {
  return std::same_as<P, static_ring> ? std::size_t{8} << step : size;
}

}  // namespace width
