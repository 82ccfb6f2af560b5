// SPDX-License-Identifier: BSL-1.0
// What the log of a plain service notes for a restore or a forced recovery.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/replica/detail/logged_commands.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The list of nodes that this node followed last, as in `peers`. A stopped node's log has no other
/// record of the addresses, unless the list has changed since its snapshot.
inline constexpr std::string_view nodes_note = "nodes";
/// The nodes of the cluster before a recovery, until a start has found that none of them runs.
inline constexpr std::string_view former_nodes_note = "former nodes";
/// Not empty: the node was recovered, and no other has come to join it yet.
inline constexpr std::string_view awaits_peers_note = "awaits peers";
/// The `awaits_peers_note` until the node may serve for the first time.
inline constexpr std::string_view never_served = "1";
/// Not empty: `synodctl recover apply` has stored a `stored_plan` that has not been executed.
inline constexpr std::string_view pending_plan_note = "pending plan";
/// The ID of the last plan that this node has executed, in decimal.
inline constexpr std::string_view executed_plan_note = "executed plan";

inline constexpr std::string_view recovered_mark = " alone, as cluster ";

/// The `founders_note` of a recovered cluster. It fits a hello: an ID has at most 19 digits, and a
/// floor 16.
inline std::string recovered_founders(node_id first, std::uint64_t era_floor,
                                      std::uint64_t entropy) {
  return std::to_string(first.value).append(recovered_mark) + std::to_string(era_floor) + "." +
         std::to_string(entropy % 1'000'000'000);
}
/// Orders clusters by their last restore or recovery; 0: none. Release 0.3.0 named no floor.
inline std::uint64_t recovery_rank(std::string_view founders) noexcept {
  std::size_t const mark = founders.find(recovered_mark);
  if (mark == founders.npos) return 0;
  std::uint64_t floor = 0;
  if (std::size_t const end = founders.find('.', mark); end != founders.npos)
    (void)std::from_chars(&founders[mark + recovered_mark.size()], &founders[end], floor);
  return floor + 1;
}
inline bool is_recovered(std::string_view founders) noexcept {
  return recovery_rank(founders) != 0;
}
inline bool has_note(any_log const& log, std::string_view name) {
  return !log.note(name).value_or("").empty();
}

/// Adds the entries of one list of nodes to another, unless that has them.
inline void merge_node_lists(std::string& all, std::string_view more) {
  while (!more.empty()) {
    std::string_view const entry = more.substr(0, more.find(','));
    more.remove_prefix(entry.size() + (entry.size() != more.size() ? 1 : 0));
    if (("," + all + ",").find("," + std::string(entry) + ",") == std::string::npos)
      all.append(all.empty() ? "" : ",").append(entry);
  }
}

inline bool lists_address(std::string_view list, std::string_view address) {
  std::string const all = std::string(list) + ",";
  std::string const own = "=" + std::string(address);
  return all.find(own + ",") != all.npos || all.find(own + "/") != all.npos;
}

/// How often the cluster has begun or ceased to require access rules, in decimal. Odd: it does.
inline constexpr std::string_view access_note = "access rules";

inline std::uint64_t access_changes(any_log const& log) {
  std::string const text = log.note(access_note).value_or("");
  std::uint64_t count = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

/// Stand for the replaced list in a `backup_trailer`.
inline constexpr std::string_view open_mark = "-";
inline constexpr std::string_view rules_mark = "-rules";

/// The last entry of a backup, framed. It has the cluster's addresses for `known_nodes`, and its
/// `access_note`. It changes nothing in any release, because the list that it replaces cannot
/// exist.
inline std::vector<std::byte> backup_trailer(any_log const& log, std::string_view nodes) {
  std::string_view const mark = access_changes(log) % 2 != 0 ? rules_mark : open_mark;
  return machine::framed_command(machine::session_amend_nodes{std::as_bytes(std::span{nodes}),
                                                              std::as_bytes(std::span{mark})});
}
/// `last` is the index of the backup that the log was filled from.
inline bool backup_requires_rules(any_log const& log, log_index last) {
  bool is_required = false;
  for_each_logged_command(log, {last.value - 1}, last, [&](std::span<std::byte const> one) {
    std::string_view const text{reinterpret_cast<char const*>(one.data()), one.size()};
    is_required = text.starts_with(static_cast<char>(machine::session_verb::amend_nodes)) &&
                  text.ends_with(rules_mark);
  });
  return is_required;
}

/// Every address that the log knows for the members. An ID may appear with several.
inline std::string known_nodes(any_log const& log) {
  std::string logged;
  for_each_logged_command(log, log.base().index, {max_index}, [&](std::span<std::byte const> one) {
    using verb = machine::session_verb;
    if (one.empty() || (one[0] != static_cast<std::byte>(verb::nodes) &&
                        one[0] != static_cast<std::byte>(verb::amend_nodes)))
      return;
    if (auto const read = decode_prefix<machine::session_nodes>(one.subspan(1)))
      logged.assign(reinterpret_cast<char const*>(read->first.list.data()),
                    read->first.list.size());
  });
  std::string all = log.note(former_nodes_note).value_or("");
  merge_node_lists(all, log.note(nodes_note).value_or(""));
  merge_node_lists(all, logged);
  return all;
}

}  // namespace synod::inline SYNOD_ABI::detail
