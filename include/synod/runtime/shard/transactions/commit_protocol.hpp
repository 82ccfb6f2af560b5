// SPDX-License-Identifier: BSL-1.0
// The client's side of one attempt at a transaction: a value without I/O or a clock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct participant {
  group_id shard = 0;
  std::vector<lock_request> locks{};
  action what = action::none;
  byte_string call{};
};

enum class lock_strategy : std::uint8_t {
  try_all,      ///< in parallel; fails on any conflict
  enqueue_all,  ///< in parallel; may deadlock, so the host must limit the wait
  in_order,     ///< one shard after another; cannot deadlock or starve
  yielding,     ///< in order, but fails where it might deadlock with an `enqueue_all`
};

/// The host calls `run`, or `lock` and later `commit`. It sends what `take_requests` returns, each
/// at most once, and reports every result to `on_response`. It may stop at any point: the
/// resolvers finish the transaction.
class commit_protocol {
 public:
  enum class purpose : std::uint8_t {
    lock,
    wait,
    renew,
    prepare,
    validate,
    execute,
    decide,
    finish,
    release
  };
  struct request {
    group_id shard;
    purpose why;  ///< `wait` is a query; the others are commands
    data_request message;
  };
  /// If not `none`, nothing was applied and another attempt may succeed.
  enum class obstacle : std::uint8_t { none, contention, silent_shard, in_doubt, blocked_query };
  struct ending {
    call_status status;
    obstacle cause = obstacle::none;
    std::optional<std::uint32_t> rejected_by{};  ///< a position in the work
  };

  commit_protocol(transaction id, std::uint32_t shards, std::vector<participant> const& work)
      : id_(id), shard_count_(shards) {
    assign(work);
  }

  transaction id() const noexcept { return id_; }
  /// The first shard that writes.
  std::optional<group_id> decider() const noexcept { return decider_; }
  bool is_holding() const noexcept { return stage_ == stage::holding; }
  bool is_queued() const noexcept { return stage_ == stage::locking && queued_ == awaited_; }
  bool is_deciding() const noexcept { return stage_ == stage::deciding; }
  std::optional<ending> const& outcome() const noexcept { return outcome_; }
  /// Whether all writers have committed, so that the decider may forget the outcome.
  bool is_acknowledged() const noexcept { return stage_ == stage::acknowledged; }
  std::vector<request> take_requests() { return std::exchange(requests_, {}); }
  responses take_responses() { return std::exchange(responses_, {}); }

  /// `epoch` is the last one seen from the decider.
  void run(lock_strategy strategy, std::uint64_t epoch) {
    if (strategy == lock_strategy::try_all) {
      epoch_ = epoch;
      return prepare();
    }
    commits_when_locked_ = true;
    lock(strategy);
  }
  void lock(lock_strategy strategy) {
    strategy_ = strategy;
    stage_ = stage::locking;
    lock_from(0);
  }
  /// Requires `is_holding`.
  void commit(std::vector<participant> const& work) {
    for (auto& [shard, one] : members_) one = {.may_be_open = true, .is_admitted = true};
    std::size_t const locked = members_.size();
    assign(work);
    members_.size() == locked ? prepare() : give_up(call_status::conflict);
  }
  /// Keeps the resolvers from taking the transaction for abandoned.
  void renew() {
    if (!can_abort()) return;
    for (auto const& [shard, one] : members_) {
      if (one.is_admitted) requests_.push_back({shard, purpose::renew, renew_locks{id_}});
    }
  }
  /// Aborts, unless the commit has already been requested.
  void give_up(call_status why) {
    if (can_abort()) release_and_end({why});
  }

  void on_response(group_id shard, purpose why, step_response response) {
    if (stage_ != stage_of(why) || why == purpose::release) return;
    bool const yields = strategy_ == lock_strategy::yielding && shard != members_.begin()->first;
    if (response.verdict == step_verdict::queued ||
        (response.verdict == step_verdict::queued_behind_shard && !yields)) {
      members_[shard].is_admitted = true;
      ++queued_;
      return requests_.push_back({shard, purpose::wait, await_locks{id_}});
    }
    if (response.verdict != step_verdict::ok) return on_failure(shard, why, response);
    if (why == purpose::renew) return;
    member& one = members_[shard];
    one.is_admitted = one.may_be_open = !one.closes_itself;
    for (std::size_t i = 0; i < std::min(one.positions.size(), response.results.size()); ++i)
      responses_[one.positions[i]] = std::move(response.results[i]);
    if (why == purpose::wait) --queued_;
    if (--awaited_ == 0) advance(shard);
  }

  static bool is_silence(step_response const& response) {
    auto const status = static_cast<call_status>(response.status);
    return status == call_status::timed_out || status == call_status::unknown ||
           status == call_status::shard_unavailable;
  }

 private:
  enum class stage : std::uint8_t {
    locking,
    holding,
    preparing,
    validating,
    executing,
    deciding,
    finishing,
    acknowledged,
    ended,
  };
  struct member {
    std::vector<lock_request> locks{};
    std::vector<shard_operation> operations{};
    std::vector<std::size_t> positions{};  ///< of the operations' responses
    bool writes = false;
    bool may_be_open = false;
    bool is_admitted = false;
    bool closes_itself = false;  ///< its last step was `execute`
  };

  static stage stage_of(purpose why) {
    switch (why) {
      case purpose::prepare: return stage::preparing;
      case purpose::validate: return stage::validating;
      case purpose::execute: return stage::executing;
      case purpose::decide: return stage::deciding;
      case purpose::finish: return stage::finishing;
      default: return stage::locking;
    }
  }
  bool is_sequential() const noexcept { return strategy_ >= lock_strategy::in_order; }
  bool can_abort() const noexcept { return stage_ < stage::executing; }

  void assign(std::vector<participant> const& work) {
    responses_.assign(work.size(), {});
    decider_.reset();
    for (std::size_t i = 0; i < work.size(); ++i) {
      participant const& each = work[i];
      member& one = members_[each.shard];
      one.locks.insert(one.locks.end(), each.locks.begin(), each.locks.end());
      if (each.what == action::none) continue;
      one.operations.push_back({each.what, each.call});
      one.positions.push_back(i);
      if (!is_write(each.what)) continue;
      one.writes = true;
      decider_ = std::min(decider_.value_or(each.shard), each.shard);
    }
  }
  void send(group_id shard, purpose why, data_request message) {
    ++awaited_;
    requests_.push_back({shard, why, std::move(message)});
  }
  void send_step(group_id shard, purpose why, step_kind kind) {
    member& one = members_[shard];
    transaction_step step{id_, shard_count_, kind, holds_locks_, std::exchange(one.locks, {})};
    if (kind >= step_kind::prepare) step.operations = std::exchange(one.operations, {});
    if (kind == step_kind::prepare && decider_) step.decider = decider_ref{*decider_, epoch_};
    one.closes_itself = kind == step_kind::execute;
    one.may_be_open = holds_locks_ || !one.closes_itself;
    send(shard, why, std::move(step));
  }

  /// Every request of the stage has succeeded; `last` responded last.
  void advance(group_id last) {
    switch (stage_) {
      case stage::locking: return is_sequential() ? lock_from(last + 1) : on_locked();
      case stage::preparing: return decider_ ? decide(*decider_) : validate();
      case stage::deciding: return finish();
      case stage::finishing: stage_ = stage::acknowledged; return;
      default: return end({call_status::done});
    }
  }
  void lock_from(group_id first) {
    bool const waits = strategy_ != lock_strategy::try_all;
    for (auto at = members_.lower_bound(first); at != members_.end(); ++at) {
      send_step(at->first, purpose::lock, waits ? step_kind::enqueue : step_kind::try_lock);
      if (is_sequential()) break;
    }
    if (awaited_ == 0) on_locked();
  }
  void on_locked() {
    holds_locks_ = true;
    stage_ = stage::holding;
    if (commits_when_locked_) prepare();
  }
  void prepare() {
    if (members_.empty()) return end({call_status::done});
    if (members_.size() == 1) {
      stage_ = stage::executing;
      return send_step(members_.begin()->first, purpose::execute, step_kind::execute);
    }
    stage_ = stage::preparing;
    // Once all locks are held, a shard that only reads can release its own.
    for (auto const& [shard, one] : members_) {
      send_step(shard, purpose::prepare,
                holds_locks_ && !one.writes ? step_kind::execute : step_kind::prepare);
    }
  }
  /// A read-only transaction has no decider. It confirms that no shard has dropped its locks.
  void validate() {
    if (holds_locks_) return release_and_end({call_status::done});
    holds_locks_ = true;
    stage_ = stage::validating;
    for (auto const& [shard, one] : members_)
      send_step(shard, purpose::validate, step_kind::execute);
  }
  void decide(group_id at) {
    stage_ = stage::deciding;
    decide_commit decision{id_};
    for (auto const& [shard, one] : members_) {
      if (!one.writes) release(shard);
      if (one.writes && shard != at) decision.writers.push_back(shard);
    }
    send(at, purpose::decide, std::move(decision));
  }
  void finish() {
    outcome_ = {call_status::done};
    stage_ = stage::finishing;
    for (auto const& [shard, one] : members_) {
      if (one.writes && shard != decider_)
        send(shard, purpose::finish, finish_transactions{{id_}, true});
    }
  }

  void on_failure(group_id shard, purpose why, step_response const& response) {
    if (why == purpose::finish) return;  // the decider's resolver repeats it
    switch (response.verdict) {
      case step_verdict::rejected: return on_rejection(shard, why, response);
      case step_verdict::in_doubt:
        members_[shard].may_be_open = why == purpose::wait;
        return release_and_end({call_status::shard_unavailable, obstacle::in_doubt});
      case step_verdict::would_block:
        members_[shard].may_be_open = false;
        return release_and_end({call_status::aborted, obstacle::blocked_query});
      default:
        if (response.verdict == step_verdict::busy) members_[shard].may_be_open = false;
        return release_and_end({call_status::conflict, obstacle::contention});
    }
  }
  void on_rejection(group_id shard, purpose why, step_response const& response) {
    auto const status = static_cast<call_status>(response.status);
    std::vector<std::size_t> const& positions = members_[shard].positions;
    std::optional<std::uint32_t> participant;
    if (!response.results.empty() && response.results.size() <= positions.size())
      participant = static_cast<std::uint32_t>(positions[response.results.size() - 1]);
    bool const may_have_run = !reply<std::monostate>{status}.not_done();
    if (why == purpose::decide && may_have_run) return end({call_status::unknown});
    if (why == purpose::execute && may_have_run && decider_) return release_and_end({status});
    if (!is_silence(response))
      return release_and_end(
          {may_have_run ? call_status::result_too_large : status, obstacle::none, participant});
    if (why == purpose::wait)
      return release_and_end({call_status::timed_out, obstacle::contention});
    release_and_end({call_status::shard_unavailable,
                     why == purpose::execute ? obstacle::none : obstacle::silent_shard});
  }
  void release(group_id shard) {
    if (std::exchange(members_[shard].may_be_open, false))
      requests_.push_back({shard, purpose::release, finish_transactions{{id_}, false}});
  }
  void release_and_end(ending how) {
    for (auto const& [shard, one] : members_) release(shard);
    end(how);
  }
  void end(ending how) {
    outcome_ = how;
    stage_ = stage::ended;
  }

  transaction id_;
  std::uint32_t shard_count_;
  std::map<group_id, member> members_;
  std::optional<group_id> decider_;
  std::optional<std::uint64_t> epoch_;
  lock_strategy strategy_ = lock_strategy::try_all;
  stage stage_ = stage::locking;
  bool commits_when_locked_ = false;
  bool holds_locks_ = false;
  std::size_t awaited_ = 0;
  std::size_t queued_ = 0;
  std::vector<request> requests_;
  responses responses_;
  std::optional<ending> outcome_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
