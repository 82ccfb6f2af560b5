// SPDX-License-Identifier: BSL-1.0
// The frames in a batch of the shared log (docs/stored-formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/store/detail/file_log/records.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The first byte of every batch.
inline constexpr std::uint8_t shared_log_version = 1;

enum class log_frame_kind : std::uint8_t {
  node_image = 1,  ///< the boot count and all node records
  node_change,
  create,
  tombstone,
  change,
  copy_begin,  ///< a copy of a group, which replaces all its frames before this one once it ends
  copy_part,
  copy_end
};

/// Followed by the length of the body, and the body: records of the file log.
struct log_frame_head {
  log_frame_kind kind{};
  group_id group = 0;
  node_id replica{};
};

/// `body` is called with a `wal::record_writer`.
template <class Body>
void append_log_frame(std::vector<std::byte>& batch, log_frame_head const& head, Body const& body) {
  constexpr std::size_t head_bytes = 25;
  if (batch.empty()) batch.push_back(std::byte{shared_log_version});
  std::size_t const at = batch.size();
  batch.resize(at + head_bytes);
  body(wal::record_writer{batch});
  batch[at] = static_cast<std::byte>(head.kind);
  synod::detail::put_number(&batch[at + 1], head.group, 8);
  synod::detail::put_number(&batch[at + 9], head.replica.value, 8);
  synod::detail::put_number(&batch[at + 17], batch.size() - at - head_bytes, 8);
}

/// Calls `visit(head, body)` for each frame. False if one is malformed or `visit` rejects it.
template <class Visit>
bool read_log_frames(byte_view frames, Visit const& visit) {
  for (wal::record_reader in(frames); !in.at_end();) {
    auto const kind = static_cast<log_frame_kind>(in.kind());
    std::uint64_t const group = in.number();
    log_frame_head const head{kind, static_cast<group_id>(group), {in.number()}};
    byte_view const body = in.bytes();
    if (in.failed() || group != head.group || !visit(head, body)) return false;
  }
  return true;
}

inline wal::note_record binary_note(std::string_view name, byte_view bytes) {
  return {name, {reinterpret_cast<char const*>(bytes.data()), bytes.size()}};
}

/// The first frame that recovery needs for a group, or for the node records.
struct log_anchor {
  std::uint64_t batch = 0;
  std::uint64_t position = 0;  ///< estimated disk bytes before it; not stored
};

/// The durable state that belongs to no group.
struct node_contents {
  life boot_count;
  std::map<std::string, std::string, std::less<>> records;
  std::uint64_t record_bytes = 0;
  log_anchor anchor;

  bool apply(wal::life_record const& r) {
    boot_count = r.life;
    return true;
  }
  bool apply(wal::note_record const& r) {
    std::string& value = records[std::string(r.name)];
    record_bytes = record_bytes - value.size() + r.text.size();
    value = r.text;
    return true;
  }
  bool apply(auto const&) { return false; }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
