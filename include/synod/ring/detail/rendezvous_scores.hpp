// SPDX-License-Identifier: BSL-1.0
// Who scores best for a hash: the arithmetic of rendezvous hashing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/detail/ieee_double.hpp"
#include "synod/ring/detail/negative_log.hpp"
#include "synod/ring/detail/rendezvous_estimates.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// How far a node is from a hash: the nearest owns.
struct rendezvous_distance {
  double weighted = 0;      // -ln(u) / weight; 0 where all nodes weigh the same
  std::uint64_t plain = 0;  // how far u is below 1, in units of 2^-53
  std::uint32_t node = no_node;

  friend constexpr bool operator<(rendezvous_distance const& a,
                                  rendezvous_distance const& b) noexcept {
    if (a.weighted != b.weighted) return a.weighted < b.weighted;
    if (a.plain != b.plain) return a.plain < b.plain;
    return a.node < b.node;
  }
};

/// The first step of `mix64`. It is linear: of `hash ^ node` it is that of the one ^ that of the
/// other.
constexpr std::uint64_t begin_mix(std::uint64_t x) noexcept { return x ^ (x >> 30); }

/// The nodes as the scores see them, in order of their names.
struct rendezvous_nodes : rendezvous_estimates {
  double const* per_weight = nullptr;  // 1 / weight; null where all nodes weigh the same
  /// The weighted distance of an estimate of 1; 0 if the weights are too extreme for estimates.
  double unit = 1;
  /// In units of estimates, a distance within which a hash has about `expected_near` nodes.
  double reach = 0;

  static constexpr double expected_near = 7;

  /// A random number of 53 bits for the hash and the node: u is 1 less (this + 1/2) / 2^53.
  constexpr std::uint64_t plain(std::uint64_t hash, std::uint32_t node) const noexcept {
    return plain_of(almost_mixed(begin_mix(hash), node));
  }
  constexpr rendezvous_distance distance(std::uint64_t plain, std::uint32_t node) const noexcept {
    if (per_weight == nullptr) return {0, plain, node};
    return {ieee_product(static_cast<double>(negative_log(plain)), per_weight[node]), plain, node};
  }
  /// At most the weighted distance, without a logarithm: -ln(1 - x) is at least x. As both are
  /// products with the same factor, that holds for the rounded numbers too.
  constexpr double at_least(std::uint64_t plain, std::uint32_t node) const noexcept {
    return ieee_product(static_cast<double>(static_cast<std::int64_t>(plain)) * 32,
                        per_weight[node]);
  }

  /// The nearest node; there is one. O(nodes).
  std::uint32_t nearest(std::uint64_t hash) const noexcept {
    lowest_estimates lowest{};
    auto const rank = [&](auto isa) {
      lowest = per_weight == nullptr ? rank_nodes<false>(isa, *this, begin_mix(hash))
                                     : rank_nodes<true>(isa, *this, begin_mix(hash));
    };
    if (per_weight == nullptr && count < 8) return nearest_of_equals(hash);
    return is_rankable() && run_kernel(rank) ? confirm(hash, lowest) : nearest_listed(hash);
  }

  /// `nearest` of each hash.
  void nearest(std::uint64_t const* hashes, std::size_t size, std::uint32_t* out) const noexcept {
    std::size_t done = 0;
    auto const rank = [&](auto isa) {
      for (; done + isa.width <= size; done += isa.width) {
        lowest_estimates lowest[max_lanes];
        per_weight == nullptr ? rank_nodes<false>(isa, *this, hashes + done, lowest)
                              : rank_nodes<true>(isa, *this, hashes + done, lowest);
        for (std::size_t i = 0; i < isa.width; ++i)
          out[done + i] = confirm(hashes[done + i], lowest[i]);
      }
    };
    if (is_rankable()) run_kernel(rank);
    for (; done < size; ++done) out[done] = nearest(hashes[done]);
  }

  /// Writes the nearest nodes that are beyond `last`, if given, in order. Returns their number,
  /// which may be anything from 1 to `most` if there are any.
  std::uint32_t next_nearest(std::uint64_t hash, rendezvous_distance const* last,
                             rendezvous_distance* out, std::uint32_t most) const noexcept {
    std::uint32_t const found = next_listed(hash, last, out, most);
    if (found != 0) return found;
    shortlist all{*this, hash, last, {infinity, ~std::uint64_t{0}}, out, most};
    for (std::uint32_t i = 0; i < count; ++i) all.offer(i);
    return all.size;
  }

  constexpr bool is_beyond(std::uint64_t plain, std::uint32_t node,
                           rendezvous_distance const& limit) const noexcept {
    return per_weight == nullptr ? plain > limit.plain : at_least(plain, node) > limit.weighted;
  }

 private:
  // No calls of std functions on doubles: the linker could pick a copy compiled for AVX.
  static constexpr double infinity = std::numeric_limits<double>::infinity();

  /// The nearest of the offered nodes that are between `last` and `limit`.
  struct shortlist {
    rendezvous_nodes const& nodes;
    std::uint64_t hash;
    rendezvous_distance const* last;
    rendezvous_distance limit;
    rendezvous_distance* kept;
    std::uint32_t most;
    std::uint32_t size = 0;

    SYNOD_ALWAYS_INLINE void offer(std::uint32_t node) noexcept {
      std::uint64_t const plain = nodes.plain(hash, node);
      if (nodes.is_beyond(plain, node, limit)) return;
      rendezvous_distance const one = nodes.distance(plain, node);
      if (!(one < limit) || (last != nullptr && !(*last < one))) return;
      std::uint32_t place = size == most ? most - 1 : size++;
      for (; place > 0 && one < kept[place - 1]; --place) kept[place] = kept[place - 1];
      kept[place] = one;
      if (size == most) limit = kept[most - 1];
    }
  };

  bool is_rankable() const noexcept { return count <= max_tagged && unit != 0; }

  /// The node of the best estimate, if it is certainly nearer than the second best.
  std::uint32_t confirm(std::uint64_t hash, lowest_estimates lowest) const noexcept {
    std::uint32_t const node = static_cast<std::uint32_t>(lowest.best) & tag_mask;
    bool is_certain = false;
    if (per_weight == nullptr) {
      // An estimate exceeds x by less than the margin. One that wrapped around is below it.
      constexpr std::int64_t margin = error + max_tagged + 2;
      is_certain = lowest.best > INT32_MIN + margin && lowest.best + margin < lowest.second;
    } else {
      // -ln(1 - x) <= x (1 - x/2) / (1 - x). The margins cover rounding and the tag.
      auto const draw = static_cast<double>(static_cast<std::int64_t>(plain(hash, node) >> 22) + 1);
      double const x = draw * 0x1p-31;
      double const upper = draw * (1 - x / 2) * double{inverse_weights[node]} * (1 + 0x1p-11);
      is_certain = double{SYNOD_BIT_CAST(float, lowest.second)} * (1 - x) > upper &&
                   inverse_weights[node] < max_inverse_weight;
    }
    if (is_certain) [[likely]]
      return node;
    return nearest_listed(hash);
  }

  SYNOD_NOINLINE std::uint32_t nearest_listed(std::uint64_t hash) const noexcept {
    rendezvous_distance found;
    if (next_listed(hash, nullptr, &found, 1) != 0) return found.node;
    return per_weight == nullptr ? nearest_of_equals(hash) : nearest_by_weight(hash);
  }

  /// `next_nearest` among the nodes within `reach` of `last`. May find none.
  std::uint32_t next_listed(std::uint64_t hash, rendezvous_distance const* last,
                            rendezvous_distance* out, std::uint32_t most) const noexcept {
    if (unit == 0 || count < 2 * expected_near) return 0;
    shortlist closest{*this, hash, last, {}, out, most};
    std::int32_t limit = 0;
    if (per_weight == nullptr) {
      std::uint64_t const bound =
          static_cast<std::uint64_t>(reach) + (last != nullptr ? last->plain >> 22 : 0);
      if (2 * bound + error > UINT32_MAX) return 0;
      closest.limit = {0, bound << 22, 0};
      limit = static_cast<std::int32_t>(static_cast<std::uint32_t>(2 * bound + bias));
    } else {
      double const bound = reach + (last != nullptr ? last->weighted / unit : 0);
      if (!(bound < 0x1p122)) return 0;  // beyond every estimate
      closest.limit = {bound * unit, 0, 0};
      limit = SYNOD_BIT_CAST(std::int32_t, static_cast<float>(bound * (1 + 0x1p-16)));
    }
    run_kernel([&](auto isa) {
      std::uint32_t listed[max_listed];
      for (std::uint32_t first = 0; first < count; first += max_listed) {
        std::uint32_t const size =
            per_weight == nullptr
                ? list_nodes<false>(isa, *this, begin_mix(hash), first, limit, listed)
                : list_nodes<true>(isa, *this, begin_mix(hash), first, limit, listed);
        for (std::uint32_t i = 0; i < size; ++i) closest.offer(listed[i]);
      }
    });
    return closest.size;
  }

  /// `mix64(hash ^ name's hash)` but for its last step, which leaves the upper 31 bits as they are.
  constexpr std::uint64_t almost_mixed(std::uint64_t begun_hash,
                                       std::uint32_t node) const noexcept {
    std::uint64_t const x = (begun_hash ^ begun[node]) * 0xbf58476d1ce4e5b9;
    return (x ^ (x >> 27)) * 0x94d049bb133111eb;
  }
  static constexpr std::uint64_t plain_of(std::uint64_t almost) noexcept {
    return (almost ^ (almost >> 31)) >> 11;
  }

  constexpr std::uint32_t nearest_of_equals(std::uint64_t hash) const noexcept {
    std::uint64_t const begun_hash = begin_mix(hash);
    std::uint64_t best = ~std::uint64_t{0};
    std::uint32_t at = 0;
    auto const take_nearer = [&](std::uint64_t here, std::uint32_t i) {
      bool const nearer = here < best;
      best = nearer ? here : best;
      at = nearer ? i : at;
    };
    // Among the first few the best changes often, and a branch would not be foreseen; then rarely,
    // and the upper bits tell.
    std::uint32_t const few = std::min(count, 8u);
    for (std::uint32_t i = 0; i < few; ++i) take_nearer(plain_of(almost_mixed(begun_hash, i)), i);
    constexpr std::uint64_t lower_bits = (std::uint64_t{1} << 33) - 1;
    std::uint64_t limit = (best << 11) | lower_bits;
    for (std::uint32_t i = few; i < count; ++i) {
      std::uint64_t const almost = almost_mixed(begun_hash, i);
      if (almost <= limit) [[unlikely]] {
        take_nearer(plain_of(almost), i);
        limit = (best << 11) | lower_bits;
      }
    }
    return at;
  }

  constexpr std::uint32_t nearest_by_weight(std::uint64_t hash) const noexcept {
    double best = infinity;
    double second = best;
    std::uint32_t at = 0;
    for (std::uint32_t i = 0; i < count; ++i) {
      double const here = at_least(plain(hash, i), i);
      if (here < second) {
        second = here < best ? best : here;
        at = here < best ? i : at;
        best = best < here ? best : here;
      }
    }
    rendezvous_distance nearest = distance(plain(hash, at), at);
    if (second > nearest.weighted) return at;
    for (std::uint32_t i = 0; i < count; ++i) {  // rarely: who came close
      std::uint64_t const here = plain(hash, i);
      if (at_least(here, i) <= nearest.weighted) {
        nearest = std::min(nearest, distance(here, i));
      }
    }
    return nearest.node;
  }
};

/// `reach` for nodes with weights, by bisection of its exponent. Its value affects only speed.
inline double weighted_reach(rendezvous_nodes const& nodes) noexcept {
  float reach = 1;
  for (float const factor : {0x1p64F, 0x1p32F, 0x1p16F, 0x1p8F, 0x1p4F, 4.0F, 2.0F, 1.4F, 1.2F}) {
    float const further = reach * factor * 0x1p-31F;
    float nearby = 0;
    for (std::uint32_t i = 0; i < nodes.count; ++i)
      nearby += further / (further + nodes.inverse_weights[i]);
    if (double{nearby} < rendezvous_nodes::expected_near && reach < 0x1p120F / factor)
      reach *= factor;
  }
  return double{reach};
}

/// All nodes, the nearest first, each once. It looks four ahead: O(nodes) for every four.
class rendezvous_cursor {
 public:
  rendezvous_cursor() = default;
  rendezvous_cursor(rendezvous_nodes const& nodes, std::uint64_t hash) noexcept
      : nodes_(nodes), hash_(hash), left_(nodes.count) {
    found_ = nodes_.next_nearest(hash_, nullptr, ahead_, most_ahead);
  }

  bool done() const noexcept { return left_ == 0; }
  std::uint32_t node() const noexcept { return ahead_[at_].node; }
  void advance() noexcept {
    if (--left_ == 0 || ++at_ < found_) return;
    rendezvous_distance const last = ahead_[found_ - 1];
    found_ = nodes_.next_nearest(hash_, &last, ahead_, most_ahead);
    at_ = 0;
  }

  /// For a new cursor: the nearest node that `accepts`, or `no_node`. O(nodes) in all.
  template <class Accepts>
  std::uint32_t first_accepted(Accepts accepts) const {
    for (std::uint32_t i = 0; i < found_; ++i) {
      if (accepts(ahead_[i].node)) return ahead_[i].node;
    }
    return nearest_accepted(nodes_.count, [](std::uint32_t i) { return i; }, accepts);
  }
  /// As `detail::first_among`, where each point is a node.
  std::uint32_t first_among(std::span<ring_point const> points, std::uint64_t,
                            auto accepts) const noexcept {
    return nearest_accepted(
        points.size(), [points](std::uint32_t i) { return points[i].node; }, accepts);
  }

 private:
  std::uint32_t nearest_accepted(std::size_t count, auto node_at, auto& accepts) const {
    rendezvous_distance best;
    for (std::uint32_t i = 0; i < count; ++i) {
      std::uint32_t const node = node_at(i);
      std::uint64_t const plain = nodes_.plain(hash_, node);
      if (best.node != no_node && nodes_.is_beyond(plain, node, best)) continue;
      if (!accepts(node)) continue;
      rendezvous_distance const one = nodes_.distance(plain, node);
      if (best.node == no_node || one < best) best = one;
    }
    return best.node;
  }

  static constexpr std::uint32_t most_ahead = 4;

  rendezvous_nodes nodes_;
  std::uint64_t hash_ = 0;
  rendezvous_distance ahead_[most_ahead];
  std::uint32_t found_ = 0;
  std::uint32_t at_ = 0;
  std::uint32_t left_ = 0;  // including the current node
};

}  // namespace synod::inline SYNOD_ABI::detail
