// SPDX-License-Identifier: BSL-1.0
// Group commit: commands that arrive while a batch is being written are appended as the next batch.
//
// A durable write takes milliseconds regardless of its size, so a leader keeps one batch of
// commands in flight ("under way") and queues new commands for the next. When a batch commits, its
// clients send again within microseconds. Proposing the next batch without them would split the
// clients into two groups that wait for each other. So the batcher waits for as many new proposals
// as it just answered, in addition to those already queued. This "short wait" is limited to the
// larger of 1 ms and a quarter of the last batch's latency, so a slower disk leaves time for more
// distant clients.
//
// Answering hundreds of clients and receiving their next requests takes longer, so large batches
// get a "long wait": `client_time` per client, capped at the last batch's latency. That time is
// wasted if clients send at a steady rate without waiting for answers. So if fewer than two thirds
// of the answered clients send again during a long wait, the next eight waits are short. No wait
// exceeds `batch_delay`.
//
// A client whose blocking query is held sends nothing more, so it is no longer awaited. If that
// happens while others are queued, the clients probably take turns, as for a lock. From then on the
// batcher also waits for those whose held query was answered, until one of them fails to send.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/options.hpp"

namespace synod::inline SYNOD_ABI {

/// A queued proposal whose entries have not been appended to the log yet.
struct collected_proposal {
  requester who;
  std::uint32_t entries = 0;
  std::size_t bytes = 0;  ///< including each entry's length prefix
};

/// Proposals that are passed to the core in one call, and their concatenated entries.
struct command_batch {
  std::span<collected_proposal const> proposals;
  payload entries;
};

namespace detail {
struct waiter_changes {
  std::size_t woken = 0;     ///< held queries that were answered
  std::size_t held = 0;      ///< new queries that were held
  bool has_watcher = false;  ///< a woken client waits again, without having sent a command
};
}  // namespace detail

/// Counts proposals rather than entries, because the entries of one proposal arrive together.
class batcher {
 public:
  explicit batcher(replica_options const& o) noexcept
      : max_bytes_(o.max_waiting_bytes), delay_(o.batch_delay), batching_(o.batching) {}

  bool empty() const noexcept { return proposals_.empty(); }
  std::uint64_t queued_entries() const noexcept { return entries_; }
  std::size_t queued_bytes() const noexcept { return bytes_.size(); }
  /// Whether a batch is in flight (appended but not yet applied), and its last index.
  bool under_way() const noexcept { return under_way_; }
  log_index last() const noexcept { return last_; }

  /// Returns when the wait for just-answered clients ends, or a past time if there is no wait.
  instant waits_until() const noexcept { return batching_ && expected_ > 1 ? until_ : instant{}; }
  /// Whether a proposal may go to the core at once: batching is off, or no batch is in flight or
  /// being collected.
  bool may_bypass(instant now) const noexcept {
    return !batching_ || (!under_way_ && proposals_.empty() && now >= waits_until());
  }
  /// Queues a proposal. Returns false, with no effect, if it would exceed `max_waiting_bytes`.
  SYNOD_ALWAYS_INLINE bool add(requester const& who, payload entries) {
    std::size_t const bytes = entries.bytes.size();
    if (max_bytes_ - bytes_.size() < bytes || max_bytes_ < bytes) return false;
    push(who, entries);
    return true;
  }
  /// Queues a proposal that is known to fit.
  SYNOD_ALWAYS_INLINE void push(requester const& who, payload const& entries) {
    std::size_t const bytes = entries.bytes.size();
    collected_proposal& added = proposals_.extend();
    // By field, which avoids a load stall.
    added.who = {who.number, who.from, who.is, who.mode, who.is_part, who.flow};
    added.entries = entries.entries;
    added.bytes = bytes;
    entries_ += entries.entries;
    bytes_.append(entries.bytes.data(), bytes);
  }

  /// Whether the queued proposals should be proposed now.
  bool ready(instant now) const noexcept {
    return !under_way_ && !proposals_.empty() && (proposals_.size() >= expected_ || now >= until_);
  }
  /// Returns the deadline for the next batch; nullopt if nothing is queued or a batch is in flight.
  std::optional<instant> due() const noexcept {
    if (under_way_ || proposals_.empty()) return std::nullopt;
    return until_;
  }

  /// Returns the oldest proposals, up to a total of `limit` bytes and `entries` entries, but at
  /// least one proposal. The spans are valid until the next `add`.
  command_batch front(std::size_t limit, std::uint64_t entries = ~std::uint64_t{0}) const noexcept {
    if (bytes_.size() <= limit && entries_ <= entries) {
      return {{proposals_.data(), proposals_.size()},
              {{bytes_.data(), bytes_.size()}, static_cast<std::uint32_t>(entries_)}};
    }
    command_batch batch;
    std::size_t n = 0;
    std::size_t bytes = 0;
    for (; n < proposals_.size(); ++n) {
      collected_proposal const& one = proposals_[n];
      if (n != 0 && (bytes + one.bytes > limit || batch.entries.entries + one.entries > entries))
        break;
      bytes += one.bytes;
      batch.entries.entries += one.entries;
    }
    batch.proposals = {proposals_.data(), n};
    batch.entries.bytes = {bytes_.data(), bytes};
    return batch;
  }
  /// Removes the batch returned by `front` from the queue.
  void drop(command_batch const& batch) noexcept {
    bytes_.drop_front(batch.entries.bytes.size());
    proposals_.drop_front(batch.proposals.size());
    entries_ -= batch.entries.entries;
  }

  /// Records that `proposals` proposals were appended to the log, ending at index `last`.
  void appended(std::size_t proposals, log_index last, instant now) noexcept {
    if (!under_way_) began_ = now;
    if (std::exchange(awaits_woken_, false) && now >= until_) ignore_woken();
    under_way_ = true;
    last_ = last;
    count_under_way_ += proposals;
  }
  /// Records that all entries up to `upto` have been applied and their requesters answered.
  void applied(log_index upto, instant now) noexcept {
    if (!under_way_ || upto < last_) return;
    under_way_ = false;
    expected_ = count_under_way_ + proposals_.size();
    until_ = now + std::min(delay_, choose_wait(now - began_));
    count_under_way_ = uncounted_woken_ = 0;
    if (batches_without_woken_ != 0) --batches_without_woken_;
  }
  void waiters_changed(detail::waiter_changes const& changes) noexcept {
    if (changes.has_watcher) ignore_woken();
    if (under_way_) return;
    awaits_woken_ |= changes.woken != 0 && counts_woken_;
    (counts_woken_ ? expected_ : uncounted_woken_) += changes.woken;
    std::size_t const uncounted = std::min(changes.held, uncounted_woken_);
    uncounted_woken_ -= uncounted;
    std::size_t const gone = std::min(changes.held - uncounted, expected_);
    expected_ -= gone;
    counts_woken_ |= gone != 0 && !proposals_.empty() && batches_without_woken_ == 0;
    min_count_after_long_wait_ -= std::min(gone, min_count_after_long_wait_);
  }
  /// While woken clients are awaited, a query is most likely that of the next waiter. The batch
  /// need not wait for its read round.
  void on_query() noexcept {
    if (!awaits_woken_ || expected_ == 0) return;
    --expected_;
    ++uncounted_woken_;
  }
  /// Stops waiting for the batch in flight. Called on a leadership change or at shutdown.
  void give_up() noexcept {
    under_way_ = false;
    expected_ = count_under_way_ = min_count_after_long_wait_ = 0;
  }

  /// Calls `each(who)` for every proposal; it may modify `who`.
  template <class Each>
  void for_each(Each&& each) {
    for (std::size_t i = 0; i < proposals_.size(); ++i) each(proposals_[i].who);
  }
  void clear() noexcept {
    bytes_.clear();
    proposals_.clear();
    entries_ = 0;
  }

 private:
  static constexpr duration least_wait = milliseconds(1);    // allows for clients under CPU load
  static constexpr duration client_time = microseconds(40);  // one answer plus the next request

  void ignore_woken() noexcept {
    counts_woken_ = false;
    batches_without_woken_ = 64;
  }

  duration choose_wait(duration took) noexcept {
    if (short_waits_ != 0) --short_waits_;
    if (count_under_way_ < min_count_after_long_wait_) short_waits_ = 8;
    duration const short_wait = std::max(least_wait, duration{took.ns / 4});
    duration const long_wait = std::min(took, duration{client_time.ns * count_under_way_});
    bool const is_long = short_waits_ == 0 && long_wait > short_wait;
    min_count_after_long_wait_ = is_long ? expected_ - count_under_way_ / 3 : 0;
    return is_long ? long_wait : short_wait;
  }

  array_queue<std::byte> bytes_;
  array_queue<collected_proposal> proposals_;
  std::uint64_t entries_ = 0;  // in `proposals_`
  std::size_t max_bytes_;
  duration delay_;
  bool batching_;
  std::size_t count_under_way_ = 0;            // proposals in flight
  std::size_t expected_ = 0;                   // queue length to wait for, until `until_`
  std::size_t min_count_after_long_wait_ = 0;  // proposals already queued + 2/3 of those answered
  std::uint32_t short_waits_ = 0;              // short waits left before retrying a long wait
  std::size_t uncounted_woken_ = 0;
  std::uint32_t batches_without_woken_ = 0;
  bool counts_woken_ = false;
  bool awaits_woken_ = false;  // for the next batch
  instant until_;
  instant began_;   // when the batch in flight was appended
  log_index last_;  // last index of the batch in flight
  bool under_way_ = false;
};

}  // namespace synod::inline SYNOD_ABI
