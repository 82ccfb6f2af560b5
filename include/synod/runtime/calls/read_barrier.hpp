// SPDX-License-Identifier: BSL-1.0
// The query by which an operation waits until one node is up to date, before it reads that node.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Succeeds, with an empty response, once the node that gets it has applied all that was committed
/// when it was sent. Unlike other queries, it is never forwarded to the leader. A remote client may
/// append a query, which is then sent to the same node, and gives the response.
inline std::span<std::byte const> read_barrier_query() noexcept {
  constexpr std::string_view text{"\xfe\xffsynod barrier"};
  return std::as_bytes(std::span{text});
}
inline bool has_read_barrier(std::span<std::byte const> query) noexcept {
  auto const prefix = read_barrier_query();
  return query.size() >= prefix.size() && query[0] == prefix[0] &&
         std::equal(prefix.begin(), prefix.end(), query.begin());
}

}  // namespace synod::inline SYNOD_ABI::runtime
