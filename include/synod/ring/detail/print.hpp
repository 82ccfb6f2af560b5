// SPDX-License-Identifier: BSL-1.0
// What people see of rings: nodes, placements, replica sets, plans. Types are known by their
// members here, so that every placement prints itself, whatever its algorithm.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string_view>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <class T>
concept looks_like_node = requires(T const& node) { node.name, node.weight, node.zone; };
template <class T>
concept looks_like_share = requires(T const& one) { one.name, one.points, one.share.fraction(); };
template <class T>
concept looks_like_placement = requires(T const& ring) { ring.nodes(), ring.owner_index_of(0); };
template <class T>
concept looks_like_replicas = requires(T const& set) { set.begin(), set.end(), set.shortfall(); };
template <class T>
concept looks_like_move = requires(T const& move) { move.from, move.to, move.interval; };
template <class T>
concept looks_like_plan = requires(T const& plan) { (*plan.begin()).interval, plan.share(); };
template <class T>
concept looks_like_move_total = requires(T const& sum) { sum.from, sum.to, sum.intervals; };
template <class T>
concept looks_like_node_total = requires(T const& sum) { sum.name, sum.gained, sum.lost; };
template <class T>
concept looks_like_plan_totals = requires(T const& sums) { sums.moves(), sums.nodes(); };
template <class T>
concept looks_like_movement = requires(T const& all) { all.keys, all.moved, all.fraction(); };

/// Numbers as texts, whatever a stream makes of numbers.
struct number_text {
  static number_text percent(double fraction) noexcept {
    number_text made;
    std::snprintf(made.text, sizeof made.text, "%.2f %%", 100 * fraction);
    return made;
  }
  static number_text weight(double weight) noexcept {
    number_text made;
    std::snprintf(made.text, sizeof made.text, "%.4g", weight);
    return made;
  }
  static number_text hash(std::uint64_t hash) noexcept {
    number_text made;
    std::snprintf(made.text, sizeof made.text, "0x%016llx", static_cast<unsigned long long>(hash));
    return made;
  }
  char text[32];
};

/// The lines of a table, or the elements of a list, that are shown; how many more there are is
/// said.
inline constexpr std::size_t shown_lines = 10;

template <class Stream>
void print_rest(Stream& out, std::size_t all) {
  if (all > shown_lines) out << "\nand " << std::uint64_t{all - shown_lines} << " more";
}

/// `nobody` where a ring had no nodes.
template <class Stream, class Name>
void print_owner(Stream& out, Name const& name) {
  if constexpr (std::is_pointer_v<Name>) {  // in the copies between typed rings
    name == nullptr ? void(out << "nobody") : print_owner(out, *name);
  } else if constexpr (!std::same_as<Name, std::string_view> && !std::same_as<Name, node_id>) {
    constexpr bool prints = requires { out << name; };
    static_assert(prints, "typed_ring: printing a move needs an operator<< for its nodes");
    if constexpr (prints) out << name;
  } else if (name == Name{}) {
    out << "nobody";
  } else {
    out << name;
  }
}

template <class Name>
std::size_t length_of(Name const& name) noexcept {
  if constexpr (requires { name.size(); }) {
    return name.size();
  } else {
    char digits[24];
    return static_cast<std::size_t>(
        std::snprintf(digits, sizeof digits, "%llu", static_cast<unsigned long long>(name.value)));
  }
}

template <class Stream, class Rows>
void print_node_table(Stream& out, Rows const& rows) {
  constexpr bool has_shares = requires { rows[0].share; };
  std::size_t const shown = std::min(rows.size(), shown_lines);
  std::size_t width = 4;
  for (std::size_t i = 0; i < shown; ++i) width = std::max(width, length_of(rows[i].name));
  auto const fill = [&](std::size_t used) {
    for (; used < width; ++used) out << " ";
  };
  out << "\nnode";
  fill(4);
  out << (has_shares ? "    weight    points     share" : "    weight");
  for (std::size_t i = 0; i < shown; ++i) {
    auto const& row = rows[i];
    out << "\n" << row.name;
    fill(length_of(row.name));
    char columns[64];
    std::snprintf(columns, sizeof columns, "%10.4g", row.weight);
    out << columns;
    if constexpr (has_shares) {
      std::snprintf(columns, sizeof columns, "%10u%8.2f %%", row.points,
                    100 * row.share.fraction());
      out << columns;
    }
  }
  print_rest(out, rows.size());
}

template <class Stream, class Rows>
void print_nodes(Stream& out, Rows const& rows) {
  if (rows.empty()) return out << "no nodes", void();
  out << std::uint64_t{rows.size()} << (rows.size() == 1 ? " node" : " nodes");
  if (rows.size() > 3) return print_node_table(out, rows);
  char const* separator = ": ";
  for (auto const& row : rows) {
    out << separator << row.name;
    if (row.weight != 1) out << " (weight " << number_text::weight(row.weight).text << ")";
    if constexpr (requires { row.share; }) {
      out << " " << number_text::percent(row.share.fraction()).text;
    }
    separator = ", ";
  }
}

}  // namespace detail

/// `33.33 %`
template <text_stream Stream>
Stream& operator<<(Stream& out, ring_share const& share) {
  out << detail::number_text::percent(share.fraction()).text;
  return out;
}

/// `0x0000000000000000 to 0x3fffffffffffffff`
template <text_stream Stream>
Stream& operator<<(Stream& out, hash_interval const& interval) {
  out << detail::number_text::hash(interval.first).text << " to "
      << detail::number_text::hash(interval.last).text;
  return out;
}

/// `0x3fffffffffffffff of node 2`, by its index.
template <text_stream Stream>
Stream& operator<<(Stream& out, ring_point const& point) {
  out << detail::number_text::hash(point.point).text << " of node " << std::uint64_t{point.node};
  return out;
}

/// `cache-2, weight 2, zone east`; a weight of 1 and an empty zone do not show.
template <class Stream, detail::looks_like_node Node>
  requires detail::needs_operator_for<Stream, Node>
Stream& operator<<(Stream& out, Node const& node) {
  out << node.name;
  if (node.weight != 1) out << ", weight " << detail::number_text::weight(node.weight).text;
  if (!node.zone.empty()) out << ", zone " << node.zone;
  return out;
}

/// `cache-2: 320 points, 50.10 %`
template <class Stream, detail::looks_like_share Share>
  requires detail::needs_operator_for<Stream, Share>
Stream& operator<<(Stream& out, Share const& one) {
  out << one.name << ": " << std::uint64_t{one.points} << " points, "
      << detail::number_text::percent(one.share.fraction()).text;
  return out;
}

/// Up to three nodes in one line, `2 nodes: a 49.10 %, b (weight 2) 50.90 %`; more in a table, of
/// which the first ten are shown. Shares are those that the placement itself tells (`balance`).
template <class Stream, detail::looks_like_placement Placement>
  requires detail::needs_operator_for<Stream, Placement>
Stream& operator<<(Stream& out, Placement const& placement) {
  if constexpr (requires { placement.placement(); }) {
    out << placement.placement();
  } else if constexpr (requires { placement.balance(); }) {
    detail::print_nodes(out, placement.balance());
  } else {
    detail::print_nodes(out, placement.nodes());
  }
  return out;
}

/// `b, a, c (2 too few)`, the owner first.
template <class Stream, detail::looks_like_replicas Replicas>
  requires detail::needs_operator_for<Stream, Replicas>
Stream& operator<<(Stream& out, Replicas const& replicas) {
  char const* separator = "";
  if constexpr (requires { out << *replicas.begin(); }) {
    for (auto const& node : replicas) {
      out << separator << node;
      separator = ", ";
    }
  } else {
    return out << replicas.unmapped();  // the names of a typed ring's nodes
  }
  if (*separator == 0) out << "no replicas";
  if (replicas.shortfall() != 0) {
    out << " (" << std::uint64_t{replicas.shortfall()} << " too few)";
  }
  return out;
}

/// `a to d: 0x0000000000000000 to 0x00ffffffffffffff`
template <class Stream, detail::looks_like_move Move>
  requires detail::needs_operator_for<Stream, Move>
Stream& operator<<(Stream& out, Move const& move) {
  detail::print_owner(out, move.from);
  out << " to ";
  detail::print_owner(out, move.to);
  out << ": " << move.interval;
  return out;
}

/// `25.10 % moves, in 480 intervals`. Reads the whole plan.
template <class Stream, detail::looks_like_plan Plan>
  requires detail::needs_operator_for<Stream, Plan>
Stream& operator<<(Stream& out, Plan const& plan) {
  ring_share share;
  std::uint64_t intervals = 0;
  for (auto const& move : plan) {
    share += move.interval.share();
    ++intervals;
  }
  out << share << " moves, in " << intervals << (intervals == 1 ? " interval" : " intervals");
  return out;
}

/// `a to d: 8.40 % in 160 intervals`
template <class Stream, detail::looks_like_move_total Total>
  requires detail::needs_operator_for<Stream, Total>
Stream& operator<<(Stream& out, Total const& sum) {
  detail::print_owner(out, sum.from);
  out << " to ";
  detail::print_owner(out, sum.to);
  out << ": " << sum.share << " in " << std::uint64_t{sum.intervals}
      << (sum.intervals == 1 ? " interval" : " intervals");
  return out;
}

/// `a gains 0.00 %, loses 8.40 %`
template <class Stream, detail::looks_like_node_total Total>
  requires detail::needs_operator_for<Stream, Total>
Stream& operator<<(Stream& out, Total const& sum) {
  detail::print_owner(out, sum.name);
  out << " gains " << sum.gained << ", loses " << sum.lost;
  return out;
}

/// `25.10 % moves`, and a line for each pair of nodes; the first ten are shown.
template <class Stream, detail::looks_like_plan_totals Totals>
  requires detail::needs_operator_for<Stream, Totals>
Stream& operator<<(Stream& out, Totals const& sums) {
  auto const moves = sums.moves();
  out << sums.share() << " moves";
  for (std::size_t i = 0; i < std::min(moves.size(), detail::shown_lines); ++i) {
    out << "\n" << moves[i];
  }
  detail::print_rest(out, moves.size());
  return out;
}

/// `250 of 1000 keys move (25.00 %)`
template <class Stream, detail::looks_like_movement Movement>
  requires detail::needs_operator_for<Stream, Movement>
Stream& operator<<(Stream& out, Movement const& all) {
  out << all.moved << " of " << all.keys << " keys move ("
      << detail::number_text::percent(all.fraction()).text << ")";
  return out;
}

}  // namespace synod::inline SYNOD_ABI
