// SPDX-License-Identifier: BSL-1.0
// Passes entries and queries from the event loop to the database's thread, and their outcomes back
// (docs/internals.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/runtime/disk/database_thread.hpp"
#include "synod/runtime/disk/disk_executor.hpp"
#include "synod/runtime/disk/disk_startup.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Invariant: the replica sees outcomes in the order in which the database produced them. So it
/// gets the answer to a query, or a view, when it has applied just the entries that these show.
class disk_pipeline : public disk_state {
  using bytes = std::span<std::byte const>;

 public:
  disk_pipeline(database_source source, disk_hooks const& hooks) noexcept
      : database(std::move(source), hooks) {}
  ~disk_pipeline() override { disk_pipeline::close(); }

  guarded_database database;
  std::optional<disk_executor> executor;  ///< from `resume` on; for the database's thread
  database_thread thread;

  void open(std::function<void()> wake, scheduler simulation) override {
    simulation ? thread.simulate(std::move(wake), std::move(simulation))
               : thread.start(std::move(wake));
    thread.post([this] { return database.open(), true; });
  }
  error drain() override { return thread.drain(), database.failure(); }
  void close() noexcept override {
    thread.stop([this] {
      replay_ = {};
      barrier_.reset();
      database.close();
    });
  }

  // --- entries ---

  log_index executed(log_index committed) noexcept override {
    thread.collect();
    if (is_replaced()) return applied_;
    while (sent_ < committed && sent_.value - applied_.value < max_sent_entries &&
           sent_bytes_ < max_sent_bytes)
      send_entries(committed);
    log_index end = barrier_ ? barrier_->index : executed_;
    if (!answers_.empty()) end = std::min(end, answers_.front().index);
    return std::max(end, applied_);
  }
  bool has_entries() const noexcept override { return applied_ < sent_; }
  bool is_behind() const noexcept override { return is_behind_; }
  duration cost_of_next() const noexcept override { return replay_.entries.front().took; }

  duration applied(log_index index, std::size_t size, sessions const& state) noexcept override {
    applied_ = index;
    discard(replay_.view);
    if (replay_.entries.empty() || replay_.entries.front().index != index) return {};
    disk_outcome done = std::move(replay_.entries.front());
    replay_.entries.pop_front();
    sent_bytes_ -= framed_bytes(size);
    done.replay_wakes();
    disk_holder::of(state.inner()).replay_state(done);
    replay_.view = std::move(done.view);
    return done.took;
  }
  bool has_view() const noexcept override { return replay_.view != nullptr; }

  // --- queries ---

  std::size_t max_queries() const noexcept override {
    return static_cast<std::size_t>(
        std::clamp<std::uint64_t>(query_share.ns / (query_cost_.ns + 1), 1, 64));
  }
  duration query_cost() const noexcept override { return query_cost_; }
  bool start_query(bytes question) override {
    replay_.query.reset();
    if (is_replaced()) return false;
    post([this, asked = std::vector<std::byte>(question.begin(), question.end())] {
      instant const began = thread.now();
      disk_outcome said = executor->query(asked);
      said.took = thread.now() - began;
      thread.reply(
          [this, outcome = std::move(said)]() mutable { answers_.push_back(std::move(outcome)); });
      return true;
    });
    return true;
  }
  bool take_answer() noexcept override {
    if (answers_.empty() || answers_.front().index > applied_) return false;
    query_cost_.ns = (query_cost_.ns + answers_.front().took.ns) / 2;
    replay_.query = std::move(answers_.front());
    answers_.pop_front();
    return true;
  }

  // --- the quota's hook ---

  bool judge(std::span<bytes const> commands) override {
    if (is_replaced()) return false;
    bool const was_idle = !thread.is_busy();
    for (bytes const each : commands) ask_verdict(each);
    // An idle database usually answers much sooner than a client retries.
    if (was_idle) thread.wait_for(slice);
    thread.collect();
    return std::ranges::all_of(commands, [this](bytes each) {
      auto const found = verdicts_.find(hash_of(each));
      return found != verdicts_.end() && found->second.is_allowed.has_value();
    });
  }
  bool take_verdict(bytes command) override {
    verdict& found = verdicts_[hash_of(command)];
    found.expires_at = {};
    return found.is_allowed.value_or(false);
  }
  void forget_verdicts() noexcept override { verdicts_.clear(); }

 protected:
  /// Replaces `state` by a copy of the executor's, which replays its outcomes.
  result<log_index> start(sessions& state, any_log& log, std::size_t response_bytes) {
    log_ = &log;
    disk_executor& own = executor.emplace(database, state, log.incarnation(), response_bytes);
    disk_outcome found;
    thread.post([&] {
      disk_startup{database, own, log}.run();
      return found = own.describe(), true;
    });
    if (error const why = drain(); why.code != errc::ok) return why;
    std::shared_ptr<disk_state> self = shared_from_this();
    state = own.state();
    disk_holder& holder = disk_holder::of(state.inner());
    holder.host = std::move(self);
    holder.replay = &replay_;
    // A later program may have other migrations than those that ran.
    if (database.hooks.migrate != nullptr || holder.origin != 0)
      sessions::history_access::forbid_replay(state);
    continue_from(found, state);
    return found.index;
  }
  /// The database has another state, and no job is left from before.
  void continue_from(disk_outcome const& found, sessions const& state) {
    applied_ = sent_ = executed_ = found.index;
    sent_bytes_ = 0;
    is_behind_ = false;
    discard_entries();
    disk_holder::of(state.inner()).replay_state(found);
  }
  void discard_entries() {
    for (disk_outcome& each : replay_.entries) discard(each.view);
    replay_.entries.clear();
  }
  /// Whether the log has a snapshot in place of the next entry.
  bool is_replaced() const noexcept { return applied_ < log_->base().index; }

  /// The job is dropped if the node stops.
  void post(database_thread::job next, bool is_bulk = false) {
    auto guarded = [this, run = std::move(next)] {
      bool const is_done = database.is_stopping || database.has_failed() || run();
      if (database.has_failed()) thread.wake();
      return is_done;
    };
    thread.post(std::move(guarded), is_bulk);
  }
  /// Destroying a view may block.
  void discard(std::shared_ptr<disk_view>& view) {
    if (view) thread.post([last = std::exchange(view, nullptr)] { return true; });
  }

  /// Sets `barrier_` later. The replica goes no further until `lift_barrier`.
  void request_barrier() {
    if (std::exchange(has_requested_barrier_, true)) return;
    post([this] {
      executor->commit();
      thread.reply([this, made = barrier{executor->at().index, database.freeze()}]() mutable {
        barrier_ = std::move(made);
      });
      return true;
    });
  }
  void lift_barrier() {
    if (!barrier_) return;
    discard(barrier_->view);
    barrier_.reset();
    has_requested_barrier_ = false;
    thread.wake();
  }

  struct barrier {
    log_index index;
    std::shared_ptr<disk_view> view;
  };

  any_log* log_ = nullptr;
  disk_replay replay_;
  std::optional<barrier> barrier_;
  log_index applied_;
  instant now_;

 private:
  static constexpr std::uint64_t max_sent_entries = 2048;
  static constexpr std::uint64_t max_sent_bytes = std::uint64_t{4} << 20;
  static constexpr duration slice = milliseconds(2);         // outcomes are held no longer
  static constexpr duration query_share = milliseconds(10);  // ahead of the next command
  static constexpr std::size_t max_verdicts = 8192;
  static constexpr duration verdict_lifetime = seconds(3);

  struct entry_batch {
    entry_run run;
    std::vector<std::byte> framed;
    std::vector<log_index> views;  // where a state check needs one
    std::size_t offset = 0;
    std::optional<disk_outcome> unfinished;
  };
  struct verdict {
    std::optional<bool> is_allowed;  // empty: the database has not answered
    instant expires_at;
  };

  void send_entries(log_index committed) {
    entry_batch batch;
    entry_run& run = batch.run = log_->run_at(next(sent_)).value();
    run.first.index = next(sent_);
    run.last = std::min({run.last, committed, log_index{sent_.value + max_sent_entries / 2}});
    if (run.kind == entry_kind::payload) {
      run.last = log_->fits(run.first.index, run.last, max_sent_bytes / 2);
      payload const entries = log_->read(run).value();
      batch.framed.assign(entries.bytes.begin(), entries.bytes.end());
      for (payload_reader each{entries}; !each.done();) {
        sent_ = next(sent_);
        if (needs_view(each.next())) batch.views.push_back(sent_);
      }
    }
    sent_ = run.last;
    sent_bytes_ += batch.framed.size();
    post([this, left = std::move(batch)]() mutable { return execute_some(left); });
  }
  /// In the database's thread.
  bool execute_some(entry_batch& batch) {
    if (executor->is_commit_due()) executor->commit();
    std::vector<disk_outcome> done;
    instant const began = thread.now();
    for (instant last = began; last - began < slice && execute_next(batch, done);) {
      instant const now = thread.now();
      done.back().took = now - std::exchange(last, now);
    }
    bool const has_payload = batch.run.kind == entry_kind::payload;
    if (has_payload && done.empty()) return false;
    if (!has_payload) executor->skip_to({batch.run.last, batch.run.first.ballot});
    log_index const reached = has_payload ? done.back().index : batch.run.last;
    thread.reply([this, reached, outcomes = std::move(done)]() mutable {
      executed_ = reached;
      is_behind_ = reached < sent_;
      for (disk_outcome& each : outcomes) replay_.entries.push_back(std::move(each));
    });
    return reached == batch.run.last;
  }
  /// Returns whether it has added an outcome.
  bool execute_next(entry_batch& batch, std::vector<disk_outcome>& done) {
    if (!batch.unfinished) {
      if (batch.offset == batch.framed.size()) return false;
      bytes const entry =
          payload_reader{payload{bytes{batch.framed}.subspan(batch.offset), 1}}.next();
      batch.offset += framed_bytes(entry.size());
      executor->execute({next(executor->at().index), batch.run.first.ballot}, entry,
                        batch.unfinished.emplace());
    }
    disk_outcome& outcome = *batch.unfinished;
    if (!executor->finish(outcome) || database.has_failed()) return false;
    if (std::ranges::binary_search(batch.views, outcome.index)) {
      executor->commit();
      outcome.view = database.freeze();
    }
    done.push_back(std::move(outcome));
    batch.unfinished.reset();
    return true;
  }

  static std::uint64_t hash_of(bytes command) noexcept {
    return detail::xxhash::xxh3(command.data(), command.size());
  }
  void ask_verdict(bytes command) {
    std::uint64_t const key = hash_of(command);
    auto const known = verdicts_.find(key);
    if (judged_bytes_ >= max_sent_bytes ||
        (known != verdicts_.end() && now_ < known->second.expires_at))
      return;
    if (verdicts_.size() >= max_verdicts && now_ >= swept_at_ + verdict_lifetime) {
      swept_at_ = now_;
      std::erase_if(verdicts_, [this](auto const& each) { return each.second.expires_at <= now_; });
    }
    verdicts_[key] = {std::nullopt, {UINT64_MAX}};
    std::uint64_t const cost = command.size() + max_sent_bytes / max_verdicts;
    judged_bytes_ += cost;
    post([this, key, cost, call = std::vector<std::byte>(command.begin(), command.end())] {
      thread.reply(
          [this, key, cost, is_allowed = executor->state().inner().allows_when_full(call)] {
            judged_bytes_ -= cost;
            if (verdicts_.contains(key)) verdicts_[key] = {is_allowed, now_ + verdict_lifetime};
          });
      return true;
    });
  }

  std::deque<disk_outcome> answers_;
  std::map<std::uint64_t, verdict> verdicts_;  // by the command's hash
  std::uint64_t judged_bytes_ = 0;             // of commands that wait for one
  instant swept_at_;
  log_index sent_;
  log_index executed_;
  std::uint64_t sent_bytes_ = 0;  // and not yet applied
  duration query_cost_ = query_share;
  bool is_behind_ = false;
  bool has_requested_barrier_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
