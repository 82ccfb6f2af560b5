// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/store_transact.hpp.
#pragma once

#include "synod/coordination/detail/store_transact.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY_INLINE store_result const* read_set::find(key_range const& keys,
                                                     std::int64_t limit) const {
  auto const found = cache.find({keys.key, keys.end, limit});
  return found != cache.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE void read_set::add(key_range const& keys, std::int64_t limit, store_result found,
                                     bool by_count) {
  guard(keys, found, by_count);
  cache[{keys.key, keys.end, limit}] = std::move(found);
}

SYNOD_LAZY_INLINE void read_set::guard(key_range const& keys, store_result const& found,
                                       bool by_count) {
  if (revision == 0) revision = found.revision;
  if (keys.end.empty()) {
    guards.push_back(found.items.empty() ? api::is_missing(keys.key)
                                         : api::is_unchanged(found.items.front()));
  } else {
    // No key is newer than the snapshot, and none is missing.
    key_range const covered{keys.key, found.more ? found.items.back().key + '\0' : keys.end};
    guards.push_back(
        {covered, api::compare_target::mod_revision, api::relation::less, revision + 1});
    if (by_count) {
      guards.push_back(
          {covered, api::compare_target::count, api::relation::equal, std::ssize(found.items)});
    } else {
      for (key_value const& each : found.items) guards.push_back(api::is_unchanged(each));
    }
  }
}

SYNOD_LAZY_INLINE call_status transaction_runner::run(std::source_location by) {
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

SYNOD_LAZY_INLINE void transaction_runner::start(completion<void> then) {
  then_ = std::move(then);
  resume_at({}, next_step());
}

SYNOD_LAZY_INLINE auto transaction_runner::next_step() -> resume {
  return [self = shared_from_this()] { self->step(); };
}

SYNOD_LAZY_INLINE void transaction_runner::step() {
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

SYNOD_LAZY_INLINE std::optional<std::vector<api::operation>> transaction_runner::evaluate(
    coordination::transaction::source source) {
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

SYNOD_LAZY_INLINE void transaction_runner::fetch(key_range const& keys, std::int64_t limit,
                                                 resume const& then) {
  if (reads_.cache.size() >= limits_.max_operations)
    return finish(call_status::too_many_operations, then);
  read(keys, limit, then);
}

SYNOD_LAZY_INLINE void transaction_runner::read_from_backend(key_range const& keys,
                                                             std::int64_t limit,
                                                             resume const& then) {
  collect(backend_, api::range{keys, limit, reads_.revision}, deadline_.remaining(),
          [this, keys, limit, then](reply<store_result> response) {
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

SYNOD_LAZY_INLINE void transaction_runner::commit_to_backend(std::vector<api::operation>& writes,
                                                             resume const& then) {
  // Without writes, the transaction takes effect at its first read.
  if (writes.empty()) return finish(call_status::done, then);
  backend_->commit(api::txn{std::move(reads_.guards), std::move(writes)}, deadline_.remaining(),
                   [this, then](reply<store_result> const& response) {
                     if (response && !response->succeeded)
                       return retry(call_status::conflict, then);
                     // An unreadable response does not show whether the compares held.
                     finish(!response && response.done() ? call_status::unknown : response.status(),
                            then);
                   });
}

SYNOD_LAZY_INLINE void transaction_runner::retry(call_status reason, resume const& then) {
  reads_ = {};
  if (++attempts_ >= limits_.max_attempts) return finish(reason, then);
  static std::atomic<std::uint32_t> retries{0};  // separates clients that share a virtual clock
  instant const now = backend_->clock().now();
  splitmix64 random{mix64(now.ns) + retries++};
  pause_ = synod::detail::backoff{milliseconds(1), milliseconds(100)}.after(pause_);
  instant const due = now + duration{random.below(pause_.ns + 1)};
  if (due >= deadline_.end()) return finish(reason, then);
  resume_at(due, then);
}

SYNOD_LAZY_INLINE void transaction_runner::resume_at(instant due, resume const& then) {
  backend_->clock().start_timer(due, [this, then](bool is_due) {
    if (!is_due) outcome_ = call_status::not_running;
    then();
  });
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
