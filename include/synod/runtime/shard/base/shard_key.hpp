// SPDX-License-Identifier: BSL-1.0
// The shard of a key.
#pragma once

#include <cstdint>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/hash/xxh3.hpp"
#include "synod/runtime/shard/base/ids.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Stored data depends on this function, so it must never change. `shards` is at least 1.
inline group_id shard_of(std::string_view key, std::uint32_t shards) noexcept {
  return static_cast<group_id>(xxh3::hash(key, 0) % shards);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
