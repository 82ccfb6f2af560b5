// SPDX-License-Identifier: BSL-1.0
// Any of them, as likely as its weight says, by the alias method.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/balance/policy.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// A backend at random, in proportion to the weights. O(1): one look into a table whose cells are
/// each shared by two backends at most (Walker 1977, built as by Vose 1991). The table is made
/// anew, O(n), by the first pick after a change.
class weighted_random : public plain_policy {
 public:
  explicit weighted_random(options const&) noexcept {}

  bool reserve(std::uint32_t backends) noexcept {
    std::size_t const most = 2 * std::size_t{backends};
    auto cells = detail::shared_array<cell>::allocate(most);
    auto parts = detail::shared_array<double>::allocate(most);
    auto waiting = detail::shared_array<std::uint32_t>::allocate(most);
    if (!cells || !parts || !waiting) return false;
    cells_ = std::move(cells);
    parts_ = std::move(parts);
    waiting_ = std::move(waiting);
    return true;
  }

  void regroup(backend_group const& group, instant) noexcept {
    cell* const cells = cells_.data() + 2 * std::size_t{group.first};
    // A power of two, so that bits of a draw name a cell. Spare cells are given away whole.
    std::uint32_t size = 1;
    while (size < group.size) size *= 2;
    tables_[group.zone] = {cells, size - 1};
    double* const parts = parts_.data();
    std::uint32_t* const waiting = waiting_.data();
    double sum = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) sum += group.backends[group.numbers[i]].weight;

    // Each has a part of the table in cells: those below 1 wait at the front, the others at the
    // back.
    std::uint32_t light = 0;
    std::uint32_t heavy = size;
    for (std::uint32_t i = 0; i < size; ++i) {
      std::uint32_t const owner = group.numbers[i < group.size ? i : 0];
      cells[i] = {owner, owner, 0};
      parts[i] = i < group.size ? group.backends[owner].weight * size / sum : 0;
      waiting[parts[i] < 1 ? light++ : --heavy] = i;
    }
    while (light > 0 && heavy < size) {
      std::uint32_t const poor = waiting[--light];
      std::uint32_t const rich = waiting[heavy];
      cells[poor].other = group.numbers[rich];
      cells[poor].own = static_cast<std::uint32_t>(parts[poor] * 0x1p32);
      parts[rich] -= 1 - parts[poor];
      if (parts[rich] < 1) {
        ++heavy;
        waiting[light++] = rich;
      }
    }
    // What rounding leaves waiting has its cell to itself.
  }

  std::uint32_t pick(backend_group const& group, instant, splitmix64& random) noexcept {
    table const& own = tables_[group.zone];
    std::uint64_t const drawn = random();
    cell const& at = own.cells[drawn & own.mask];
    return static_cast<std::uint32_t>(drawn >> 32) < at.own ? at.owner : at.other;
  }

 private:
  struct cell {
    std::uint32_t owner;
    std::uint32_t other;
    std::uint32_t own;  // the owner's part, of 2^32
  };
  struct table {
    cell const* cells;
    std::uint64_t mask;
  };

  std::array<table, max_backend_zones> tables_{};
  detail::shared_array<cell> cells_;  // of all groups
  detail::shared_array<double> parts_;
  detail::shared_array<std::uint32_t> waiting_;
};

}  // namespace synod::inline SYNOD_ABI
