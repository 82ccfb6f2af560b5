// SPDX-License-Identifier: BSL-1.0
// The tickets of a core's waiting reads, in constant space.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A FIFO queue of up to five arithmetic progressions. Tickets from a counter form one, however
/// many they are. Any two tickets form one too, so at least nine arbitrary tickets fit.
class ticket_queue {
 public:
  constexpr std::uint32_t size() const noexcept { return size_; }
  constexpr bool empty() const noexcept { return size_ == 0; }

  /// Returns false, and changes nothing, if there is no room.
  constexpr bool push_back(ticket id) noexcept {
    if (size_ == ~std::uint32_t{0}) return false;
    std::size_t last = 0;
    while (last + 1 < capacity && count_[last + 1] != 0) ++last;
    if (count_[last] > 1 && first_[last] + (step_[last] * count_[last]) != id.value) ++last;
    if (last == capacity) return false;
    if (count_[last] == 0) first_[last] = id.value;
    if (count_[last] == 1) step_[last] = id.value - first_[last];
    ++count_[last];
    ++size_;
    return true;
  }

  /// The queue must not be empty.
  constexpr ticket pop_front() noexcept {
    ticket const oldest{first_[0]};
    first_[0] += step_[0];
    --size_;
    if (--count_[0] != 0) return oldest;
    for (std::size_t i = 0; i < capacity; ++i) {
      bool const is_last = i + 1 == capacity;
      first_[i] = is_last ? 0 : first_[i + 1];
      step_[i] = is_last ? 0 : step_[i + 1];
      count_[i] = is_last ? 0 : count_[i + 1];
    }
    return oldest;
  }

  friend constexpr bool operator==(ticket_queue const&, ticket_queue const&) = default;

 private:
  static constexpr std::size_t capacity = 5;

  // Separate arrays need no padding. Unused places are zero.
  std::uint64_t first_[capacity]{};
  std::uint64_t step_[capacity]{};
  std::uint32_t count_[capacity]{};
  std::uint32_t size_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
