// SPDX-License-Identifier: BSL-1.0
// What a node says about its history: after its hello, and in `forwarded_type::history`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/runtime/node/cluster_history.hpp"
#include "synod/runtime/node/durable_marks.hpp"
#include "synod/runtime/plain/rule_guard.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct history_claim {
  cluster_history history;
  bool has_entries = false;
  durable_mark receiver;      ///< what the sender has seen of the receiver's disk
  std::string founders = {};  ///< empty if not known yet, and after a hello, which has them
  std::vector<shared_mark> shared = {};  ///< empty after a hello

  std::uint64_t generation = 0;   ///< of the sender; see `member_record`
  std::uint64_t applies_for = 0;  ///< 0, or `application::generation`
  bool logs_no_members = false;   ///< the sender leads, and admits empty nodes without a record
  std::string members = {};       ///< the sender's `member_table` as text, if it may be new
  /// A hash of the address of an applicant that has a log, or 0.
  std::uint64_t applies_at = 0;

  // From `one_history_version` on, and only after a hello.
  std::optional<quorum_summary> rule = {};
  std::string platform = {};  ///< see `service_tuning`; sent with the `rule`
  /// Of an initial member without entries: a hash of its versions and types. After the `rule`.
  std::optional<std::uint32_t> initial_machine = {};
};

inline constexpr std::size_t max_platform_bytes = 24;

/// Without `founders`, `shared` and `members`, it fits `max_hello_bytes` with any hello if there
/// are at most 7 disks and no `rule`, and otherwise `max_received_hello_bytes`.
inline std::vector<std::byte> encode_claim(history_claim const& claim) {
  auto const& [history, has_entries, receiver, founders, shared, generation, applies_for,
               logs_no_members, members, applies_at, rule, platform, initial_machine] = claim;
  std::vector<std::byte> bytes;
  auto const append_mark = [&](durable_mark const& mark) {
    machine::detail::append(bytes, mark.incarnation, mark.life.value, mark.position.term,
                            mark.position.index);
  };
  auto const append_text = [&](std::string const& text) {
    bytes.push_back(static_cast<std::byte>(text.size()));
    for (char const letter : text) bytes.push_back(static_cast<std::byte>(letter));
  };
  machine::detail::append(bytes, history.cluster_id, history.is_upgraded, has_entries);
  append_mark(receiver);
  bytes.push_back(static_cast<std::byte>(history.disks.size()));
  for (initial_disk const& each : history.disks)
    machine::detail::append(bytes, each.node.value, each.incarnation);
  append_text(founders);
  bytes.push_back(static_cast<std::byte>(shared.size()));
  for (shared_mark const& each : shared) {
    machine::detail::append(bytes, each.node.value);
    append_mark(each.mark);
  }
  if (generation != 0 || applies_for != 0 || logs_no_members || !members.empty() || rule)
    machine::detail::append(bytes, generation, applies_for, logs_no_members, members);
  if (applies_for != 0 && (applies_at != 0 || rule)) machine::detail::append(bytes, applies_at);
  if (!rule) return bytes;
  append_text(platform);
  machine::detail::append(bytes, rule->for_sizes, rule->for_voters);
  bytes.push_back(static_cast<std::byte>(rule->voters.size()));
  for (node_id const voter : rule->voters) machine::detail::append(bytes, voter.value);
  if (initial_machine) machine::detail::append(bytes, *initial_machine);
  return bytes;
}

/// Ignores bytes after the `initial_machine`, which later protocols may add.
inline std::optional<history_claim> decode_claim(std::span<std::byte const> bytes) {
  history_claim claim;
  auto& [history, has_entries, receiver, founders, shared, generation, applies_for, logs_no_members,
         members, applies_at, rule, platform, initial_machine] = claim;
  synod::detail::byte_reader from{bytes};
  auto const read = [&](auto&... fields) { return (from.get(fields) && ...); };
  auto const read_mark = [&](durable_mark& mark) {
    return read(mark.incarnation, mark.life.value, mark.position.term, mark.position.index);
  };
  auto const read_size = [&](auto& list, std::size_t limit) {
    std::uint8_t size = 0;
    if (!read(size) || size > limit) return false;
    list.resize(size);
    return true;
  };
  auto const read_text = [&](std::string& text, std::size_t limit) {
    if (!read_size(text, limit)) return false;
    for (char& letter : text) {
      std::uint8_t code = 0;
      if (!read(code)) return false;
      letter = static_cast<char>(code);
    }
    return true;
  };
  if (!read(history.cluster_id, history.is_upgraded, has_entries) || !read_mark(receiver) ||
      !read_size(history.disks, adapters::max_service_nodes))
    return std::nullopt;
  for (initial_disk& each : history.disks) {
    if (!read(each.node.value, each.incarnation)) return std::nullopt;
  }
  if (!read_text(founders, adapters::max_peer_text)) return std::nullopt;
  if (!read_size(shared, max_shared_marks)) return std::nullopt;
  for (shared_mark& each : shared) {
    if (!read(each.node.value) || !read_mark(each.mark)) return std::nullopt;
  }
  if (!from.at_end() && !read(generation, applies_for, logs_no_members, members))
    return std::nullopt;
  if (applies_for != 0 && !from.at_end() && !read(applies_at)) return std::nullopt;
  if (from.at_end()) return claim;
  rule.emplace();
  if (!read_text(platform, max_platform_bytes) || !read(rule->for_sizes, rule->for_voters) ||
      !read_size(rule->voters, adapters::max_service_nodes))
    return std::nullopt;
  for (node_id& voter : rule->voters) {
    if (!read(voter.value)) return std::nullopt;
  }
  if (!from.at_end() && !read(initial_machine.emplace())) return std::nullopt;
  return rule->is_valid() ? std::optional{std::move(claim)} : std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::runtime
