// SPDX-License-Identifier: BSL-1.0
// A plan in sum: how much goes from which node to which, and what each node gains and loses.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/owning_span.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/mapped_walk.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/detail/shared_object.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/plan.hpp"

namespace synod::inline SYNOD_ABI {

/// What goes from one node to another, and in how many intervals.
template <class Name>
struct basic_move_total {
  Name from{};
  Name to{};
  ring_share share;
  std::size_t intervals = 0;

  friend constexpr bool operator==(basic_move_total const&, basic_move_total const&) = default;
};

/// What a node gains and what it loses.
template <class Name>
struct basic_node_total {
  Name name{};
  ring_share gained;
  ring_share lost;

  friend constexpr bool operator==(basic_node_total const&, basic_node_total const&) = default;
};

/// The sums of a plan. An immutable value; copies share their memory. It keeps the rings that the
/// plan owns; names are good while it and the other rings are there.
template <class Name>
class basic_plan_totals {
  template <class T>
  using owned = detail::owning_span<T, basic_plan_totals>;

 public:
  /// What `->` of a temporary `result` points to.
  template <class Base>
  struct as_temporary : Base {
    using Base::Base;
    SYNOD_CALL_ON_RVALUE(moves)
    SYNOD_CALL_ON_RVALUE(nodes)
  };

  /// The pairs of nodes between which keys move, in order of (from, to).
  std::span<basic_move_total<Name> const> moves() const& noexcept {
    return {moves_.data(), move_count_};
  }
  auto moves() const&& noexcept { return owned<basic_move_total<Name>>{*this, moves()}; }
  /// The nodes that gain or lose, in order of names.
  std::span<basic_node_total<Name> const> nodes() const& noexcept {
    return {nodes_.data(), node_count_};
  }
  auto nodes() const&& noexcept { return owned<basic_node_total<Name>>{*this, nodes()}; }
  /// All that moves.
  ring_share share() const noexcept { return share_; }

  /// Sums up a plan. O(moves log moves), and as much memory meanwhile. Errors: `exhausted`.
  template <class Plan>
  static result<basic_plan_totals> of(Plan const& plan) noexcept {
    std::size_t count = 0;
    for ([[maybe_unused]] auto const& move : plan) ++count;
    basic_plan_totals made;
    made.moves_ = detail::shared_array<basic_move_total<Name>>::allocate(count);
    made.nodes_ = detail::shared_array<basic_node_total<Name>>::allocate(2 * count);
    if (!made.moves_ || !made.nodes_) return detail::ring_out_of_memory;
    Plan const* const kept = made.plan_.hold(plan);
    if (kept == nullptr) return detail::ring_out_of_memory;
    for (auto const& move : *kept) {
      made.moves_[made.move_count_++] = {move.from, move.to, move.share(), 1};
      made.share_ += move.share();
    }
    made.sum_moves();
    made.sum_nodes();
    return made;
  }

 private:
  void sum_moves() noexcept {
    auto const same = [](auto const& a, auto const& b) { return a.from == b.from && a.to == b.to; };
    auto const before = [](auto const& a, auto const& b) {
      return a.from != b.from ? a.from < b.from : a.to < b.to;
    };
    auto const add = [](auto& sum, auto const& more) {
      sum.share += more.share;
      sum.intervals += more.intervals;
    };
    move_count_ = sum_up(moves_.data(), move_count_, before, same, add);
  }
  void sum_nodes() noexcept {
    for (std::size_t i = 0; i < move_count_; ++i) {
      nodes_[node_count_++] = {moves_[i].from, {}, moves_[i].share};
      nodes_[node_count_++] = {moves_[i].to, moves_[i].share, {}};
    }
    auto const same = [](auto const& a, auto const& b) { return a.name == b.name; };
    auto const before = [](auto const& a, auto const& b) { return a.name < b.name; };
    auto const add = [](auto& sum, auto const& more) {
      sum.gained += more.gained;
      sum.lost += more.lost;
    };
    node_count_ = sum_up(nodes_.data(), node_count_, before, same, add);
  }

  // Sorts, and makes one of those that are the same; how many there are then.
  template <class T, class Before, class Same, class Add>
  static std::size_t sum_up(T* all, std::size_t count, Before before, Same same, Add add) noexcept {
    std::sort(all, all + count, before);
    std::size_t sums = 0;
    for (std::size_t i = 0; i < count; ++i) {
      if (sums > 0 && same(all[sums - 1], all[i])) {
        add(all[sums - 1], all[i]);
      } else {
        all[sums++] = all[i];
      }
    }
    return sums;
  }

  detail::shared_array<basic_move_total<Name>> moves_;
  detail::shared_array<basic_node_total<Name>> nodes_;
  detail::shared_object plan_;
  std::size_t move_count_ = 0;
  std::size_t node_count_ = 0;
  ring_share share_;
};

namespace detail {
template <class Plan, class Map>
struct plan_of_names {
  using move_type = typename Plan::move_type;
  mapped_walk<Plan, Map> typed;  // its rings own the names in a `static_ring`

  auto begin() const noexcept { return typed.unmapped().begin(); }
  auto end() const noexcept { return typed.unmapped().end(); }
};
}  // namespace detail

/// The sums of a plan: `totals(plan(before, after))`, `totals(copies(before, after, rule))`.
/// Errors: `exhausted`.
template <class Plan>
auto totals(Plan const& plan) noexcept
    -> result<basic_plan_totals<decltype(Plan::move_type::from)>> {
  return basic_plan_totals<decltype(Plan::move_type::from)>::of(plan);
}
/// The same between two typed rings, by the names of their nodes.
template <class Plan, class Map>
auto totals(detail::mapped_walk<Plan, Map> const& plan) noexcept {
  return totals(detail::plan_of_names<Plan, Map>{plan});
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
