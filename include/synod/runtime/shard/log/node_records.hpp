// SPDX-License-Identifier: BSL-1.0
// Node-wide records that more than one part of a node uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/detail/base_types.hpp"
#include "synod/runtime/node/divergence_guard.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Has the format of the `divergence_note`.
inline std::string divergence_record(group_id group) {
  return "divergence " + std::to_string(group);
}

inline std::string record_text(group_storage const& storage, std::string_view name) {
  byte_view const text = storage.record(name);
  return {reinterpret_cast<char const*>(text.data()), text.size()};
}

/// The storage outlives the store.
inline runtime::verdict_store verdicts_in(group_storage& storage, std::string_view record) {
  return {[&storage, name = std::string{record}] { return record_text(storage, name); },
          [&storage, name = std::string{record}](std::string const& text) -> maybe_error {
            storage.put_record(name, std::as_bytes(std::span{text}));
            if (storage.sync().code == errc::ok) return std::nullopt;
            return service_error{storage.failure_text(), failure_kind::disk};
          }};
}

/// The highest era floor of any replica. A forced recovery cannot read it from their states.
inline constexpr std::string_view era_record = "era";

inline std::uint64_t recorded_era(group_storage const& storage) {
  auto const floor = decode<std::uint64_t>(storage.record(era_record));
  return floor ? *floor : 0;
}
inline void record_era(group_storage& storage, std::uint64_t floor) {
  if (floor <= recorded_era(storage)) return;
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, floor);
  storage.put_record(era_record, bytes);
}

/// The nodes that a forced recovery has given up.
inline constexpr std::string_view lost_record = "lost";

inline std::vector<node_id> lost_nodes(group_storage const& storage) {
  auto nodes = decode<std::vector<node_id>>(storage.record(lost_record));
  return nodes ? *std::move(nodes) : std::vector<node_id>{};
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
