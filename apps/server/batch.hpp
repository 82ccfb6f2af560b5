// SPDX-License-Identifier: BSL-1.0
// A log entry of Redis commands that execute atomically. Its response is RESP.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "apps/server/arguments.hpp"

namespace synod_server {

/// The first byte of a batch. No `kv_verb` has this value.
inline constexpr std::byte batch_tag{0x80};
/// For the commands and watched keys in one entry. Any value fits, and so does the log entry.
inline constexpr std::size_t max_transaction_bytes = (1U << 20) + (32U << 10);
/// Of the commands of a longer transaction in each entry before its last.
inline constexpr std::size_t batch_part_bytes = 1U << 20;

inline constexpr std::string_view discarded_because =
    "EXECABORT Transaction discarded because of: ";

/// The options of the proposing node. They are part of the entry, so all replicas apply the same.
struct batch_limits {
  static constexpr std::uint32_t max_steps = 1'000'000'000;
  static constexpr std::uint32_t max_mib = 256;

  std::uint64_t quota_bytes = UINT64_MAX;  ///< 0: the batch may not store any value
  std::uint32_t steps = 10'000'000;
  std::uint32_t script_memory_mib = 64;
  std::uint32_t script_cache_mib = 8;
  std::uint32_t watch_memory_mib = 8;
  /// Allows batches in several entries, long responses and far expiry dates, and selects portable
  /// math and script costs that follow the instructions. Only old log entries lack it. Encoded as
  /// the highest bit of the kind.
  bool is_protocol_9 = true;
  /// 0: a response must fit a message between nodes, and the batch has neither `id` nor `parts`.
  std::uint32_t response_mib = 0;
};

enum class batch_kind : std::uint8_t {
  command,      ///< exactly one
  transaction,  ///< responds with an array, or null if a watched key has changed
  watch,        ///< one WATCH command; responds with its log index
  part,  ///< `commands` is a piece of a transaction's list, which is kept until its last entry
};

struct command_batch {
  batch_limits limits = {};
  batch_kind kind = batch_kind::command;
  std::uint8_t resp = 2;
  std::int64_t unix_ms = 0;  ///< the proposer's wall clock
  /// A `key_list` in which each key is followed by the decimal log index of its WATCH.
  std::span<std::byte const> watched = {};
  /// Written by `append_command`. An empty name is followed by a response to pass on.
  std::span<std::byte const> commands = {};
  std::uint64_t id = 0;     ///< random; shared by the entries of one transaction
  std::uint32_t parts = 0;  ///< how many entries precede this one
};

inline bool is_batch(std::span<std::byte const> entry) noexcept {
  return !entry.empty() && entry.front() == batch_tag;
}
std::int64_t wall_clock_ms();
void append_command(byte_list& list, argument_list words);
/// The elements of a `key_list`.
std::vector<std::string_view> split_list(std::span<std::byte const> list);
/// Whether each command in a list of them is a list of words. Returns how many there are.
std::optional<std::size_t> count_commands(std::span<std::byte const> commands);

byte_list encode_batch(command_batch const& batch);
/// The result refers to `entry`.
std::optional<command_batch> decode_batch(std::span<std::byte const> entry);

}  // namespace synod_server
