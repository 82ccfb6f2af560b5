// SPDX-License-Identifier: BSL-1.0
// What a node says about its history: after its hello, and in `forwarded_type::history`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/node/detail/cluster_history.hpp"
#include "synod/node/detail/durable_marks.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

struct history_claim {
  cluster_history history;
  bool has_entries = false;
  durable_mark receiver;      ///< what the sender has seen of the receiver's disk
  std::string founders = {};  ///< empty if not known yet, and after a hello, which has them
};

/// At most 156 bytes without `founders`, so that it fits `max_hello_bytes` with any hello.
inline std::vector<std::byte> encode_claim(history_claim const& claim) {
  auto const& [history, has_entries, mark, founders] = claim;
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, history.cluster_id, history.is_upgraded, has_entries,
                          mark.incarnation, mark.life.value, mark.position.term,
                          mark.position.index, static_cast<std::uint8_t>(history.disks.size()));
  for (initial_disk const& each : history.disks)
    machine::detail::append(bytes, each.node.value, each.incarnation);
  bytes.push_back(static_cast<std::byte>(founders.size()));
  for (char const letter : founders) bytes.push_back(static_cast<std::byte>(letter));
  return bytes;
}

/// Ignores trailing bytes, which later protocols may add.
inline std::optional<history_claim> decode_claim(std::span<std::byte const> bytes) {
  history_claim claim;
  auto& [history, has_entries, mark, founders] = claim;
  synod::detail::byte_reader from{bytes};
  auto const read = [&](auto&... fields) { return (from.get(fields) && ...); };
  std::uint8_t disks = 0;
  if (!read(history.cluster_id, history.is_upgraded, has_entries, mark.incarnation, mark.life.value,
            mark.position.term, mark.position.index, disks) ||
      disks > max_group_size)
    return std::nullopt;
  history.disks.resize(disks);
  for (initial_disk& each : history.disks) {
    if (!read(each.node.value, each.incarnation)) return std::nullopt;
  }
  std::uint8_t length = 0;
  if (!read(length) || length > max_peer_text || length > bytes.size() - from.at())
    return std::nullopt;
  for (std::byte const letter : bytes.subspan(from.at(), length))
    founders += static_cast<char>(letter);
  return claim;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
