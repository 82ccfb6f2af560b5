// SPDX-License-Identifier: BSL-1.0
// The Raft messages of many groups, batched for each peer.
//
// A batch is a sequence of: group (u32), the generations of sender and receiver (u32 each),
// `sleep_signal` (u8), `raft::message`, the number of entries (u32), and length-prefixed bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/raft/description.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/runtime/wire/frame_lanes.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

enum class sleep_signal : std::uint8_t {
  none,
  sleep,  ///< on a leader's last heartbeat
  wake,   ///< asks a leader for a heartbeat; the Raft message is ignored
  /// Has a `check_message` attached instead of a Raft message.
  state_check,
  /// Likewise, a `forwarded_request` and its bytes.
  forwarded,
};
constexpr sleep_signal last_value(sleep_signal) noexcept { return sleep_signal::forwarded; }

struct group_message {
  group_id group = 0;
  node_id from;  ///< a replica ID, like `to`
  node_id to;
  sleep_signal signal = sleep_signal::none;
  raft::message body;
  payload attached;
};

SYNOD_FLATTEN inline void append_message(std::vector<std::byte>& batch,
                                         group_message const& message) {
  auto const put = [&](auto const&... fields) {
    std::size_t const offset = batch.size();
    batch.resize((offset + ... + encoded_size(fields)));
    detail::byte_writer out{batch.data() + offset};
    (out.put(fields), ...);
  };
  byte_view const bytes = message.attached.bytes;
  put(message.group, generation_of(message.from), generation_of(message.to), message.signal,
      message.body, message.attached.entries, static_cast<detail::length_field>(bytes.size()));
  batch.insert(batch.end(), bytes.begin(), bytes.end());
}

SYNOD_FLATTEN inline bool read_fields(detail::byte_reader& in, group_message& message,
                                      std::uint32_t& sender, std::uint32_t& receiver) {
  return in.get(message.group) && in.get(sender) && in.get(receiver) && in.get(message.signal) &&
         in.get(message.body) && in.get(message.attached.entries) && in.get(message.attached.bytes);
}

/// Calls `each(message)` up to the first malformed one. `from` and `to` are nodes.
error read_messages(byte_view batch, node_id from, node_id to, auto const& each) {
  for (detail::byte_reader in{batch}; in.at() != batch.size();) {
    group_message message;
    std::uint32_t sender = 0;
    std::uint32_t receiver = 0;
    if (!read_fields(in, message, sender, receiver)) return in.error();
    if (message.attached.entries != 0) {
      auto const parsed = parse_payload(message.attached.bytes);
      if (!parsed || parsed->entries != message.attached.entries) {
        return {errc::bad_input, "group message: wrong number of entries", in.at()};
      }
    }
    message.from = replica_id(from, sender);
    message.to = replica_id(to, receiver);
    each(message);
  }
  return {};
}

using runtime::lane;

inline runtime::lane lane_of(group_message const& message) noexcept {
  if (message.signal == sleep_signal::forwarded) return runtime::lane::requests;
  bool const is_raft =
      message.signal == sleep_signal::none || message.signal == sleep_signal::sleep;
  return is_raft ? runtime::lane_of(message.body) : runtime::lane::control;
}

/// The messages of one turn.
class group_outbox {
 public:
  /// Returns false if the peer has too much data queued. Raft sends it again.
  bool add(group_message const& message) {
    peer_queue& queue = queues_[node_of(message.to)];
    if (!message.attached.bytes.empty() && queue.data_bytes >= max_data_bytes) return false;
    queue.data_bytes += message.attached.bytes.size();
    batches& all = queue.lanes[static_cast<std::size_t>(lane_of(message))];
    if (all.empty() || all.back().size() >= batch_bytes) all.push_back(new_batch());
    append_message(all.back(), message);
    return true;
  }
  /// Calls `send(node, lane, batch)`, which may add messages for the next flush.
  void flush(auto const& send) {
    for (auto& [node, queue] : std::exchange(queues_, {})) {
      for (runtime::lane const which : {runtime::lane::control, runtime::lane::entries,
                                        runtime::lane::requests, runtime::lane::snapshots}) {
        for (auto& batch : queue.lanes[static_cast<std::size_t>(which)]) {
          send(node, which, std::as_const(batch));
          if (spares_.size() < max_spares && batch.capacity() <= batch_bytes)
            spares_.push_back(std::move(batch));
        }
      }
    }
  }

 private:
  static constexpr std::size_t batch_bytes = std::size_t{256} << 10;  // plus one message
  static constexpr std::size_t max_spares = 8;
  static constexpr std::size_t max_data_bytes = std::size_t{32} << 20;

  using batches = std::vector<std::vector<std::byte>>;
  struct peer_queue {
    std::array<batches, 4> lanes;
    std::size_t data_bytes = 0;
  };

  std::vector<std::byte> new_batch() {
    if (spares_.empty()) return {};
    std::vector<std::byte> batch = std::move(spares_.back());
    spares_.pop_back();
    batch.clear();
    return batch;
  }

  std::map<node_id, peer_queue> queues_;
  batches spares_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
