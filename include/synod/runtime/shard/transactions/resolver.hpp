// SPDX-License-Identifier: BSL-1.0
// Finishes abandoned transactions and collects outcome records on the shards that a node leads.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/machine/shard_state.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// What a forced recovery has decided about a prepared transaction.
enum class recovery_verdict : std::uint8_t { none, committed, aborted, held, decider_lost };
constexpr bool is_final(recovery_verdict one) noexcept {
  return one == recovery_verdict::committed || one == recovery_verdict::aborted;
}
using recovery_verdicts = std::function<recovery_verdict(transaction, open_transaction const&)>;

/// Every request that it sends is safe at any time and from any node, so `abandon_after` and stale
/// leadership affect only liveness. Clients renew their locks every 750 ms.
class resolver final : public group_observer {
 public:
  resolver(local_groups& groups, shard_calls& to, duration abandon_after = seconds(3),
           recovery_verdicts verdicts = {})
      : groups_(&groups),
        calls_(&to),
        abandon_after_(abandon_after),
        verdicts_(std::move(verdicts)) {}
  resolver(resolver const&) = delete;
  resolver& operator=(resolver const&) = delete;

  void on_change(group_id shard) override {
    if (shard == metadata_group || watched_.contains(shard) || !has_work(shard)) return;
    watched_[shard] = {};
    schedule();
  }

 private:
  static constexpr std::size_t scans_until_abandoned = 4;
  static constexpr std::size_t max_batch = 1024;
  /// The table's sequence at each of the last scans, oldest first.
  using samples = std::array<std::uint64_t, scans_until_abandoned>;
  using shard_and_id = std::pair<group_id, transaction>;
  /// For each outcome, the number of writers that have not acknowledged it.
  using missing_counts = std::shared_ptr<std::map<transaction, std::size_t>>;

  transaction_table const& table(group_id shard) const {
    return static_cast<shard_state const&>(groups_->state(shard)).transactions();
  }
  bool has_work(group_id shard) const {
    return groups_->leads(shard) && !(table(shard).open.empty() && table(shard).outcomes.empty());
  }

  void schedule() {
    if (!alive_ || watched_.empty() || std::exchange(is_scheduled_, true)) return;
    detail::scheduler& clock = calls_->clock();
    clock.start_timer(clock.now() + duration{abandon_after_.ns / scans_until_abandoned},
                      [this, alive = std::weak_ptr<void>{alive_}](bool is_due) {
                        if (!alive.expired()) is_due ? scan() : alive_.reset();
                      });
  }
  void scan() {
    is_scheduled_ = false;
    std::erase_if(watched_, [this](auto const& one) { return !has_work(one.first); });
    for (auto& [shard, seen] : watched_) {
      std::uint64_t const idle_up_to = seen.front();
      std::rotate(seen.begin(), seen.begin() + 1, seen.end());
      seen.back() = table(shard).sequence;
      for (auto const& [id, record] : table(shard).open) {
        if (record.last_active <= idle_up_to) resolve(shard, id, record);
      }
      collect(shard, idle_up_to);
    }
    schedule();
  }

  void resolve(group_id shard, transaction id, open_transaction const& record) {
    if (!resolving_.insert({shard, id}).second) return;
    auto const done = [this, shard, id](step_verdict) { resolving_.erase({shard, id}); };
    recovery_verdict const decided = verdicts_ ? verdicts_(id, record) : recovery_verdict::none;
    if (is_final(decided))
      return send(shard, finish_transactions{{id}, decided == recovery_verdict::committed}, done);
    if (decided != recovery_verdict::none && record.is_in_doubt) return done({});
    if (decided == recovery_verdict::held) return send(shard, hold_transaction{id}, done);
    if (!record.decider || record.decider->shard == shard ||
        decided == recovery_verdict::decider_lost)
      return send(shard, abandon_transaction{id}, done);
    ask_decider(*record.decider, {id, record.decider->epoch},
                [this, shard, id, done, is_marked = record.is_in_doubt](step_verdict verdict) {
                  if (verdict == step_verdict::ok || verdict == step_verdict::lost)
                    return send(shard, finish_transactions{{id}, verdict == step_verdict::ok},
                                done);
                  is_marked ? done(verdict) : send(shard, abandon_transaction{id}, done);
                });
  }

  /// A forced recovery can lower the decider's epoch. It must pass that of the transaction, or the
  /// prepare could still be admitted.
  void ask_decider(decider_ref const& decider, resolve_transaction const& request,
                   std::function<void(step_verdict)> const& then) {
    exchange(decider.shard, request, [this, decider, request, then](step_response const& response) {
      bool const is_behind = response.epoch < decider.epoch ||
                             (response.epoch == decider.epoch && request.epoch != decider.epoch);
      if (response.verdict != step_verdict::lost || !is_behind) return then(response.verdict);
      ask_decider(decider, {request.id, response.epoch}, then);
    });
  }

  /// Repeats old commits at their writers, and forgets those that all writers acknowledge.
  void collect(group_id shard, std::uint64_t idle_up_to) {
    auto const missing = std::make_shared<missing_counts::element_type>();
    std::map<group_id, std::vector<transaction>> batches;
    for (auto const& [id, record] : table(shard).outcomes) {
      if (record.last_active > idle_up_to) continue;
      (*missing)[id] = record.writers.size();
      for (group_id const writer : record.writers) {
        std::vector<transaction>& batch = batches[writer];
        batch.push_back(id);
        if (batch.size() == max_batch) repeat(shard, writer, std::exchange(batch, {}), missing);
      }
    }
    for (auto const& [writer, batch] : batches) {
      if (!batch.empty()) repeat(shard, writer, batch, missing);
    }
  }
  void repeat(group_id shard, group_id writer, std::vector<transaction> const& ids,
              missing_counts const& missing) {
    send(writer, finish_transactions{ids, true}, [this, shard, ids, missing](step_verdict verdict) {
      if (verdict != step_verdict::ok) return;
      forget_outcomes request;
      for (transaction const id : ids) {
        if (--(*missing)[id] == 0) request.ids.push_back(id);
      }
      if (!request.ids.empty()) send(shard, request, [](step_verdict) {});
    });
  }

  void send(group_id shard, data_request const& request, std::function<void(step_verdict)> then) {
    exchange(shard, request,
             [next = std::move(then)](step_response const& response) { next(response.verdict); });
  }
  void exchange(group_id shard, data_request const& request,
                std::function<void(step_response const&)> then) {
    calls_->send(shard, delivery::exactly_once, request_bytes(request),
                 {std::max(abandon_after_, seconds(1))},
                 [alive = std::weak_ptr<void>{alive_}, next = std::move(then)](call_status status,
                                                                               byte_view response) {
                   if (!alive.expired()) next(step_response_in(status, response));
                 });
  }

  local_groups* groups_;
  shard_calls* calls_;
  duration abandon_after_;
  recovery_verdicts verdicts_;
  std::map<group_id, samples> watched_;
  std::set<shard_and_id> resolving_;
  bool is_scheduled_ = false;
  /// Callbacks do nothing once the resolver is destroyed or the node has stopped.
  std::shared_ptr<void> alive_ = std::make_shared<bool>();
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
