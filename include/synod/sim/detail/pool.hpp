// SPDX-License-Identifier: BSL-1.0
// What is under way in a simulation, kept under a number until it arrives.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// A slot that is freed keeps its memory: nothing is allocated once the pool
/// has been as full as it gets.
template <class T>
class sim_pool {
 public:
  std::uint32_t add() {
    if (free_.empty()) {
      items_.push_back(std::make_unique<T>());
      return static_cast<std::uint32_t>(items_.size() - 1);
    }
    std::uint32_t const slot = free_.back();
    free_.pop_back();
    return slot;
  }
  void drop(std::uint32_t slot) { free_.push_back(slot); }

  T& operator[](std::uint32_t slot) noexcept { return *items_[slot]; }
  T const& operator[](std::uint32_t slot) const noexcept { return *items_[slot]; }

  void clear() noexcept {
    free_.clear();
    for (std::size_t slot = items_.size(); slot != 0; --slot) {
      free_.push_back(static_cast<std::uint32_t>(slot - 1));
    }
  }

 private:
  // They stay where they are while more come.
  std::vector<std::unique_ptr<T>> items_;
  std::vector<std::uint32_t> free_;
};

}  // namespace synod::inline SYNOD_ABI
