// SPDX-License-Identifier: BSL-1.0
// Queries that a plain service's node answers itself, and what it knows of its members.
//
// They travel like queries for the state machine. Their prefix is no call of a typed machine, so a
// node of an older release responds `not_understood`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/runtime/calls/read_barrier.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/service/detail/member_status.hpp"
#include "synod/service/detail/metrics.hpp"
#include "synod/service/detail/upgrade_status.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline constexpr std::string_view admin_prefix{"\xfe\xffsynod admin 1"};

struct read_node_status {};
struct node_status {
  std::uint64_t id = 0;
  std::uint64_t leader = 0;
  std::uint64_t term = 0;
  std::uint64_t applied = 0;
  std::uint64_t state_bytes = 0;
  std::uint64_t quota_bytes = 0;
  std::string unready{};
  std::vector<member_status> members{};
  std::string nodes{};        ///< the list in force, as `peers`
  std::string logged_list{};  ///< empty until the list is first changed
  // From 0.3.0 on:
  std::string shortage{};                  ///< see `shortage_text`
  std::vector<std::uint64_t> protocols{};  ///< for each member; 0 if it is not connected
  upgrade_status upgrade{};                ///< from protocol 11 on
};
/// Responds with `node_status` at once.
struct finalize_upgrade {};
/// Responds with `node_status` at once. 0: any node.
struct move_leader {
  std::uint64_t to = 0;
};
/// The first request with this `id` starts a backup. `busy` while another is being taken or read;
/// `not_found` for a later offset if this node has no such backup.
struct read_backup_part {
  std::uint64_t id = 0;
  std::uint64_t offset = 0;
};
struct backup_part {
  std::string failure{};
  std::uint64_t total_bytes = 0;  ///< 0: not ready yet
  std::vector<std::byte> bytes{};
};
/// Add requests, and members of responses, at the end.
using admin_request =
    std::variant<read_node_status, move_leader, read_backup_part, finalize_upgrade>;

inline std::vector<std::byte> with_admin_prefix(auto const& value) {
  auto const prefix = std::as_bytes(std::span{admin_prefix});
  std::vector<std::byte> bytes(prefix.begin(), prefix.end());
  machine::detail::append(bytes, value);
  return bytes;
}
/// Its response shows every change that was committed before it was sent. Any other `node_status`
/// may be stale, so nothing is decided from it.
inline std::vector<std::byte> confirmed_status_query() {
  std::vector<std::byte> bytes = with_admin_prefix(admin_request{read_node_status{}});
  bytes.insert(bytes.begin(), read_barrier_query().begin(), read_barrier_query().end());
  return bytes;
}
inline bool has_admin_prefix(std::span<std::byte const> bytes) noexcept {
  return bytes.size() >= admin_prefix.size() &&
         std::memcmp(bytes.data(), admin_prefix.data(), admin_prefix.size()) == 0;
}
/// A request or a response.
template <class T>
std::optional<T> read_admin_message(std::span<std::byte const> bytes) {
  if (!has_admin_prefix(bytes)) return std::nullopt;
  auto read = decode_prefix<T>(bytes.subspan(admin_prefix.size()));
  if (!read) return std::nullopt;
  return std::move(read).value().first;
}
/// For an audit line.
inline std::string action_of(admin_request const& request) {
  if (auto const* const move = std::get_if<move_leader>(&request))
    return "transfer_leadership to=" + std::to_string(move->to);
  if (std::holds_alternative<finalize_upgrade>(request)) return "finalize_upgrade";
  return std::holds_alternative<read_backup_part>(request) ? "backup" : "status";
}
/// As a typed machine rejects a call.
inline std::vector<std::byte> admin_rejection(call_status why) {
  if (why == call_status::not_understood) return {std::byte{0}};
  return {std::byte{0}, std::byte{2}, static_cast<std::byte>(why)};
}

/// The listed nodes, and then the members of the group that are not listed.
std::vector<member_status> members_of(node_list const& listed, service_metrics const& now,
                                      auto const& reaches) {
  std::vector<member_status> all;
  for (adapters::peer_location const& each : listed) {
    group_member const* const member = now.members.find(each.node);
    member_role role = each.learner ? member_role::learner : member_role::voter;
    if (member == nullptr || member->joining || member->votes() == each.learner)
      role = member_role::joining;
    all.push_back({each.node.value, to_text(each.at), role, reaches(each.node)});
  }
  for (group_member const& each : now.members.members) {
    if (find_node(listed, each.node) == nullptr)
      all.push_back({each.node.value, {}, member_role::leaving, reaches(each.node)});
  }
  return all;
}

inline std::vector<std::uint64_t> down_among(std::vector<member_status> const& members) {
  std::vector<std::uint64_t> down;
  for (member_status const& each : members) {
    if (!each.is_connected) down.push_back(each.id);
  }
  return down;
}

/// The voters of `next` that are out of reach, if they are too many for a quorum. Newcomers count
/// as present: they do not vote before they are.
node_list missing_for_quorum(node_list const& now, node_list const& next, auto const& reaches) {
  std::size_t voters = 0;
  node_list away;
  for (adapters::peer_location const& each : next) {
    if (each.learner) continue;
    ++voters;
    adapters::peer_location const* const known = find_node(now, each.node);
    if (known != nullptr && known->at == each.at && !reaches(each.node)) away.push_back(each);
  }
  return 2 * away.size() < voters ? node_list{} : away;
}

}  // namespace synod::inline SYNOD_ABI::runtime
