// SPDX-License-Identifier: BSL-1.0
// Voters in rows and columns.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>

#include "synod/base/result.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// Rows and columns of one number each; the voter of (row, column) is slot row * columns + column.
struct grid_shape {
  std::uint16_t rows = 0;
  std::uint16_t columns = 0;

  constexpr std::size_t size() const noexcept { return std::size_t{rows} * columns; }

  // The 64 slots from `first` on.
  template <std::size_t Words>
  static constexpr std::uint64_t window(basic_voter_set<Words> const& set,
                                        std::size_t first) noexcept {
    std::size_t const word = first / 64;
    std::uint64_t const low = word < Words ? set.word(word) : 0;
    std::uint64_t const high = word + 1 < Words ? set.word(word + 1) : 0;
    return low >> first % 64 | high << 1 << (63 - first % 64);
  }

  template <std::size_t Words>
  constexpr bool has_row(basic_voter_set<Words> const& set) const noexcept {
    for (std::size_t first = 0; first < size(); first += columns) {
      for (std::size_t c = 0; (~window(set, first + c) & low_bits(columns - c)) == 0; c += 64) {
        if (c + 64 >= columns) return true;
      }
    }
    return false;
  }
  template <std::size_t Words>
  constexpr bool has_column(basic_voter_set<Words> const& set) const noexcept {
    for (std::size_t c = 0; c < columns; c += 64) {
      std::uint64_t full = low_bits(columns - c);
      for (std::size_t first = c; first < size() && full != 0; first += columns) {
        full &= window(set, first);
      }
      if (full != 0) return rows > 0;
    }
    return false;
  }

  friend constexpr bool operator==(grid_shape, grid_shape) = default;
};

}  // namespace detail

/// A whole row. Rows do not meet rows: a half of `grid`'s pair.
class grid_rows {
 public:
  constexpr grid_rows() = default;
  constexpr explicit grid_rows(detail::grid_shape shape) noexcept : shape_(shape) {}
  constexpr std::size_t size() const noexcept { return shape_.size(); }
  template <std::size_t Words>
  constexpr bool is_quorum(basic_voter_set<Words> const& set) const noexcept {
    return shape_.has_row(set);
  }
  friend constexpr bool operator==(grid_rows, grid_rows) = default;

 private:
  detail::grid_shape shape_;
};

/// A whole column, which meets every row. Columns do not meet columns.
class grid_columns {
 public:
  constexpr grid_columns() = default;
  constexpr explicit grid_columns(detail::grid_shape shape) noexcept : shape_(shape) {}
  constexpr std::size_t size() const noexcept { return shape_.size(); }
  template <std::size_t Words>
  constexpr bool is_quorum(basic_voter_set<Words> const& set) const noexcept {
    return shape_.has_column(set);
  }
  friend constexpr bool operator==(grid_columns, grid_columns) = default;

 private:
  detail::grid_shape shape_;
};

/// A whole row and a whole column: any two quorums meet, in two members at least where they share
/// no line. Of k * k members a quorum has 2k - 1, and any k - 1 may fail; the load falls as
/// 2 / sqrt(n) (Naor & Wool, The Load, Capacity, and Availability of Quorum Systems, 1998), where a
/// majority's stays above a half, but large grids fail easily. As a pair: rows read, columns write.
class grid {
 public:
  constexpr grid() = default;

  /// Slots row by row. Errors, place: the number that is wrong: `empty` (no rows, or no columns),
  /// `too_large` (more than `max_members`).
  template <class Made = grid>
  static constexpr result<Made> make(std::size_t rows, std::size_t columns) noexcept {
    if (rows == 0 || columns == 0) return error{errc::empty, "grid: no members", 0};
    if (rows > max_members || columns > max_members / rows) {
      return error{errc::too_large, "grid: more than 65535 members",
                   rows > max_members ? rows : columns};
    }
    Made made;
    made.shape_ = {static_cast<std::uint16_t>(rows), static_cast<std::uint16_t>(columns)};
    return made;
  }

  constexpr std::size_t rows() const noexcept { return shape_.rows; }
  constexpr std::size_t columns() const noexcept { return shape_.columns; }
  constexpr std::size_t size() const noexcept { return shape_.size(); }
  template <std::size_t Words>
  constexpr bool is_quorum(basic_voter_set<Words> const& set) const noexcept {
    return shape_.has_row(set) && shape_.has_column(set);
  }

  constexpr grid_rows reads() const noexcept { return grid_rows{shape_}; }
  constexpr grid_columns writes() const noexcept { return grid_columns{shape_}; }

  friend constexpr bool operator==(grid, grid) = default;

 private:
  detail::grid_shape shape_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
