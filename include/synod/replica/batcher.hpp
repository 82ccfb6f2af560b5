// SPDX-License-Identifier: BSL-1.0
// Group commit: commands that come while a batch is being written go into the log with the next.
//
// A disk takes milliseconds to make a write durable, however much is in it. So a leader has one
// batch under way, and what comes meanwhile is collected for the next. When a batch is committed,
// its clients ask again within microseconds; a next batch that left without them would split the
// clients into two groups that wait for each other. So it waits until as many commands are there
// as were just answered, besides those that waited already, but not for long: a millisecond or, if
// that is more, a quarter of the time that the last batch took, so that a slow disk waits for
// clients that are further away.
//
// To answer hundreds of clients and to hear them again takes longer than that. They get a long
// wait: `client_time` for each, at most the time of the last batch. It does not pay for clients
// that send at a steady rate without waiting for answers. So if fewer than two thirds of the
// answered come back during a long wait, the next eight waits are short. No wait is longer than
// `batch_delay`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/array_queue.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/options.hpp"

namespace synod::inline SYNOD_ABI {

/// A proposal whose entries have no place in a log yet.
struct collected_proposal {
  requester who;
  std::uint32_t entries = 0;
  std::size_t bytes = 0;  ///< framed
};

/// Proposals that go to the core as one, and their entries, one after another.
struct command_batch {
  std::span<collected_proposal const> proposals;
  payload entries;
};

/// Proposals are counted, not their entries: a proposal is a client that waits.
class batcher {
 public:
  explicit batcher(replica_options const& o) noexcept
      : max_bytes_(o.max_waiting_bytes), delay_(o.batch_delay), batching_(o.batching) {}

  bool empty() const noexcept { return proposals_.empty(); }
  /// Whether appended entries are not yet applied, and the last of them.
  bool under_way() const noexcept { return under_way_; }
  log_index last() const noexcept { return last_; }

  /// Until when clients that were answered are waited for; in the past if none are.
  instant waits_until() const noexcept { return batching_ && expected_ > 1 ? until_ : instant{}; }
  /// Whether a proposal may go to the core at once: batching is off, or no batch is under way or
  /// being collected.
  bool may_bypass(instant now) const noexcept {
    return !batching_ ||
           (!under_way_ && SYNOD_MUTANT(batch_is_overtaken, proposals_.empty(), true) &&
            now >= waits_until());
  }
  /// Collects a proposal. False, and without effect, if that would be too much.
  bool add(requester const& who, payload entries) {
    std::size_t const bytes = entries.bytes.size();
    if (max_bytes_ - bytes_.size() < bytes || max_bytes_ < bytes) return false;
    bytes_.append(entries.bytes.data(), bytes);
    collected_proposal& added = proposals_.extend();
    added.who = who;
    added.entries = entries.entries;
    added.bytes = bytes;
    return true;
  }

  /// Whether what is collected is to be proposed now.
  bool ready(instant now) const noexcept {
    return !under_way_ && !proposals_.empty() &&
           (proposals_.size() >= expected_ ||
            SYNOD_MUTANT(batch_waits_for_all, now >= until_, false));
  }
  /// When the collected batch goes at the latest; empty if there is none, or one is under way.
  std::optional<instant> due() const noexcept {
    if (SYNOD_MUTANT(batch_has_no_deadline, under_way_ || proposals_.empty(), true))
      return std::nullopt;
    return until_;
  }

  /// The oldest proposals, of at most `limit` bytes and `entries` entries together, but at least
  /// one. The spans are valid until the next `add`.
  command_batch front(std::size_t limit, std::uint64_t entries = ~std::uint64_t{0}) const noexcept {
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
  /// Forgets what `front` gave.
  void drop(command_batch const& batch) noexcept {
    bytes_.drop_front(batch.entries.bytes.size());
    proposals_.drop_front(batch.proposals.size());
  }

  /// This many proposals have their places in the log, up to `last`.
  void appended(std::size_t proposals, log_index last, instant now) noexcept {
    if (!under_way_) began_ = now;
    under_way_ = true;
    last_ = last;
    count_under_way_ += proposals;
  }
  /// Everything up to `upto` is applied, and whoever asked for it was answered.
  void applied(log_index upto, instant now) noexcept {
    if (!under_way_ || upto < last_) return;
    under_way_ = false;
    expected_ = count_under_way_ + proposals_.size();
    until_ = now + std::min(delay_, choose_wait(now - began_));
    count_under_way_ = 0;
  }
  /// Stops waiting for the batch under way: the leadership changed, or the node ends.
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
  }

 private:
  static constexpr duration least_wait = milliseconds(1);    // clients on a loaded computer need it
  static constexpr duration client_time = microseconds(40);  // to answer one, and to hear it again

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
  std::size_t max_bytes_;
  duration delay_;
  bool batching_;
  std::size_t count_under_way_ = 0;            // proposals under way
  std::size_t expected_ = 0;                   // proposals that are waited for, until `until_`
  std::size_t min_count_after_long_wait_ = 0;  // those that waited, and 2/3 of the answered
  std::uint32_t short_waits_ = 0;              // before a long one is tried again
  instant until_;
  instant began_;   // of the batch under way
  log_index last_;  // of what is under way
  bool under_way_ = false;
};

}  // namespace synod::inline SYNOD_ABI
