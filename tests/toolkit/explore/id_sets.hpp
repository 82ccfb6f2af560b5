// SPDX-License-Identifier: BSL-1.0
// Sets of small numbers, each stored once and named by a number itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <span>
#include <unordered_map>
#include <vector>

#include "synod/base/detail/random.hpp"

namespace synod::test::explore {

/// Set 0 is empty. Sets are told apart by a 64-bit hash.
class id_sets {
 public:
  using id = std::uint32_t;

  /// Sorted. The reference stays valid.
  std::vector<id> const& operator[](id set) const { return elements_[set]; }

  bool has(id set, id element) const { return std::ranges::binary_search(elements_[set], element); }
  bool includes(id set, id subset) const {
    if (set == subset) return true;
    return (digests_[subset].bits & ~digests_[set].bits) == 0 &&
           std::ranges::includes(elements_[set], elements_[subset]);
  }

  id with(id set, id element) {
    if (has(set, element)) return set;
    digest const larger{digests_[set].hash + mix64(element + std::uint64_t{1}),
                        digests_[set].bits | std::uint64_t{1} << element % 64};
    auto const [known, is_new] = ids_.try_emplace(larger.hash, static_cast<id>(digests_.size()));
    if (is_new) {
      digests_.push_back(larger);
      std::vector<id>& all = elements_.emplace_back(elements_[set].size() + 1);
      std::ranges::merge(elements_[set], std::span{&element, 1}, all.begin());
    }
    return known->second;
  }

 private:
  struct digest {
    std::uint64_t hash = 0;
    std::uint64_t bits = 0;  ///< one for each element, modulo 64
  };

  std::deque<std::vector<id>> elements_{1};
  std::vector<digest> digests_{1};
  std::unordered_map<std::uint64_t, id> ids_;
};

}  // namespace synod::test::explore
