// SPDX-License-Identifier: BSL-1.0
// The names of lock requests in ZooKeeper's recipes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// The sequence number of a request by Curator, kazoo or synod. Nothing for any other node.
inline std::optional<std::uint64_t> contender_sequence(std::string_view child) {
  constexpr std::size_t digits = 10;
  if (child.size() < digits) return std::nullopt;
  std::string_view const stem = child.substr(0, child.size() - digits);
  for (char const* mark : {"lock-", "latch-", "__lock__", "__rlock__", "__READ__", "__WRIT__"}) {
    if (stem.ends_with(mark)) return to_number<std::uint64_t>(child.substr(stem.size()));
  }
  return std::nullopt;
}

/// The requests among `children`, holder first.
inline std::vector<std::string> queue_of(std::vector<std::string> const& children) {
  std::vector<std::pair<std::uint64_t, std::string>> numbered;
  for (std::string const& each : children) {
    if (auto const sequence = contender_sequence(each)) numbered.emplace_back(*sequence, each);
  }
  std::sort(numbered.begin(), numbered.end());
  std::vector<std::string> queue;
  queue.reserve(numbered.size());
  for (auto& each : numbered) queue.push_back(std::move(each.second));
  return queue;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
