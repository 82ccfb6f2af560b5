// SPDX-License-Identifier: BSL-1.0
// The memory of all client connections of a node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Large responses to queries are shed first, and asked for again. Connections close only above the
/// limit.
struct buffer_account {
  /// Of each connection. `max_clients` bounds these.
  static constexpr std::size_t free_bytes = std::size_t{8} << 10;

  std::uint64_t limit = ~std::uint64_t{0};
  std::uint64_t used = 0;
  std::uint64_t evictions = 0;
  std::function<void()> on_excess;  ///< must not use a link before it returns

  bool is_above(std::uint64_t quarters) const noexcept { return used > limit / 4 * quarters; }
};

}  // namespace synod::inline SYNOD_ABI::runtime
