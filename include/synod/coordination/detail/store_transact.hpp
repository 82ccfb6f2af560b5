// SPDX-License-Identifier: BSL-1.0
// Optimistic transactions: read one revision, then commit if nothing that was read has changed.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <source_location>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/store_paging.hpp"
#include "synod/coordination/transaction.hpp"
#include "synod/resilience/exponential_backoff.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// The reads of one attempt.
struct read_set {
  std::int64_t revision = 0;  // fixed by the first read
  std::map<std::tuple<std::string, std::string, std::int64_t>, store_result> cache{};
  std::vector<api::compare> guards{};

  store_result const* find(key_range const& keys, std::int64_t limit) const {
    auto const found = cache.find({keys.key, keys.end, limit});
    return found != cache.end() ? &found->second : nullptr;
  }
  void add(key_range const& keys, std::int64_t limit, store_result found, bool by_count = true) {
    guard(keys, found, by_count);
    cache[{keys.key, keys.end, limit}] = std::move(found);
  }
  void guard(key_range const& keys, store_result const& found, bool by_count = true) {
    if (revision == 0) revision = found.revision;
    if (keys.end.empty()) {
      guards.push_back(found.items.empty() ? api::is_missing(keys.key)
                                           : api::is_unchanged(found.items.front()));
    } else {
      // No key is newer than the snapshot, and none is missing.
      key_range const covered{keys.key, found.more ? found.items.back().key + '\0' : keys.end};
      if (SYNOD_MUTANT(transact_misses_puts, true, false))
        guards.push_back(
            {covered, api::compare_target::mod_revision, api::relation::less, revision + 1});
      if (SYNOD_MUTANT(transact_misses_deletes, false, true)) return;
      if (by_count) {
        guards.push_back(
            {covered, api::compare_target::count, api::relation::equal, std::ssize(found.items)});
      } else {
        for (key_value const& each : found.items) guards.push_back(api::is_unchanged(each));
      }
    }
  }
};

/// Blocking, the function runs in the caller's thread and waits for its reads. Otherwise it runs in
/// the client's thread, is interrupted by each new read, and runs again when that has arrived.
class transaction_runner : public std::enable_shared_from_this<transaction_runner> {
 public:
  using body = std::function<void(coordination::transaction&)>;

  transaction_runner(backend_ptr backend, coordination::transact_options limits,
                     call_options const& options, body function)
      : backend_(std::move(backend)),
        limits_(limits),
        deadline_(*backend_, options),
        body_(std::move(function)) {}
  virtual ~transaction_runner() = default;

  call_status run(std::source_location by) {
    auto const wait = [&](auto const& step) {
      (void)run_blocking<void>(
          backend_->clock(),
          [&](completion<void> const& then) { step([then] { then(call_status::done); }); }, by);
    };
    while (!outcome_) {
      auto writes = evaluate([&](key_range const& keys, std::int64_t limit) {
        if (reads_.find(keys, limit) == nullptr)
          wait([&](resume const& then) { fetch(keys, limit, then); });
        return reads_.find(keys, limit);
      });
      if (writes) wait([&](resume const& then) { commit(*std::move(writes), then); });
    }
    return *outcome_;
  }
  void start(completion<void> then) {
    then_ = std::move(then);
    resume_at({}, next_step());
  }

 protected:
  // Ends each step, and keeps the runner alive until then.
  using resume = std::function<void()>;

  resume next_step() {
    return [self = shared_from_this()] { self->step(); };
  }
  void step() {
    if (outcome_) return then_(*outcome_);
    api::range missing;
    auto writes = evaluate([&](key_range const& keys, std::int64_t limit) {
      store_result const* const found = reads_.find(keys, limit);
      if (found == nullptr) missing = {keys, limit};
      return found;
    });
    if (writes) return commit(*std::move(writes), next_step());
    fetch(missing.keys, missing.limit, next_step());
  }

  /// Returns nothing if a read was not served.
  std::optional<std::vector<api::operation>> evaluate(coordination::transaction::source source) {
    coordination::transaction attempt{std::move(source)};
#if defined(__cpp_exceptions)
    try {
      body_(attempt);
    } catch (...) {
      if (attempt.is_valid()) throw;
    }
#else
    body_(attempt);
#endif
    if (!attempt.is_valid()) return std::nullopt;
    return attempt.writes();
  }
  void fetch(key_range const& keys, std::int64_t limit, resume const& then) {
    if (reads_.cache.size() >= limits_.max_operations)
      return finish(call_status::too_many_operations, then);
    read(keys, limit, then);
  }
  /// Adds the result to `reads_`, or else calls `retry` or `finish`.
  virtual void read(key_range const& keys, std::int64_t limit, resume const& then) {
    collect(backend_,
            api::range{keys, limit, SYNOD_MUTANT(transact_reads_latest, reads_.revision, 0)},
            deadline_.remaining(), [this, keys, limit, then](reply<store_result> response) {
              if (response.status() == call_status::compacted)
                return retry(call_status::compacted, then);
              // Nothing was committed, so the status must not be one that counts as done.
              if (!response)
                return finish(response.done() ? call_status::result_too_large : response.status(),
                              then);
              reads_.add(keys, limit, *std::move(response), backend_->compares_counts());
              then();
            });
  }
  virtual void commit(std::vector<api::operation> writes, resume const& then) {
    // Without writes, the transaction takes effect at its first read.
    if (writes.empty()) return finish(call_status::done, then);
    backend_->commit(
        api::txn{std::move(reads_.guards), std::move(writes)}, deadline_.remaining(),
        [this, then](reply<store_result> const& response) {
          if (response ? !response->succeeded
                       : SYNOD_MUTANT(transact_retries_unknown, false, response.unknown()))
            return retry(call_status::conflict, then);
          // An unreadable response does not show whether the compares held.
          finish(!response && response.done() ? call_status::unknown : response.status(), then);
        });
  }
  void retry(call_status reason, resume const& then) {
    reads_ = {};
    if (++attempts_ >= limits_.max_attempts) return finish(reason, then);
    static std::atomic<std::uint32_t> retries{0};  // separates clients that share a virtual clock
    instant const now = backend_->clock().now();
    splitmix64 random{mix64(now.ns) + retries++};
    instant const due = now + backoff_.next(random);
    if (due >= deadline_.end()) return finish(reason, then);
    resume_at(due, then);
  }
  void resume_at(instant due, resume const& then) {
    backend_->clock().start_timer(due, [this, then](bool is_due) {
      if (!is_due) outcome_ = call_status::not_running;
      then();
    });
  }
  virtual void finish(call_status status, resume const& then) {
    outcome_ = status;
    then();
  }

  backend_ptr backend_;
  coordination::transact_options limits_;
  call_deadline deadline_;
  body body_;
  completion<void> then_;
  read_set reads_;
  exponential_backoff backoff_ =
      exponential_backoff::make({milliseconds(1), milliseconds(100)}).value();
  std::uint32_t attempts_ = 0;
  std::optional<call_status> outcome_;
};

/// A transaction's function, and the value of its latest run.
template <class Function>
struct transaction_body {
  using value_type =
      std::remove_cvref_t<std::invoke_result_t<Function&, coordination::transaction&>>;
  static_assert(!std::is_same_v<value_type, call_status>,
                "transact: a returned call_status would be mistaken for that of the transaction");

  Function function;
  std::optional<reply<value_type>> latest{};

  void operator()(coordination::transaction& attempt) {
    if constexpr (std::is_void_v<value_type>) {
      function(attempt);
      latest.emplace(call_status::done);
    } else {
      latest.emplace(function(attempt));
    }
  }
  reply<value_type> take(call_status outcome) {
    if (outcome != call_status::done) return outcome;
    return *std::move(latest);
  }
};

template <class Runner, class Backend, class Function, class Token>
auto run_transaction(Backend const& backend, coordination::transact_options limits,
                     Function function, call_options const& options, Token&& token) {
  using body_type = transaction_body<Function>;
  auto const body = std::make_shared<body_type>(body_type{std::move(function)});
  if constexpr (std::same_as<std::decay_t<Token>, use_blocking>) {
    return body->take(Runner{backend, limits, options, std::ref(*body)}.run(token.caller));
  } else {
    return detail::run_operation<typename body_type::value_type>(
        backend->clock(), options, std::forward<Token>(token),
        [backend, limits, body](call_options const& chosen, auto then) {
          std::make_shared<Runner>(backend, limits, chosen, std::ref(*body))
              ->start([body, done = std::move(then)](reply<void> outcome) {
                done(body->take(outcome.status()));
              });
        });
  }
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#include "synod/base/detail/restore_macros.inc"
