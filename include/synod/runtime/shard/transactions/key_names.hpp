// SPDX-License-Identifier: BSL-1.0
// Names the keys of a transaction. Logs have only their hashes, but most calls contain their key.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// For a key that no call contains as a string.
inline std::string hashed_key_name(std::uint64_t hash) {
  std::array<char, 17> text{'#'};
  return {text.data(), std::to_chars(text.data() + 1, text.data() + text.size(), hash, 16).ptr};
}

/// Of the exclusive locks. "*" stands for the whole shard, and "..." for further keys.
inline std::vector<std::string> key_names(std::span<lock_request const> locks,
                                          std::span<shard_operation const> operations) {
  constexpr std::size_t max_keys = 32;
  constexpr std::size_t max_key_bytes = 256;
  constexpr std::size_t searched_bytes = 16U << 10;
  std::vector<std::string> names;
  std::map<std::uint64_t, std::size_t> unnamed;
  for (lock_request const& lock : locks) {
    if (!lock.is_exclusive || (lock.key && unnamed.contains(*lock.key))) continue;
    if (names.size() == max_keys) {
      names.emplace_back("...");
      break;
    }
    if (lock.key) unnamed[*lock.key] = names.size();
    names.push_back(lock.key ? hashed_key_name(*lock.key) : "*");
  }
  for (shard_operation const& one : operations) {
    byte_view const call = one.call;
    for (std::size_t at = 0; at < std::min(call.size(), searched_bytes) && !unnamed.empty(); ++at) {
      byte_view found;
      if (!detail::byte_reader{call.subspan(at)}.get(found) || found.size() > max_key_bytes)
        continue;
      std::string_view const text{reinterpret_cast<char const*>(found.data()), found.size()};
      if (auto const match = unnamed.extract(xxh3::hash(text, 0))) names[match.mapped()] = text;
    }
  }
  return names;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
