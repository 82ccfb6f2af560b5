// SPDX-License-Identifier: BSL-1.0
// Work on memory that lies anywhere, put off until that memory has been prefetched.
#pragma once

#include <cstddef>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// Passes items to `use`, in order, each once 16 more have come. The caller prefetches what `use`
/// will need before it pushes an item, so that the waits for memory overlap. A function that only
/// prefetches must be `always_inline`: g++ finds that it has no effect, and drops its calls.
template <class Item, class Use>
class prefetch_queue {
 public:
  explicit prefetch_queue(Use use) noexcept : use_(use) {}

  void push(Item next) {
    if (pushed_ - used_ == length) use_oldest();
    items_[pushed_++ % length] = std::move(next);
  }
  /// Passes on those that still wait.
  void flush() {
    while (used_ != pushed_) use_oldest();
  }

 private:
  static constexpr std::size_t length = 16;
  void use_oldest() { use_(std::move(items_[used_++ % length])); }

  Use use_;
  Item items_[length]{};
  std::size_t pushed_ = 0;
  std::size_t used_ = 0;
};

template <class Item, class Use>
prefetch_queue<Item, Use> prefetch_queue_of(Use use) noexcept {
  return prefetch_queue<Item, Use>{use};
}

}  // namespace synod::inline SYNOD_ABI::machine::detail
