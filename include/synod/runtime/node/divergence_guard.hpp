// SPDX-License-Identifier: BSL-1.0
// Collects state digests and acts on mismatches: warns, raises the alarm or fences the node.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/node/state_check_formats.hpp"
#include "synod/runtime/node/state_tally.hpp"
#include "synod/service/detail/divergence_note.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Where a verdict survives a restart.
struct verdict_store {
  std::function<std::string()> read;
  /// Durable when it returns.
  std::function<maybe_error(std::string const&)> write;
};

/// The log and the note's name outlive the store.
inline verdict_store verdicts_in(any_log& log,
                                 std::string_view note = synod::detail::divergence_note) {
  return {[&log, note] { return log.note(note).value_or(""); },
          [&log, note](std::string const& text) -> maybe_error {
            if (write_note(log, note, text).code == errc::ok) return std::nullopt;
            return service_error{log.last_error(), failure_kind::disk};
          }};
}

/// The reports outlive it.
class divergence_guard {
 public:
  divergence_guard(node_id self, verdict_store store, node_reports const& reports)
      : self_(self), store_(std::move(store)), reports_(reports) {}

  /// Reads what an earlier process found. Switching the check off is the operator's override: the
  /// node then serves, and has the alarm again once the check is back on.
  error open(bool is_enabled) {
    auto const noted = parse_divergence(store_.read());
    if (!noted) return {errc::corrupt, "the note on state divergence is unreadable"};
    found_ = *noted;
    last_dispute_ = found_.index;
    if (!is_raised()) return {};
    if (!is_enabled) {
      reports_.warn(headline() + "; serving anyway, because `state_check_percent` is 0");
      record({found_.index, false});
    } else if (!found_.is_minority) {
      reports_.warn(explanation());
    }
    return failure();
  }

  log_index verified() const noexcept { return verified_; }
  log_index diverged() const noexcept { return found_.index; }
  bool is_raised() const noexcept { return found_.index != log_index{}; }
  bool is_fenced() const noexcept { return found_.is_minority; }
  error failure() const noexcept {
    if (!is_fenced()) return {};
    return {errc::corrupt, "state diverged from the majority's (at index)", found_.index.value};
  }
  std::string headline() const {
    return "state diverged at or before index " + std::to_string(found_.index.value);
  }
  std::string explanation() const {
    return headline() +
           (is_fenced() ? ": a majority has another state than this node. Check that `apply` is "
                          "deterministic and the same in all programs, then replace this node"
                        : ": the nodes' states differ, and none has a majority. This node rejects "
                          "calls until one has: start the absent nodes, or recover from the state "
                          "that you trust") +
           " (docs/data-safety.md)";
  }

  /// A peer's digest may arrive before this node's.
  void add(node_id from, log_index index, state_digest const& digest) {
    rounds_[index].digests.emplace(from, digest);
    if (rounds_.size() > max_rounds) rounds_.erase(rounds_.begin());
    due_ = instant{};
  }
  /// Until `patience`, a mismatch raises no alarm while a connected voter may still break the tie.
  void add_own(log_index index, state_digest const& digest,
               synod::detail::wide_membership const& group, instant patience) {
    rounds_[index].group = group;
    rounds_[index].patience = patience;
    add(self_, index, digest);
  }

  /// Whether the last check that this node took part in has no digest of that node.
  bool lacks_digest_of(node_id node) const noexcept {
    for (auto at = rounds_.rbegin(); at != rounds_.rend(); ++at) {
      if (at->second.digests.contains(self_)) return !at->second.digests.contains(node);
    }
    return false;
  }

  std::optional<instant> next_deadline() const noexcept { return due_; }
  void serve(instant now, auto const& is_connected) {
    if (!due_ || now < *due_) return;
    due_.reset();
    for (auto const& [index, each] : rounds_) {
      if (is_fenced() || !each.digests.contains(self_)) continue;
      switch (tally_states(each.group, each.digests, each.digests.at(self_))) {
        case state_verdict::open: break;
        case state_verdict::verified: verify(index, each); break;
        case state_verdict::minority: record({index, true}); break;
        case state_verdict::disputed:
          if (now >= each.patience || !awaits_voter(each, is_connected)) {
            dispute(index);
          } else {
            due_ = std::min(due_.value_or(each.patience), each.patience);
          }
      }
    }
    rounds_.erase(rounds_.begin(), rounds_.lower_bound(verified_));
  }

  /// How many checks a node may lag behind the others and still be compared.
  static constexpr std::size_t max_rounds = 64;

 private:
  struct round {
    digests_by_node digests;
    synod::detail::wide_membership group;
    instant patience;
  };

  static bool awaits_voter(round const& of, auto const& is_connected) {
    return std::any_of(of.group.members.begin(), of.group.members.end(), [&](group_member one) {
      return one.votes() && !of.digests.contains(one.node) && is_connected(one.node);
    });
  }
  void verify(log_index index, round const& in) {
    verified_ = std::max(verified_, index);
    std::string const at = " at index " + std::to_string(index.value);
    for (auto const& [node, digest] : in.digests) {
      if (compare_states(in.digests.at(self_), digest) == comparison::different &&
          named_.insert(node).second)
        reports_.warn("the state of node " + std::to_string(node.value) +
                      " has diverged from the majority's" + at);
    }
    if (!is_raised() || index < last_dispute_) return;
    record({});
    reports_.info("a majority has this node's state" + at + ": the alarm is over");
  }
  void dispute(log_index index) {
    last_dispute_ = std::max(last_dispute_, index);
    if (is_raised()) return;
    record({index, false});
    reports_.warn(explanation());
  }
  void record(divergence const& found) {
    found_ = found;
    if (auto const failure = store_.write(divergence_text(found)))
      reports_.warn(std::string{"cannot store the result of the state check: "} + failure->what());
  }

  node_id self_;
  verdict_store store_;
  node_reports const& reports_;
  std::map<log_index, round> rounds_;
  std::set<node_id> named_;  // in a warning
  std::optional<instant> due_;
  divergence found_;
  log_index verified_;
  log_index last_dispute_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
