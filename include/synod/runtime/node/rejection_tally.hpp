// SPDX-License-Identifier: BSL-1.0
// What the members report about a command that is to be rejected, and what follows from that.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/service/detail/rejected_commands.hpp"

namespace synod::inline SYNOD_ABI::runtime {

enum class command_fate : std::uint8_t {
  open,      ///< no request, or no attempt since: an earlier process may have executed it
  failed,    ///< `rejection_stage::confirmed`
  rejected,  ///< final
  executed,  ///< past the entry without having failed, or told so by such a member
  skipped,   ///< it failed, and has since received a snapshot that covers the entry
};

/// It travels like a `check_message`. Releases before protocol 11 ignore its first byte.
struct fate_report {
  static constexpr std::uint8_t first_byte = 0x80;

  synod::detail::command_id id;
  command_fate fate = command_fate::open;
  bool wants_reply = false;
};

inline std::vector<std::byte> encode_report(fate_report const& report) {
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, fate_report::first_byte, report.id.shard, report.id.index,
                          report.id.hash, static_cast<std::uint8_t>(report.fate),
                          report.wants_reply);
  return bytes;
}
/// Ignores trailing bytes, which later protocols may add.
inline std::optional<fate_report> decode_report(std::span<std::byte const> bytes) noexcept {
  fate_report report;
  synod::detail::byte_reader from{bytes};
  auto const read = [&](auto&... fields) { return (from.get(fields) && ...); };
  std::uint8_t first = 0;
  std::uint8_t fate = 0;
  if (!read(first, report.id.shard, report.id.index, report.id.hash, fate, report.wants_reply) ||
      first != fate_report::first_byte || fate > static_cast<std::uint8_t>(command_fate::skipped))
    return std::nullopt;
  report.fate = static_cast<command_fate>(fate);
  return report;
}

/// The reports that one node has received while it waits.
class rejection_tally {
 public:
  /// A node that is declared lost still counts until it has been silent for so long.
  static constexpr duration silence = seconds(5);

  struct outcome {
    bool is_rejected = false;      ///< a leader has decided so
    node_id executed_by;           ///< 0: nobody is known to have executed it
    std::vector<node_id> missing;  ///< the other members that have neither failed nor are lost
  };

  rejection_tally(synod::detail::rejection_request own, instant now)
      : request(std::move(own)), since(now) {}

  synod::detail::rejection_request request;
  instant since;

  void add(node_id from, command_fate fate, instant now) {
    std::erase_if(reports_, [from](report const& each) { return each.from == from; });
    reports_.push_back({from, fate, now});
  }

  /// `members` are the others at the end of the log, and `witnesses` those at the entry.
  outcome count(std::span<node_id const> members, std::span<node_id const> witnesses,
                instant now) const {
    outcome found;
    for (report const& each : reports_) {
      found.is_rejected = found.is_rejected || each.fate == command_fate::rejected;
      // No rejection has taken effect without this member, so it cannot have been sent the result.
      if (each.fate == command_fate::executed && !is_lost(each.from) &&
          std::ranges::count(witnesses, each.from) != 0)
        found.executed_by = each.from;
    }
    node_id past;
    bool has_all = true;
    for (node_id const node : members) {
      auto const known = std::ranges::find(reports_, node, &report::from);
      report const last = known != reports_.end() ? *known : report{node, {}, since};
      if (last.fate == command_fate::executed || last.fate == command_fate::skipped) past = node;
      if (is_lost(node) && past != node && now - last.at >= silence) continue;
      has_all = has_all && known != reports_.end() && now - last.at < seconds(1);
      if (last.fate != command_fate::failed) found.missing.push_back(node);
    }
    // Others may have a snapshot of either outcome, but some member would know of a rejection.
    if (has_all && found.executed_by == node_id{}) found.executed_by = past;
    return found;
  }

 private:
  struct report {
    node_id from;
    command_fate fate = command_fate::open;
    instant at;
  };

  bool is_lost(node_id node) const { return std::ranges::count(request.lost, node.value) != 0; }

  std::vector<report> reports_;
};

inline std::string waiting_text(synod::detail::command_id const& id,
                                std::span<node_id const> missing) {
  std::string const name = synod::detail::command_id_text{id}.text;
  std::string text = "the rejection of command " + name + " waits for ";
  if (missing.empty()) return text + "a leader";
  text += missing.size() == 1 ? "node " : "nodes ";
  for (node_id const each : missing)
    text.append(each == missing.front() ? "" : ", ").append(std::to_string(each.value));
  return text +
         ", which may have executed and acknowledged it. Run `synod-log reject` for each and start "
         "it, or name a node that is gone for good with --lost on all others "
         "(docs/data-safety.md)";
}

}  // namespace synod::inline SYNOD_ABI::runtime
