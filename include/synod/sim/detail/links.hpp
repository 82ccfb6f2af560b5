// SPDX-License-Identifier: BSL-1.0
// Who can be heard by whom.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI {

/// Directed links between up to `largest_group_size` nodes, by slot.
class sim_links {
 public:
  bool open(std::size_t from, std::size_t to) const noexcept { return (cut_[from] >> to & 1) == 0; }
  bool whole() const noexcept { return *this == sim_links{}; }

  void cut(std::size_t from, std::size_t to) noexcept { cut_[from] |= std::uint32_t{1} << to; }
  /// Cuts both ways between those in the mask and those outside.
  void split(std::uint64_t side, std::size_t nodes) noexcept {
    for (std::size_t a = 0; a < nodes; ++a) {
      for (std::size_t b = 0; b < nodes; ++b) {
        if ((side >> a & 1) != (side >> b & 1)) cut(a, b);
      }
    }
  }
  void mend() noexcept { *this = sim_links{}; }

  /// `n1 hears n2 n3; …`, for people.
  std::string text(std::size_t nodes) const {
    std::string all = "links:";
    for (std::size_t to = 0; to < nodes; ++to) {
      all += (to == 0 ? " n" : "; n") + std::to_string(to + 1) + " hears";
      bool any = false;
      for (std::size_t from = 0; from < nodes; ++from) {
        if (from == to || !open(from, to)) continue;
        all += " n" + std::to_string(from + 1);
        any = true;
      }
      if (!any) all += " nobody";
    }
    return all;
  }

  friend bool operator==(sim_links const&, sim_links const&) = default;

 private:
  std::array<std::uint32_t, largest_group_size> cut_{};
};

}  // namespace synod::inline SYNOD_ABI
