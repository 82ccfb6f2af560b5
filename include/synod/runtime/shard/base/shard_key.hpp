// SPDX-License-Identifier: BSL-1.0
// The lock and the shard of a key.
#pragma once

#include <cstdint>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/runtime/shard/base/ids.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

// Stored data depends on these functions, so they must never change. `shards` is at least 1.

/// Keys with equal hashes share a lock, which is safe.
inline std::uint64_t lock_key(std::string_view key) noexcept { return xxh3::hash(key, 0); }
inline group_id shard_of_lock(std::uint64_t key, std::uint32_t shards) noexcept {
  return static_cast<group_id>(key % shards);
}
inline group_id shard_of(std::string_view key, std::uint32_t shards) noexcept {
  return shard_of_lock(lock_key(key), shards);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
