// SPDX-License-Identifier: BSL-1.0
// Keeps nodes with different quorum rules from voting together, or each on its own.
//
// The handshake compares the rules. That is not enough for a node that restarts with another rule,
// which may need no peer to be elected. So the log notes the rule, and such a node takes no part
// until every voter has connected with the new rule, or a peer that has seen them all does.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Hashes of a quorum rule. Those of the majority are 0.
struct quorum_summary {
  static constexpr std::uint64_t unknown_sizes = 1;

  std::uint64_t for_sizes = 0;  ///< for every number of voters, if nothing else matters to the rule
  std::uint64_t for_voters = 0;
  std::vector<node_id> voters = {};  ///< ascending

  bool is_valid() const {
    return voters.size() <= adapters::max_service_nodes &&
           std::adjacent_find(voters.begin(), voters.end(),
                              [](node_id a, node_id b) { return !(a < b); }) == voters.end();
  }
  bool operator==(quorum_summary const&) const = default;
};

/// A node's own rule; by default the majority.
struct quorum_hasher {
  std::uint64_t (*for_voters)(std::span<node_id const>) = nullptr;
  std::uint64_t for_sizes = 0;
};

/// The text of the `quorum_note`: "SIZES HASH [VOTER]...", all in decimal.
inline std::string summary_text(quorum_summary const& rule) {
  std::string text = std::to_string(rule.for_sizes) + " " + std::to_string(rule.for_voters);
  for (node_id const voter : rule.voters) text += " " + std::to_string(voter.value);
  return text;
}

inline std::optional<quorum_summary> parse_summary(std::string_view text) {
  quorum_summary rule;
  if (!take_decimal(text, rule.for_sizes) || !take_decimal(text, rule.for_voters))
    return std::nullopt;
  while (!text.empty()) {
    if (!take_decimal(text, rule.voters.emplace_back().value)) return std::nullopt;
  }
  return rule.is_valid() ? std::optional{rule} : std::nullopt;
}

inline constexpr std::string_view quorum_note = "quorum rule";

class rule_guard {
 public:
  /// The log outlives the guard.
  rule_guard(quorum_hasher own, node_id self, any_log& log) : own_(own), log_(log) {
    std::optional<std::string> const noted = log.note(quorum_note);
    std::optional<quorum_summary> const before = parse_summary(noted.value_or(""));
    bool const has_changed = noted && !is_unused(log) && !(before && matches(*before));
    if (has_changed) {
      unconfirmed_ = voters(true);
      std::erase(unconfirmed_, self);
    }
    follow_log();
  }

  /// For the hello.
  quorum_summary summary() const {
    quorum_summary rule = summary_for(voters(false));
    if (rule.for_voters == 0) rule.voters.clear();
    return rule;
  }
  /// Evaluates this node's rule for the voters of the other side, whose log may be ahead or behind.
  bool matches(quorum_summary const& other) const {
    bool const knows_sizes = own_.for_sizes != quorum_summary::unknown_sizes &&
                             other.for_sizes != quorum_summary::unknown_sizes;
    return (!knows_sizes || own_.for_sizes == other.for_sizes) &&
           summary_for(other.voters).for_voters == other.for_voters;
  }

  bool is_waiting() const noexcept { return !unconfirmed_.empty(); }
  std::string unready() const {
    node_list nodes;
    for (node_id const each : unconfirmed_) nodes.push_back({each, {}});
    return "the quorum rule has changed since this node's last start, and two rules could elect "
           "two "
           "leaders. Restart node " +
           adapters::list_of(nodes) + " with the new rule too, or this node with the previous one";
  }
  /// A peer with a matching rule has connected.
  void confirm(node_id peer) {
    if (std::erase(unconfirmed_, peer) != 0) follow_log();
  }
  /// Such a peer takes part.
  void confirm_all() {
    unconfirmed_.clear();
    follow_log();
  }
  /// Notes the rule for the current voters, unless the node waits.
  void follow_log() {
    if (is_waiting()) return;
    std::vector<node_id> current = voters(false);
    if (noted_voters_ == current) return;
    std::string const text = summary_text(summary_for(current));
    if (log_.note(quorum_note) != text) log_.put_note(quorum_note, text);
    noted_voters_ = std::move(current);
  }

 private:
  quorum_summary summary_for(std::vector<node_id> const& nodes) const {
    return {own_.for_sizes, own_.for_voters != nullptr ? own_.for_voters(nodes) : 0, nodes};
  }
  std::vector<node_id> voters(bool with_outgoing) const {
    std::vector<node_id> all;
    if (auto const last = log_.wide().configuration_before({max_index})) {
      for (group_member const& one : last->who.members) {
        if (one.incoming || (with_outgoing && one.outgoing))
          all.insert(std::lower_bound(all.begin(), all.end(), one.node), one.node);
      }
    }
    return all;
  }

  quorum_hasher own_;
  any_log& log_;
  std::vector<node_id> unconfirmed_;
  std::optional<std::vector<node_id>> noted_voters_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
