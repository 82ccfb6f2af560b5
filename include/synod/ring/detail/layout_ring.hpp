// SPDX-License-Identifier: BSL-1.0
// A ring whose points are where another system puts them.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <source_location>
#include <span>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/line_cursor.hpp"
#include "synod/ring/detail/line_table.hpp"
#include "synod/ring/detail/node_table.hpp"
#include "synod/ring/detail/point_layout.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/detail/remade_placement.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI {
namespace detail {

/// "name", a separator, a number: what other systems hash for a point.
class numbered_text {
 public:
  /// False when the memory is not to be had.
  bool begin(std::string_view name, std::string_view separator) noexcept {
    text_ = shared_array<char>::allocate(name.size() + separator.size() + digits);
    if (!text_) return false;
    std::copy(separator.begin(), separator.end(),
              std::copy(name.begin(), name.end(), text_.data()));
    prefix_ = name.size() + separator.size();
    return true;
  }
  std::string_view with(std::uint32_t number) noexcept {
    char reversed[digits];
    std::size_t count = 0;
    do reversed[count++] = static_cast<char>('0' + number % 10);
    while ((number /= 10) != 0);
    std::reverse_copy(reversed, reversed + count, text_.data() + prefix_);
    return {text_.data(), prefix_ + count};
  }

 private:
  static constexpr std::size_t digits = 10;

  shared_array<char> text_;
  std::size_t prefix_ = 0;
};

}  // namespace detail

/// A ring laid out by other rules than those of `hash_ring`: `ketama_ring`, `envoy_ring`. Whoever
/// leaves the system those rules come from keeps every key where it is.
///
/// It is a placement like the others, with plans and exact shares. What differs is what the layout
/// says: how keys are hashed, how many points a node has (in ketama and Envoy that depends on the
/// other nodes, so that a change moves keys between nodes that stay), and that the order in which
/// nodes are given may show. So `nodes()` stay in that order; `with` appends.
///
/// A `Layout` has `hasher`, `options` (of the whole ring), and
///     // Sets how many points each of the checked nodes gets (none is possible), or says why not.
///     static error count(std::span<ring_node_view const>, options const&, std::uint32_t* counts)
///     noexcept;
///     // Writes the points of one node; false when memory is not to be had.
///     static bool place(std::string_view name, std::uint32_t count, std::uint64_t* points)
///     noexcept;
///     // Of equal points that of the node listed first owns, or the others vanish before the last.
///     static constexpr bool last_wins;
template <class Layout>
class basic_layout_ring
    : public detail::remade_placement<basic_layout_ring<Layout>, typename Layout::hasher,
                                      std::string_view> {
 public:
  using options = typename Layout::options;
  using make_option = options;
  using basic_layout_ring::placement_base::index_of;
  using basic_layout_ring::placement_base::make;

  basic_layout_ring() = default;

  /// A ring of these nodes. Errors, each with the index of the node in the list: those of
  /// `basic_hash_ring::make`, and the layout's own.
  static result<basic_layout_ring> make(std::span<ring_node_view const> nodes,
                                        options const& with = {}) noexcept {
    basic_layout_ring made;
    made.options_ = with;
    auto const wrong = made.nodes_.build(nodes, detail::node_order::as_given);
    if (wrong.code != errc::ok) return wrong;
    if (auto const unplaced = made.place(); unplaced.code != errc::ok) return unplaced;
    return made;
  }

  /// Index of the node that a hash belongs to, or `no_node`. Expected O(1), one cache line.
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept { return points_.owner(hash); }

  /// The owners of many hashes: the first `hashes.size()` elements of `out`, which has as many at
  /// least. Faster than one by one.
  void owners_of(std::span<std::uint64_t const> hashes, std::span<std::uint32_t> out,
                 std::source_location by = std::source_location::current()) const noexcept {
    SYNOD_EXPECTS_OF(by, out.size() >= hashes.size(),
                     "ring: owners_of: the output span is too small");
    points_.owners(hashes.data(), hashes.size(), out.data());
  }
  template <class In, detail::shorter_than<In const> Out>
  void owners_of(In const&, Out&&) const SYNOD_OUTPUT_TOO_SMALL;

  /// The owners of the points from a hash on, once round the ring; then all nodes, for those that
  /// have no point.
  class candidate_walk {
   public:
    candidate_walk() = default;

    bool done() const noexcept { return points_.done() && node_ == nodes_; }
    std::uint32_t node() const noexcept { return points_.done() ? node_ : points_.node(); }
    void advance() noexcept { points_.done() ? void(++node_) : points_.advance(); }
    /// For the library's replica sets, as `detail::first_among`.
    std::uint32_t first_among(std::span<ring_point const> points, std::uint64_t hash,
                              auto accepts) const noexcept {
      std::uint32_t first = detail::first_among(points_, points, hash, accepts);
      for (std::uint32_t i = node_; first == no_node && i < nodes_; ++i) {
        if (accepts(i)) first = i;
      }
      return first;
    }

   private:
    friend basic_layout_ring;
    candidate_walk(detail::line_cursor points, std::uint32_t nodes) noexcept
        : points_(points), nodes_(nodes) {}

    detail::line_cursor points_;
    std::uint32_t node_ = 0;
    std::uint32_t nodes_ = 0;
  };
  candidate_walk candidates_of(std::uint64_t hash) const& noexcept {
    return {points_.cursor_from(hash), static_cast<std::uint32_t>(this->size())};
  }
  void candidates_of(std::uint64_t) const&& = delete;

  /// The nodes in the order in which they were given.
  std::span<ring_node_view const> nodes() const& noexcept { return nodes_.nodes(); }
  void nodes() const&& = delete;
  /// Index of a node, or `no_node`. O(log nodes).
  std::uint32_t index_of(std::string_view name) const noexcept { return nodes_.index_of(name); }
  std::size_t zone_count() const noexcept { return nodes_.zones().count(); }
  std::uint32_t const* zone_numbers() const& noexcept { return nodes_.zones().data(); }
  void zone_numbers() const&& = delete;
  /// What the whole ring was made with.
  options const& made_with() const& noexcept { return options_; }
  options made_with() const&& noexcept { return options_; }

  /// Every node with its points and its exact share of the hash space, in the order of `nodes()`.
  std::span<node_share const> balance() const& noexcept { return {shares_.data(), shares_.size()}; }
  void balance() const&& = delete;

  /// Number of points of all nodes together.
  std::size_t point_count() const noexcept { return points_.size(); }
  /// Point i in the order of the ring; i is below `point_count()`. O(log points); all of them one
  /// after the other are cheaper by `points()`.
  ring_point point(std::size_t i) const noexcept {
    return points_.at(points_.store().position_of(static_cast<std::uint32_t>(i)));
  }
  /// All points in order: a cursor with `done()`, `operator*` and `advance()`, good while the ring
  /// is there and stays where it is.
  detail::point_walk points() const& noexcept { return detail::point_walk{points_}; }
  void points() const&& = delete;

  /// Equal nodes in equal order, laid out under equal options.
  friend bool operator==(basic_layout_ring const& a, basic_layout_ring const& b) noexcept {
    return a.options_ == b.options_ &&
           std::equal(a.nodes().begin(), a.nodes().end(), b.nodes().begin(), b.nodes().end());
  }

 private:
  friend detail::placement_options;
  friend detail::remade_placement<basic_layout_ring, typename Layout::hasher, std::string_view>;

  result<basic_layout_ring> remake(std::span<ring_node_view const> nodes) const noexcept {
    return make(nodes, options_);
  }

  named_error place() noexcept {
    std::size_t const size = this->size();
    auto counts = detail::shared_array<std::uint32_t>::allocate(size);
    shares_ = detail::shared_array<node_share>::allocate(size);
    if (!counts || !shares_) return detail::ring_out_of_memory;
    auto const wrong = Layout::count(nodes(), options_, counts.data());
    if (wrong.code != errc::ok) {
      bool const is_general = wrong.code == errc::exhausted || wrong.code == errc::bad_option;
      if (is_general || wrong.place >= size) return wrong;
      return detail::node_error(wrong.code, wrong.what, nodes(),
                                static_cast<std::size_t>(wrong.place));
    }

    std::uint64_t total = 0;
    for (std::uint32_t i = 0; i < size; ++i) {
      shares_[i] = {nodes()[i].name, nodes()[i].weight, counts[i], {}};
      total += counts[i];
      if (total > max_ring_points)
        return detail::node_error(errc::too_large, "ring: more than 2^31 points", nodes(), i);
    }
    auto all = detail::shared_array<std::uint64_t>::allocate(total);
    if (!all) return detail::ring_out_of_memory;
    std::uint64_t* next = all.data();
    for (std::uint32_t i = 0; i < size; ++i) {
      if (!Layout::place(nodes()[i].name, counts[i], next)) return detail::ring_out_of_memory;
      next += counts[i];
    }
    auto const points_of_node = [&](std::uint32_t i) { return shares_[i].points; };
    if (!points_.begin(total, size) ||
        !detail::radix_layout::lay_out(points_.store(), all.data(), total, points_of_node)) {
      return detail::ring_out_of_memory;
    }
    all = {};
    if ((Layout::last_wins && !keep_last()) || !points_.lay_lines()) {
      return detail::ring_out_of_memory;
    }
    add_shares(points_, shares_);
    if (!rare_.build(nodes_.zones(), size, points_of_node, detail::each_point_of(points_)))
      return detail::ring_out_of_memory;
    return {};
  }

  // Leaves of equal points only that of the last node. False when the memory is not to be had.
  bool keep_last() noexcept {
    auto const for_each_point = [this](auto visit) {
      for (detail::stored_points at{points_.store()}; !at.done();) {
        ring_point const each = *at;
        at.advance();
        visit(each, at.done() || at.point() != each.point);
      }
    };
    std::uint64_t total = 0;
    for_each_point([&](ring_point, bool is_last) { total += is_last ? 1 : 0; });
    if (total == points_.size()) return true;

    detail::line_table kept;
    if (!kept.begin(total, this->size())) return false;
    detail::ordered_layout layout{kept.store()};
    for_each_point([&](ring_point each, bool is_last) {
      if (is_last) return layout.append(each);
      --shares_[each.node].points;
    });
    layout.finish();
    points_ = std::move(kept);
    return true;
  }

  options options_{};
  detail::node_table<std::string_view> nodes_;
  detail::line_table points_;
  detail::rare_points rare_;
  detail::shared_array<node_share> shares_;
};

}  // namespace synod::inline SYNOD_ABI
