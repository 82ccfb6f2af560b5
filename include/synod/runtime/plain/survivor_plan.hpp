// SPDX-License-Identifier: BSL-1.0
// The forced recovery of a plain service, as a pure function of all survivors' reports. The most
// complete log continues as a new cluster, which the other hosts then join.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_probe.hpp"
#include "synod/runtime/node/recovery_file.hpp"
#include "synod/service/detail/recovery_notes.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The last entry that a log has of one term.
struct term_end {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
};

struct survivor_report {
  static constexpr std::uint32_t format = runtime::plain_recovery_format;
  static constexpr bool is_plan = false;

  std::string cluster;
  node_id node;
  std::uint64_t disk = 0;
  std::string founders;
  std::string history;  ///< as `history_text`
  std::uint64_t term = 0;
  std::vector<term_end> terms;  ///< ascending; the first is the last compacted entry
  std::uint64_t commit = 0;     ///< may be lower than what the node has applied
  std::uint64_t era_floor = 0;
  std::set<node_id> members;  ///< in the last configuration
  std::string addresses;      ///< as `known_nodes`
  bool has_diverged = false;

  term_end last() const { return terms.back(); }
  /// The first entry names only the members, and a wiped node has it too.
  bool has_data() const { return last().index > 1; }
  /// The index is in the log, or is its last compacted one.
  std::uint64_t term_at(std::uint64_t index) const {
    return std::ranges::lower_bound(terms, index, {}, &term_end::index)->term;
  }
  bool has_commits_of(survivor_report const& other) const {
    return other.commit < terms.front().index ||
           (other.commit <= last().index && term_at(other.commit) == other.term_at(other.commit));
  }
  /// Changes whenever the node votes or stores an entry.
  std::uint64_t fingerprint() const {
    std::vector<std::byte> all;
    machine::detail::append(all, node, disk, term, last().term, last().index);
    return runtime::record_hash(all);
  }
};

struct survivor_plan {
  static constexpr std::uint32_t format = runtime::plain_recovery_format;
  static constexpr bool is_plan = true;

  std::string cluster;
  node_id keeper;  ///< the node whose log continues
  term_end last;   ///< of that log
  std::uint64_t era_floor = 0;
  std::map<node_id, std::uint64_t> survivors;  ///< with the fingerprints of their reports
  std::set<node_id> lost;
  std::string addresses;      ///< all that any survivor knows
  bool has_majority = false;  ///< the survivors with data are most of the members

  std::uint64_t id() const { return runtime::record_hash(runtime::to_recovery_file(*this)); }
};

inline bool is_valid(survivor_report const& report) {
  return !report.terms.empty() && std::ranges::is_sorted(report.terms, {}, &term_end::index) &&
         report.commit >= report.terms.front().index && report.commit <= report.last().index &&
         parse_history(report.history).has_value();
}
inline bool is_valid(survivor_plan const& plan) {
  return plan.survivors.contains(plan.keeper) && plan.era_floor != 0;
}

/// The era floor of a plan must exceed this.
inline std::uint64_t highest_number(std::span<survivor_report const> reports) {
  std::uint64_t highest = 0;
  for (survivor_report const& each : reports)
    highest = std::max({highest, each.era_floor, each.last().index});
  return highest;
}

class survivor_planner {
 public:
  /// The reports are valid, and outlive this object. Their order does not matter.
  maybe_error run(std::span<survivor_report const> reports, std::set<node_id> const& lost,
                  std::uint64_t era_floor, survivor_plan& plan) {
    for (survivor_report const& each : reports) {
      if (!reports_.try_emplace(each.node, &each).second)
        return service_error{"there are two reports of " + name(each.node)};
      if (lost.contains(each.node))
        return service_error{name(each.node) + " has a report, but is named with --lost"};
    }
    if (auto wrong = compare_histories()) return wrong;
    if (auto wrong = choose_keeper()) return wrong;
    plan = {keeper_->cluster, keeper_->node, keeper_->last(), era_floor, {}, lost, {}, false};
    std::size_t with_data = 0;
    for (auto const& [id, each] : reports_) {
      plan.survivors[id] = each->fingerprint();
      synod::detail::merge_node_lists(plan.addresses, each->addresses);
      if (each->has_data() && keeper_->members.contains(id)) ++with_data;
    }
    plan.has_majority = 2 * with_data > keeper_->members.size();
    return check_members(plan);
  }

 private:
  static std::string name(node_id node) { return "node " + std::to_string(node.value); }

  maybe_error compare_histories() const {
    for (auto const& [a, one] : reports_) {
      for (auto const& [b, other] : reports_) {
        bool const has_other_history =
            one->has_data() && other->has_data() &&
            (one->founders != other->founders ||
             conflict_between(*parse_history(one->history), *parse_history(other->history)));
        if (one->cluster == other->cluster && !has_other_history) continue;
        return service_error{"the reports of " + name(a) + " and " + name(b) +
                             " are from different clusters, and a plan keeps only one history; "
                             "pass the reports of one side, and name the other with --lost"};
      }
    }
    return std::nullopt;
  }
  /// The latest log wins, as in an election. Without a majority that is not enough: a deposed
  /// leader's entry can have a later term than one that was committed afterwards.
  maybe_error choose_keeper() {
    auto const rank = [this](survivor_report const& one) {
      bool const has_all_commits = std::ranges::all_of(reports_, [&](auto const& each) {
        return !each.second->has_data() || one.has_commits_of(*each.second);
      });
      term_end const last = one.last();
      return std::tuple{has_all_commits, last.term, last.index, !one.has_diverged,
                        one.members.contains(one.node)};
    };
    bool has_sound_state = false;
    for (auto const& [id, each] : reports_) {
      if (!each->has_data()) continue;
      has_sound_state = has_sound_state || !each->has_diverged;
      if (keeper_ == nullptr || rank(*each) > rank(*keeper_)) keeper_ = each;
    }
    if (keeper_ == nullptr) return service_error{"no report has any data; restore a backup"};
    if (!std::get<0>(rank(*keeper_))) {
      return service_error{
          "no log has all that the others have committed, so a disk has lost writes; name the "
          "nodes that you distrust with --lost, instead of their reports"};
    }
    if (!keeper_->has_diverged || !has_sound_state) return std::nullopt;
    return service_error{name(keeper_->node) +
                         " has the most complete log, but its state has diverged. To give up the "
                         "writes that only it has, name it with --lost instead of its report; to "
                         "keep its state, name the others"};
  }
  maybe_error check_members(survivor_plan const& plan) const {
    node_list const addresses = probe_targets(plan.addresses);
    for (node_id const each : plan.lost) {
      auto const is_member = [&](auto const& one) { return one.second->members.contains(each); };
      if (find_node(addresses, each) == nullptr && std::ranges::none_of(reports_, is_member))
        return service_error{"--lost names " + name(each) + ", which no survivor knows"};
    }
    for (node_id const each : keeper_->members) {
      if (reports_.contains(each) || plan.lost.contains(each)) continue;
      adapters::peer_location const* const known = find_node(addresses, each);
      return service_error{"there is no report of " + name(each) +
                           (known != nullptr ? " (" + to_text(known->at) + ")" : "") +
                           ", which may have acknowledged later writes; collect one, or name it "
                           "with --lost"};
    }
    return std::nullopt;
  }

  std::map<node_id, survivor_report const*> reports_;
  survivor_report const* keeper_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::runtime
