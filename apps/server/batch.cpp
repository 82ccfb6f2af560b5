// SPDX-License-Identifier: BSL-1.0
#include "apps/server/batch.hpp"

#include <algorithm>
#include <chrono>

#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/key_list.hpp"

namespace synod_server {

namespace {

constexpr std::int64_t max_unix_ms = std::int64_t{1} << 48;
constexpr unsigned protocol_9_bit = 0x80;
constexpr unsigned has_id_bit = 0x40;

bool is_well_formed(command_batch const& batch) {
  auto const& [quota, steps, memory, cache, watches, is_protocol_9, response] = batch.limits;
  if (steps > batch_limits::max_steps || std::min({memory, cache, watches}) == 0 ||
      std::max({memory, cache, watches, response}) > batch_limits::max_mib || batch.unix_ms < 0 ||
      batch.unix_ms > max_unix_ms || batch.kind > batch_kind::part) {
    return false;
  }
  if (batch.kind == batch_kind::part)
    return response != 0 && batch.commands.size() <= batch_part_bytes;
  if (!synod::machine::key_list{batch.watched}.valid() || split_list(batch.watched).size() % 2 != 0)
    return false;
  auto const count = count_commands(batch.commands);
  if (batch.parts != 0) return batch.kind == batch_kind::transaction && count == 0U;
  return count == 1U || (count && batch.kind == batch_kind::transaction);
}

}  // namespace

std::int64_t wall_clock_ms() {
  auto const now = std::chrono::system_clock::now().time_since_epoch();
  return std::clamp<std::int64_t>(now / std::chrono::milliseconds{1}, 0, max_unix_ms);
}

void append_command(byte_list& list, argument_list words) {
  byte_list encoded;
  for (auto const word : words) synod::machine::append_key(encoded, arguments::bytes_of(word));
  synod::machine::append_key(list, encoded);
}

std::vector<std::string_view> split_list(std::span<std::byte const> list) {
  std::vector<std::string_view> parts;
  synod::machine::key_list rest{list};
  while (auto const each = rest.next()) parts.push_back(arguments::text_of_bytes(*each));
  return parts;
}

std::optional<std::size_t> count_commands(std::span<std::byte const> commands) {
  synod::machine::key_list list{commands};
  if (!list.valid()) return std::nullopt;
  std::size_t count = 0;
  for (auto each = list.next(); each; each = list.next(), ++count) {
    if (each->empty() || !synod::machine::key_list{*each}.valid()) return std::nullopt;
  }
  return count;
}

byte_list encode_batch(command_batch const& batch) {
  byte_list entry;
  auto const& [quota, steps, memory, cache, watches, is_protocol_9, response] = batch.limits;
  auto const kind = static_cast<std::uint8_t>(static_cast<unsigned>(batch.kind) |
                                              (is_protocol_9 ? protocol_9_bit : 0) |
                                              (response != 0 ? has_id_bit : 0));
  synod::machine::detail::append(entry, static_cast<std::uint8_t>(batch_tag), quota, steps, memory,
                                 cache, watches, kind, batch.resp, batch.unix_ms, batch.watched,
                                 batch.commands);
  if (response != 0) synod::machine::detail::append(entry, response, batch.id, batch.parts);
  return entry;
}

std::optional<command_batch> decode_batch(std::span<std::byte const> entry) {
  if (!is_batch(entry)) return std::nullopt;
  command_batch batch;
  auto& [quota, steps, memory, cache, watches, is_protocol_9, response] = batch.limits;
  std::uint8_t kind = 0;
  synod::detail::byte_reader in{entry.subspan(1)};
  auto const read = [&in](auto&... fields) { return (in.get(fields) && ...); };
  bool const is_read =
      read(quota, steps, memory, cache, watches, kind, batch.resp, batch.unix_ms, batch.watched,
           batch.commands) &&
      ((kind & has_id_bit) == 0 || (read(response, batch.id, batch.parts) && response != 0));
  batch.kind = static_cast<batch_kind>(kind & ~(protocol_9_bit | has_id_bit));
  is_protocol_9 = (kind & protocol_9_bit) != 0;
  if (!is_read || in.at() != entry.size() - 1 || !is_well_formed(batch)) return std::nullopt;
  return batch;
}

}  // namespace synod_server
