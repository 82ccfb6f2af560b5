// SPDX-License-Identifier: BSL-1.0
// Collects the report of a stopped node of a plain service, and applies or cancels a plan there.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/divergence_guard.hpp"
#include "synod/runtime/plain/stored_plan.hpp"
#include "synod/runtime/plain/survivor_plan.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Repeating an operation is safe, also after an interruption. None changes an entry.
class survivor_log {
 public:
  /// Returns why the recovery must not proceed, given the lists of nodes to probe.
  using network_check = std::function<maybe_error(std::string const& addresses)>;

  /// The log outlives this object.
  survivor_log(any_log& log, std::string cluster, node_id self)
      : log_(log), cluster_(std::move(cluster)), self_(self) {}

  maybe_error collect(survivor_report& report) {
    if (!keeps_term_and_vote(log_.note(protocol_note).value_or("raft")))
      return service_error{
          "the log is not of Raft, Paxos or Zab; call `go_on_alone` with its core"};
    auto const held = log_.wide().recover();
    if (!held) return disk_failure();
    auto const verdict = parse_divergence(note(synod::detail::divergence_note));
    report = {cluster_,
              self_,
              log_.incarnation(),
              note(founders_note),
              log_.note(synod::detail::history_note).value_or("0"),
              raft::term_and_vote::of(held->hard).term.value,
              {{held->base.ballot.value, held->base.index.value}},
              held->commit.value,
              synod::detail::noted_era(log_),
              {},
              synod::detail::known_nodes(log_),
              !verdict || verdict->is_minority};
    for (entry_run const& run : held->runs) {
      if (report.terms.size() == 1 || report.last().term != run.first.ballot.value)
        report.terms.emplace_back();
      report.terms.back() = {run.first.ballot.value, run.last.value};
    }
    report.commit = std::clamp(report.commit, held->base.index.value, report.last().index);
    if (!held->configurations.empty()) {
      for (group_member const& one : held->configurations.back().who.members)
        report.members.insert(one.node);
    }
    if (is_valid(report)) return std::nullopt;
    return service_error{"the directory is damaged, or of a newer version", failure_kind::data};
  }

  /// The plan is valid.
  maybe_error apply(survivor_plan const& plan, network_check const& check) {
    if (plan.cluster != cluster_) return service_error{"the plan is for another cluster"};
    auto const own = plan.survivors.find(self_);
    if (own == plan.survivors.end()) {
      return service_error{"the plan has no report of " + name() +
                           ", whose writes it may lose; leave the node stopped, or start over with "
                           "`synodctl recover collect`"};
    }
    stored_plan const part{plan.id(), plan.keeper, plan.era_floor, own->second};
    if (note(synod::detail::executed_plan_note) == std::to_string(part.id) ||
        note(synod::detail::pending_plan_note) == part.text())
      return std::nullopt;
    // Only there: the others may get the plan after that node has started.
    if (auto wrong = plan.keeper == self_ ? check(plan.addresses) : std::nullopt) return wrong;
    survivor_report now;
    if (auto wrong = collect(now)) return wrong;
    if (now.fingerprint() != part.fingerprint) {
      return service_error{"the directory of " + name() +
                           " has changed since its report, or is of another cluster, so the plan "
                           "may lose its writes; stop all survivors, and start over with `synodctl "
                           "recover collect`"};
    }
    if (plan.keeper == self_) log_.put_note(synod::detail::former_nodes_note, plan.addresses);
    return store(part.text());
  }

  /// Possible until the node that continues has started.
  maybe_error cancel() {
    if (!synod::detail::has_note(log_, synod::detail::pending_plan_note))
      return service_error{"no recovery is pending"};
    auto const part = parse_stored_plan(note(synod::detail::pending_plan_note));
    survivor_report now;
    if (auto wrong = collect(now)) return wrong;
    if (part && part->fingerprint != now.fingerprint())
      return service_error{name() + " has begun to execute the plan; start it again"};
    return store("");
  }

 private:
  std::string name() const { return "node " + std::to_string(self_.value); }
  std::string note(std::string_view which) const { return log_.note(which).value_or(""); }
  service_error disk_failure() const {
    return service_error{log_.last_error(), failure_kind::disk};
  }
  maybe_error store(std::string const& plan) {
    if (write_note(log_, synod::detail::pending_plan_note, plan).code == errc::ok)
      return std::nullopt;
    return disk_failure();
  }

  any_log& log_;
  std::string cluster_;
  node_id self_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
