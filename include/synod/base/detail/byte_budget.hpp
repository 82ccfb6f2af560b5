// SPDX-License-Identifier: BSL-1.0
// How much memory the requests that wait in one place may take.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Each request counts with its bytes and with the `Record` that is kept of it, so that empty ones
/// are bounded too. A request that is alone may be as long as the limit.
template <class Record>
class byte_budget {
 public:
  explicit byte_budget(std::size_t limit) noexcept : limit_(limit) {}

  std::size_t limit() const noexcept { return limit_; }
  bool has_room(std::size_t bytes) const noexcept {
    return (taken_ == 0 ? bytes : taken_ + bytes + sizeof(Record)) <= limit_;
  }
  void take(std::size_t bytes) noexcept { taken_ += bytes + sizeof(Record); }
  void give_back(std::size_t bytes) noexcept { taken_ -= bytes + sizeof(Record); }

 private:
  std::size_t limit_;
  std::size_t taken_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
