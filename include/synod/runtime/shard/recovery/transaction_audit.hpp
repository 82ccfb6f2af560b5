// SPDX-License-Identifier: BSL-1.0
// Finds the transactions that a forced recovery may tear, from the survivors' logs.
//
// A part that is still prepared commits if any log proves the commit. If a shard has lost even the
// prepare, only the application can repair it. Transactions that all logs have compacted are
// unseen.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/recovery/recovery_records.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The reports outlive this object.
class transaction_audit {
 public:
  /// Any log proves a commit, even one that is discarded.
  void add_evidence(replica_report const& any) {
    for (transaction_trace const& each : any.transactions) {
      if (each.is_committed) facts_[each.id].is_committed = true;
    }
  }
  /// `kept` is the log that the shard continues from; null if it has none.
  void add_shard(group_id shard, replica_report const* kept, bool may_have_lost) {
    if (may_have_lost) lossy_.insert(shard);
    if (kept == nullptr) return;
    logs_[shard] = kept;
    if (!kept->has_all_transactions) compacted_.insert(shard);
    for (transaction_trace const& each : kept->transactions) {
      facts& known = facts_[each.id];
      known.traces[shard] = &each;
      known.is_decided = known.is_decided || each.is_decided;
      known.writers.insert(each.writers.begin(), each.writers.end());
      if (each.decider) known.writers.insert({shard, *each.decider});
    }
  }

  std::size_t compacted_logs() const noexcept { return lossy_.empty() ? 0 : compacted_.size(); }

  /// What earlier recoveries have found gets only the room that is left.
  void add_to(recovery_history& history, std::set<transaction> const& dismissed) {
    std::set<transaction> const committed = std::exchange(history.committed, {});
    std::vector<torn_transaction> const torn = std::exchange(history.torn, {});
    listed_ = dismissed;
    for (auto const& [shard, log] : logs_) find_missing(*log);
    for (auto const& [id, known] : facts_) {
      auto const is_open = [](auto const& each) { return each.second->is_open(); };
      bool const has_open_part = std::ranges::any_of(known.traces, is_open);
      if (has_open_part && committed.contains(id)) commit(id, history);
      if (may_commit_later(known)) torn_.push_back({{}, id});
      if (std::ranges::none_of(known.writers, [&](group_id each) { return lossy_.contains(each); }))
        continue;
      if (has_open_part && known.is_committed) commit(id, history);
      if (has_open_part && has_aborted(known) && history.aborted.size() < max_ids / 4)
        history.aborted.insert(id);
      if (known.missing_from.empty() && may_have_unknown_writers(known)) torn_.push_back({{}, id});
      if (is_in_doubt(known) && history.held.size() < max_ids / 2) history.held.insert(id);
    }
    // The newest first, since not all may fit.
    std::ranges::sort(torn_);
    for (auto const& [age, id] : torn_) {
      facts const& known = facts_.at(id);
      // It may be prepared in a snapshot.
      if (known.is_committed && history.committed.size() < max_ids / 2) commit(id, history);
      torn_transaction one{id, {}, known.missing_from};
      one.is_certain = !std::ranges::includes(compacted_, one.missing_from);
      for (auto const& [shard, trace] : known.traces) {
        if (!one.missing_from.contains(shard) && (one.is_certain || !trace->keys.empty()))
          one.keys[shard] = trace->keys;
      }
      if (may_lack_unknown_writer(known)) one.missing_from.clear();
      list(one, history);
    }
    for (transaction const id : committed) commit(id, history);
    for (torn_transaction const& each : torn) list(each, history);
  }

 private:
  // Together they fit one frame.
  static constexpr std::size_t max_ids = 32'768;
  static constexpr std::size_t max_torn_bytes = 512U << 10;

  struct facts {
    std::map<group_id, transaction_trace const*> traces;
    std::set<group_id> writers;
    std::set<group_id> missing_from;
    bool is_decided = false;
    bool is_committed = false;
  };
  /// Sorted by whether the shard that lacks it was emptied, and then by age.
  using torn_place = std::pair<std::pair<bool, std::size_t>, transaction>;

  static void commit(transaction id, recovery_history& history) {
    if (history.committed.size() < max_ids) history.committed.insert(id);
  }
  void list(torn_transaction const& one, recovery_history& history) {
    if (one.keys.empty() || !listed_.insert(one.id).second) return;
    listed_bytes_ += encoded_size(one);
    if (listed_bytes_ <= max_torn_bytes) return history.torn.push_back(one);
    ++history.unlisted_torn;
  }
  /// Any shard but the decider is told to abort only once that is certain.
  static bool has_aborted(facts const& known) {
    return !known.is_committed && !known.is_decided &&
           std::ranges::any_of(known.traces, [](auto const& each) {
             return each.second->is_aborted && each.second->decider != each.first;
           });
  }
  /// Another shard has a transaction in its snapshot if its log knows that a later one was prepared
  /// in this log.
  void find_missing(replica_report const& log) {
    std::map<group_id, std::size_t> last_known;
    for (std::size_t at = 0; at < log.transactions.size(); ++at) {
      if (!log.transactions[at].decider) continue;
      for (auto const& [shard, trace] : facts_.at(log.transactions[at].id).traces) {
        if (compacted_.contains(shard) && trace->prepared_by != 0) last_known[shard] = at;
      }
    }
    for (std::size_t at = 0; at < log.transactions.size(); ++at) {
      transaction const id = log.transactions[at].id;
      std::uint64_t const prepared_by = log.transactions[at].prepared_by;
      facts& known = facts_.at(id);
      if (!known.is_committed && !known.is_decided) continue;
      bool const is_exposed =
          std::ranges::any_of(known.writers, [&](group_id each) { return lossy_.contains(each); });
      for (group_id const writer : known.writers) {
        auto const trace = known.traces.find(writer);
        // A forced log also commits entries that the old group had discarded.
        bool const is_missing =
            trace != known.traces.end()
                ? is_exposed && (trace->second->is_aborted ||
                                 (!trace->second->decider && !compacted_.contains(writer)))
                : lossy_.contains(writer) && (prepared_by == 0 || prepared_by > last_known[writer]);
        if (!is_missing) continue;
        if (known.missing_from.empty())
          torn_.push_back({{!logs_.contains(writer), log.transactions.size() - at}, id});
        known.missing_from.insert(writer);
      }
    }
  }
  /// Its client or the operator can still commit the surviving parts, although the decision may be
  /// lost, or the part of a writer that no log names.
  bool may_commit_later(facts const& known) const {
    if (known.is_committed || known.is_decided || has_aborted(known)) return false;
    bool const may_lack_writer = !std::ranges::includes(known.writers, lossy_);
    return std::ranges::any_of(known.traces, [&](auto const& each) {
      group_id const decider = each.second->decider.value_or(each.first);
      return each.second->is_open() &&
             (may_lack_writer || (decider != each.first && lossy_.contains(decider)));
    });
  }
  /// Only the decision names all writers, and it may be lost.
  bool may_have_unknown_writers(facts const& known) const {
    auto const lacks_decision = [this](auto const& each) {
      return each.second->is_open() && each.second->decider == each.first &&
             lossy_.contains(each.first);
    };
    return known.is_committed && std::ranges::any_of(known.traces, lacks_decision) &&
           !std::ranges::includes(known.writers, lossy_);
  }
  /// Without the decision, any shard above the decider may have been a writer. Naming only the
  /// known ones would hide the others from the operator.
  bool may_lack_unknown_writer(facts const& known) const {
    if (known.is_decided || known.writers.empty()) return false;
    return std::any_of(lossy_.upper_bound(*known.writers.begin()), lossy_.end(),
                       [&](group_id each) { return !known.writers.contains(each); });
  }
  /// Whether it is prepared only in forced shards, and a log with the outcome may be compacted.
  bool is_in_doubt(facts const& known) const {
    if (known.is_committed || known.traces.empty()) return false;
    return std::ranges::all_of(known.traces, [&](auto const& each) {
      group_id const decider = each.second->decider.value_or(each.first);
      bool const may_be_hidden =
          known.traces.contains(decider)
              ? std::ranges::any_of(compacted_,
                                    [&](group_id other) { return !known.traces.contains(other); })
              : compacted_.contains(decider);
      return lossy_.contains(each.first) && each.second->is_open() && may_be_hidden;
    });
  }

  std::map<transaction, facts> facts_;
  std::map<group_id, replica_report const*> logs_;
  std::set<group_id> lossy_;
  std::set<group_id> compacted_;
  std::vector<torn_place> torn_;
  std::set<transaction> listed_;  // or dismissed
  std::size_t listed_bytes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
