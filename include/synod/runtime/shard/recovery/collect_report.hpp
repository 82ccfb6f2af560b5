// SPDX-License-Identifier: BSL-1.0
// Describes the directory of a stopped node for a forced recovery.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/caller_stamp.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/raft/core.hpp"
#include "synod/replica/detail/logged_commands.hpp"
#include "synod/runtime/shard/log/group_log.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/runtime/shard/recovery/recovery_state.hpp"
#include "synod/runtime/shard/transactions/key_names.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Reads requests, not their results: the log of a stopped node is not applied.
class transaction_tracer {
 public:
  explicit transaction_tracer(group_id shard) : shard_(shard) {}

  void add_entry(byte_view entry) {
    auto const request = machine::detail::request_in(entry);
    if (!request) return;
    if (auto const command = decode<data_request>(request->command))
      std::visit([this](auto const& one) { this->add(one); }, *command);
  }
  /// Keeps the latest that fit.
  void move_to(replica_report& report, std::size_t max_bytes) {
    auto first = traces_.end();
    for (std::size_t bytes = 0; first != traces_.begin(); --first) {
      bytes += encoded_size(first[-1]);
      if (bytes > max_bytes) break;
    }
    if (first != traces_.begin()) report.has_all_transactions = false;
    auto const dropped = static_cast<std::uint64_t>(first - traces_.begin());
    traces_.erase(traces_.begin(), first);
    for (transaction_trace& each : traces_) each.prepared_by -= std::min(each.prepared_by, dropped);
    report.transactions = std::move(traces_);
  }

 private:
  transaction_trace& trace_of(transaction id) {
    auto const [at, is_new] = places_.try_emplace(id, traces_.size());
    if (is_new) traces_.push_back({id});
    return traces_[at->second];
  }
  void abort(transaction id, bool only_as_decider) {
    if (!places_.contains(id)) return;
    transaction_trace& one = trace_of(id);
    if (one.is_open() && (!only_as_decider || one.decider == shard_)) one.is_aborted = true;
  }
  void commit(std::vector<transaction> const& ids) {
    for (transaction const id : ids) prepared_everywhere(id).is_committed = true;
  }
  transaction_trace& prepared_everywhere(transaction id) {
    transaction_trace& one = trace_of(id);
    if (one.prepared_by == 0) one.prepared_by = traces_.size();
    return one;
  }

  void add(transaction_step const& step) {
    commit(step.forget);
    auto const writes = [](shard_operation const& one) { return one.what == action::prepare; };
    // After a conflict, and in an interactive transaction, earlier steps take the locks.
    std::vector<lock_request>& taken = locks_[step.id];
    taken.insert(taken.end(), step.locks.begin(), step.locks.end());
    if (step.kind < step_kind::prepare) return;
    std::vector<lock_request> const locks = std::move(locks_.extract(step.id).mapped());
    if (!step.decider || std::ranges::none_of(step.operations, writes)) return;
    trace_of(step.id).decider = step.decider->shard;
    trace_of(step.id).keys = key_names(locks, step.operations);
  }
  void add(decide_commit const& request) {
    transaction_trace& one = prepared_everywhere(request.id);
    one.writers = request.writers;
    one.is_decided = !one.is_aborted;
  }
  void add(finish_transactions const& request) {
    if (request.is_committed) return commit(request.ids);
    for (transaction const id : request.ids) abort(id, false);
  }
  void add(forget_outcomes const& request) { commit(request.ids); }
  void add(resolve_transaction const& request) { abort(request.id, true); }
  void add(abandon_transaction const& request) { abort(request.id, true); }
  void add(auto const&) {}

  group_id shard_;
  std::vector<transaction_trace> traces_;
  std::map<transaction, std::size_t> places_;
  std::map<transaction, std::vector<lock_request>> locks_;  // of those not yet prepared
};

inline replica_report describe_replica(group_storage& storage, group_id group,
                                       std::size_t transaction_bytes) {
  replica_report report{storage.replica_of(group)};
  group_log const& log = storage.open(group, report.id);
  auto const verdict = runtime::parse_divergence(record_text(storage, divergence_record(group)));
  report.has_diverged = !verdict || verdict->is_minority;
  report.term = raft::term_and_vote::of(log.hard()).term.value;
  auto const run = log.run_at(log.last());
  report.last_term = (run ? run->first.ballot : log.base().ballot).value;
  report.last_index = log.last().value;
  if (auto const last = log.configuration_before({max_index})) {
    for (group_member const& each : last->who.members)
      report.roles[each.node] = static_cast<std::uint8_t>(each.bits());
  }
  if (group == metadata_group || transaction_bytes == 0) return report;
  transaction_tracer tracer{group};
  detail::for_each_logged_command(log, log.base().index, log.last(),
                                  [&](byte_view entry) { tracer.add_entry(entry); });
  report.has_all_transactions = log.base().index == log_index{};
  tracer.move_to(report, transaction_bytes);
  return report;
}

/// Writes nothing. `transaction_bytes` is shared by all replicas.
inline result<node_report> collect_report(group_storage& storage, std::string cluster, node_id self,
                                          std::size_t transaction_bytes = 32U << 20) {
  if (storage.record("identity").empty())
    return error{errc::empty, "the node has never been part of a cluster; name it with --lost"};
  auto identity = decode<stored_identity>(storage.record("identity"));
  recovery_state state{storage};
  constexpr error unreadable{errc::corrupt, "the directory is damaged, or of a newer version"};
  if (!identity || !state.load()) return unreadable;

  auto const number = [&](char const* name) {
    return decode<std::uint64_t>(storage.record(name)).value_or(0U);
  };
  byte_view const map = storage.record("map");
  node_report report{std::move(cluster),
                     self,
                     number("settled"),
                     *std::move(identity),
                     number("mark"),
                     recorded_era(storage),
                     {map.begin(), map.end()},
                     lost_nodes(storage),
                     state.history(),
                     state.progress().dismissed,
                     state.progress().recreated,
                     {},
                     {}};
  if (state.plan() != nullptr) report.pending = *state.plan();
  std::vector<group_id> const stored = storage.groups();
  if (auto const decoded = decode_map(map)) {
    decoded->for_each_group([&](group_id group) {
      if (std::ranges::binary_search(stored, group)) {
        report.replicas[group] =
            describe_replica(storage, group, transaction_bytes / stored.size());
      } else if (storage.replica_of(group) != node_id{}) {
        report.replicas[group] = {.id = storage.replica_of(group), .is_erased = true};
      }
    });
  }
  if (!is_valid(report)) return unreadable;
  return report;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
