// SPDX-License-Identifier: BSL-1.0
// Drives a store through writes, completions, restarts and crashes for `check_storage`.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/store/detail/storage_check_options.hpp"
#include "synod/store/detail/storage_comparison.hpp"
#include "synod/store/detail/storage_model.hpp"
#include "synod/store/detail/storage_report.hpp"
#include "synod/store/detail/storage_workload.hpp"
#include "synod/store/detail/store_under_test.hpp"

namespace synod::inline SYNOD_ABI::detail::conformance {

/// Member functions that return `bool` return false once a violation is recorded.
template <class Subject>
class checker {
 public:
  checker(Subject subject, storage_check_options const& options)
      : options_(options), random_(options.seed), subject_(std::move(subject)) {}

  storage_report run() {
    report_.seed = options_.seed;
    bool passed = fixed_round();
    while (passed && report_.disk < options_.rounds) {
      ++report_.disk;
      passed = random_round();
    }
    for (std::size_t i = 0; i < storage_law_count; ++i) {
      auto const law = static_cast<storage_law>(i);
      if (!covered_.tested[i])
        report_.not_exercised.push_back({law, Subject::why_not_exercised(law)});
    }
    return report_;
  }

 private:
  using store_type = typename Subject::store;
  static constexpr bool snapshots = snapshot_store<store_type>;

  struct pending_write {
    write_id id;
    std::size_t state;  // its result, as an index into history_
  };

  // Tries each kind of operation alone, followed by a restart. A basic defect is thus reported
  // before a later operation can trip over it inside the store.
  bool fixed_round() {
    if (!create(true)) return false;
    for (action const what :
         {action::no_op, action::append, action::append, action::vote, action::vote,
          action::append_skipping, action::new_term, action::append_large, action::configure,
          action::configure, action::configure, action::truncate, action::append,
          action::replace}) {
      if (!isolated(what)) return false;
    }
    for (std::uint64_t n = 0; n < write_ledger::max_outstanding; ++n) {
      if (!perform(n % 4 == 0 ? action::append : action::vote)) return false;
    }
    if (!isolated(action::append)) return false;
    if constexpr (snapshots) {
      for (action const what :
           {action::keep, action::compact_all, action::install_matching, action::keep_stale,
            action::install_conflicting, action::install_ahead}) {
        if (!perform(action::append) || !isolated(what)) return false;
      }
    }
    if constexpr (Subject::crashes) {
      if (!restart(true) || !perform(action::append) || !drain() || !restart(true)) return false;
    }
    if constexpr (snapshots && fallible_store<store_type>) {
      if (!rejects_corrupt_snapshot()) return false;
    }
    return true;
  }
  bool isolated(action what) {
    do {
      if (!perform(what)) return false;
    } while (workload_.in_transfer());
    return drain() && restart(false);
  }

  bool random_round() {
    bool const joins = report_.disk % 4 == 3;  // a joining node is never bootstrapped
    if (!create(!joins) || !perform(action::no_op)) return false;
    for (std::uint32_t n = 0; n < options_.steps; ++n) {
      if (!perform(workload_.choose(snapshots))) return false;
      if (one_in(8) && !(one_in(2) ? drain() : poll())) return false;
      if (one_in(25) && !(drain() && restart(false))) return false;
      if (Subject::crashes && one_in(15) && !restart(true)) return false;
    }
    return drain() && restart(false);
  }

  bool create(bool bootstraps) {
    workload_ = workload(random_(), options_.max_entry_bytes, report_.disk % 2 == 1);
    log_ = {};
    life_ = {};
    begin("open a new store");
    if (!open(storage_law::open) || !accept(compare(log_).contents(storage_law::open)))
      return false;
    inputs_.clear();
    if (bootstraps && !bootstrap()) return false;
    reset_history();
    begin("the first recover");
    return recover(storage_law::recovery);
  }
  bool open(storage_law law) {
    auto const failure = subject_.open(report_.disk);
    return !failure || accept(violates(law, call_text("open", report_.disk), "a store", failure));
  }

  bool bootstrap() {
    constexpr auto law = storage_law::bootstrap;
    membership const who = workload_.voters(3);
    begin(call_text("bootstrap", who));
    log_position const first{{1}, {0}};
    auto const got = store().bootstrap(who);
    if (!got || *got != first) return accept(violates(law, operation_, first, got));
    log_.append(first.ballot, who);
    return accept(compare(log_).contents(law)) && rejects_bootstrap();
  }
  bool rejects_bootstrap() {
    constexpr auto law = storage_law::bootstrap;
    begin("bootstrap of a store that has entries");
    errc const got = store().bootstrap(workload_.voters(2)).error().code;
    if (got == errc::not_empty) return accept(compare(log_).contents(law));
    return accept(violates(law, "bootstrap().error().code", errc::not_empty, got));
  }

  bool perform(action what) {
    bool const full = !pending_.empty() &&
                      issued_ - pending_.front().id.sequence + 1 >= write_ledger::max_outstanding;
    if (full && !drain()) return false;
    operation op = workload_.generate(what, log_);
    history_.push_back(log_);
    begin(op.text());
    if (op.is_write()) write(op);
    if constexpr (snapshots) {
      if (op.law == storage_law::compaction) store().compact(op.upto);
      if (op.law == storage_law::snapshot_keep) store().keep_snapshot(op.kept, op.bytes, op.offset);
    }
    // A store that kept a pointer instead of a copy now reads wrong bytes, but not freed memory.
    std::fill(op.bytes.begin(), op.bytes.end(), std::byte{});
    inputs_.push_back(std::move(op.bytes));
    if constexpr (snapshots) {
      bool const saves = op.law == storage_law::snapshot_keep &&
                         log_.snapshot != history_[history_.size() - 2].snapshot;
      auto const saved = [&] { return store().snapshot() == log_.snapshot->info; };
      if (saves && !poll_until(saved)) return false;
    }
    return accept(compare(log_).contents(op.law));
  }
  void write(operation const& op) {
    write_id const id{life_, ++issued_};
    store().write(op.batch, payload{op.bytes, op.entries}, id);
    if constexpr (has_poll<store_type>) {
      pending_.push_back({id, history_.size() - 1});
    } else {
      durable_ = history_.size() - 1;
    }
  }

  // Takes the available completions. Terminates because each must match a pending write.
  bool poll() {
    constexpr auto law = storage_law::completion;
    if constexpr (has_poll<store_type>) {
      covered_.add(law);
      while (auto const done = store().poll(now_)) {
        auto const found = std::find_if(pending_.begin(), pending_.end(),
                                        [&](pending_write const& w) { return w.id == done->id(); });
        if (found == pending_.end()) {
          return accept(violates(law, "poll()", "an outstanding write, or nothing", done->id()));
        }
        durable_ = (std::max)(durable_, found->state);
        pending_.erase(found);
      }
    }
    auto const failed = failure();
    return !failed || accept(violates(law, "failure()", "nothing", failed->why));
  }
  std::optional<failed_write> failure() {
    if constexpr (fallible_store<store_type>) {
      return store().failure();
    } else {
      return std::nullopt;
    }
  }
  std::optional<instant> next_completion() {
    if constexpr (has_next_completion<store_type>) {
      return store().next_completion();
    } else {
      return now_ + seconds(1);
    }
  }

  // Returns when `done` holds or the timeout expires. The store's clock jumps to the instants that
  // it asks for; real time passes for the benefit of its threads.
  template <class Done>
  void wait(Done done) {
    auto const started = std::chrono::steady_clock::now();
    for (std::uint64_t attempt = 0;; ++attempt) {
      std::chrono::nanoseconds const waited = std::chrono::steady_clock::now() - started;
      if (done()) return;
      if (auto const due = next_completion()) now_ = (std::max)(now_, *due);
      if (attempt < 4 * write_ledger::max_outstanding) continue;
      if (static_cast<std::uint64_t>(waited.count()) >= options_.timeout.ns) return;
      std::this_thread::sleep_for(std::chrono::microseconds(100));
    }
  }
  // A timeout is left to the caller to report.
  template <class Done>
  bool poll_until(Done done) {
    wait([&] { return !poll() || done(); });
    return !report_.violation;
  }
  bool drain() {
    constexpr auto law = storage_law::completion;
    bool idle = false;
    bool const passed = poll_until([&] {
      auto const due = next_completion();
      idle = pending_.empty() && (!due || *due > now_);
      return idle;
    });
    if (!passed) return false;
    if (idle) return accept(compare(log_).contents(storage_law::append));
    if (pending_.empty()) {
      return accept(violates(law, "next_completion()", "nothing: no write is outstanding",
                             next_completion()));
    }
    return accept(violates(law, "poll()", pending_.front().id,
                           "nothing within the timeout of " + show(options_.timeout)));
  }

  bool restart(bool crashes) {
    storage_law law = Subject::reopens ? storage_law::durability : storage_law::recovery;
    if (crashes) law = storage_law::crash;
    begin(operation_ + (crashes ? ", then a crash" : ", then a restart"));
    if (crashes) subject_.crash(report_.disk);
    if (Subject::reopens && !open(law)) return false;
    if (!recover(law)) return false;
    return log_.last() == log_index{} || !one_in(4) || rejects_bootstrap();
  }

  bool recover(storage_law law) {
    auto const got = store().recover();
    if (!got) return accept(violates(law, "recover()", "success", got.error()));
    if (!accept(adopt_surviving_state(got->hard, law))) return false;
    covered_.add(storage_law::boot_count);
    if (got->life <= life_) {
      return accept(violates(storage_law::boot_count, "recover().life", "more than " + show(life_),
                             got->life));
    }
    life_ = got->life;
    reset_history();
    return accept(compare(log_).description(*got));
  }
  // The store may be in any state from the last completed write onwards.
  finding adopt_surviving_state(hard_state const& hard, storage_law law) {
    covered_.add(storage_law::hard_state);
    finding bad;
    for (std::size_t i = history_.size(); i-- > durable_;) {
      bad = compare(history_[i]).contents(law);
      if (bad) {
        bad->law = law;
      } else if (hard != history_[i].hard) {
        bad = violates(law == storage_law::crash ? law : storage_law::hard_state, "recover().hard",
                       history_[i].hard, hard);
      } else {
        log_ = history_[i];
        return {};
      }
    }
    if (durable_ + 1 < history_.size()) {
      bad->expected += " (as of the last completed write; no later state matches either)";
    }
    return bad;
  }
  void reset_history() {
    history_.assign(1, log_);
    durable_ = 0;
    issued_ = 0;
    pending_.clear();
    workload_.abandon_transfers();
  }

  bool rejects_corrupt_snapshot() {
    constexpr auto law = storage_law::snapshot_checksum;
    operation corrupt = workload_.corrupt_snapshot(log_);
    begin(corrupt.text() + " with one bit flipped");
    write(corrupt);
    inputs_.push_back(std::move(corrupt.bytes));
    write_id const id{life_, issued_};
    // The core has already switched to the snapshot, so the host must stop it in the same step.
    auto const failed = failure();
    if (!failed) return accept(violates(law, "failure()", id, "nothing"));
    if (failed->which != id) return accept(violates(law, "failure()", id, failed->which));
    operation later;
    later.batch.hard = log_.hard;
    write(later);
    for (int i = 0; i < 3; ++i, now_ = now_ + seconds(1)) {
      if (auto const done = store().poll(now_))
        return accept(violates(law, "poll()", "nothing", done->id()));
    }
    return accept(compare(log_).contents(law));
  }

  store_type& store() { return subject_.get(); }
  comparison<store_type> compare(model const& with) {
    // Equal states get equal probes, so a difference after a restart is due to the restart.
    return {store(), with, covered_, mix64(options_.seed) + with.last().value + with.hard.words[1]};
  }
  bool one_in(std::uint64_t n) { return random_.below(n) == 0; }

  void begin(std::string what) {
    operation_ = std::move(what);
    ++report_.operations;
    if (options_.trace != nullptr) options_.trace(operation_.c_str());
  }
  bool accept(finding bad) {
    if (!bad) return true;
    covered_.add(bad->law);
    bad->operation = operation_;
    report_.violation = std::move(bad);
    return false;
  }

  storage_check_options options_;
  splitmix64 random_;
  storage_report report_;
  coverage covered_;
  std::string operation_;
  workload workload_;
  model log_;
  std::vector<model> history_;  // the state after each operation since the last recover
  std::size_t durable_ = 0;     // the oldest state in history_ that a restart may leave
  std::vector<pending_write> pending_;
  std::vector<buffer> inputs_;
  life life_;
  std::uint64_t issued_ = 0;
  instant now_;
  Subject subject_;  // last: the store is destroyed before inputs_
};

}  // namespace synod::inline SYNOD_ABI::detail::conformance
