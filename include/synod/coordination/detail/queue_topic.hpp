// SPDX-License-Identifier: BSL-1.0
// The messages of one topic: their delivery to its groups, and their retention.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/queue_details.hpp"
#include "synod/coordination/detail/queue_group.hpp"
#include "synod/coordination/queue_calls.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What a message counts against byte limits. At least its encoded size in a response.
std::uint64_t queued_bytes(auto const& one) {
  return std::uint64_t{80} + one.key.size() + one.body.size();
}

/// What each group of a topic needs to index a message.
std::uint64_t index_bytes(auto const& one) {
  return std::uint64_t{32} + (one.key.empty() ? 0 : 64 + one.key.size());
}

/// Admits at least one item, and further ones up to a count and a size.
struct queue_page {
  std::uint64_t max_items;
  std::uint64_t max_bytes;
  std::uint64_t items = 0;
  std::uint64_t bytes = 0;

  SYNOD_LAZY bool admit(std::uint64_t size);
};

struct queue_record {
  std::string key{};
  std::string body{};
  instant produced_at{};
};

/// What version 1 of `queue_machine` adds to a topic, whose own layout is fixed.
struct queue_extras {
  std::uint64_t index_bytes = 0;  // of all records, for one group
  std::uint64_t drop_from = 0;  // retention has spared the earlier records, as they were in flight
  cow_map<std::uint64_t, bool> returned{};   // those of them whose delivery has ended since
  cow_map<std::uint64_t, instant> due_at{};  // records in no backlog yet
  cow_map<std::pair<std::uint64_t, std::uint64_t>, bool> schedule{};  // nanoseconds, then offset

  /// Returns whether the record was scheduled.
  SYNOD_LAZY bool unschedule(std::uint64_t offset);
};

/// What a change to a topic needs from its machine.
struct queue_scope {
  queue_receives& receives;
  queue_extras* extras;    // null: the rules of version 0 apply
  queue_details* details;  // null: those of version 0 or 1
  instant now;
};

/// How a delivery has failed.
struct queue_failure {
  coordination::failure_cause cause = coordination::failure_cause::unknown;  // unknown: no failure
  duration delay{};                                                          // as in a `nack`
  std::string_view reason{};
};

struct queue_topic {
  static constexpr std::uint64_t none = UINT64_MAX;

  coordination::topic_settings settings{};
  cow_map<std::uint64_t, queue_record> records{};
  std::map<std::string, queue_group> groups{};
  queue_backlog unread{};      // of all records; a new group copies it instead of scanning them
  std::uint64_t produced = 0;  // the last offset, including any that were skipped
  std::uint64_t bytes = 0;
  std::uint64_t dropped = 0;
  std::uint64_t sweep_from = none;  // records from here on may be acknowledged by all groups
  std::uint64_t scheduled = none;   // the machine's entry for `next_deadline`

  SYNOD_LAZY queue_record const& record(std::uint64_t offset) const;
  /// When the message was produced or, with a delay, is due.
  SYNOD_LAZY instant start_of(queue_details const* details, std::uint64_t offset) const;
  /// The groups whose indexes count against `max_bytes`.
  SYNOD_LAZY std::uint64_t charged_groups(queue_extras const* extras) const;
  SYNOD_LAZY std::uint64_t charged_bytes(queue_extras const* extras) const;
  /// Whether this group's acknowledgement would remove the record.
  SYNOD_LAZY bool is_freed_by(queue_group const& group, std::uint64_t offset, instant now) const;

  /// The messages that all groups have finished, and that are no longer stored.
  SYNOD_LAZY std::uint64_t missed(std::uint64_t skipped) const;
  SYNOD_LAZY void add_group(std::string const& name, std::uint64_t skipped);
  SYNOD_LAZY void erase_group(context const& in, queue_scope const& with, std::string const& name);
  SYNOD_LAZY std::uint64_t append(queue_scope const& with, coordination::outgoing const& one,
                                  duration delay);
  /// Gives ready messages to a receive that holds none.
  SYNOD_LAZY void assign(queue_scope const& with, queue_group& group, receive_id id,
                         std::uint64_t max_bytes) const;
  SYNOD_LAZY void acknowledge(queue_scope const& with, queue_group& group, std::uint64_t offset);
  /// Ends a delivery that failed, or a delay.
  SYNOD_LAZY void retry(queue_scope const& with, queue_group& group, std::uint64_t offset,
                        queue_failure const& failure) const;
  /// Ends a delivery without counting it.
  SYNOD_LAZY static void release(queue_scope const& with, queue_group& group, std::uint64_t offset,
                                 duration delay = {});
  /// For one group, or for all if it is null. Returns false if the record is spared.
  SYNOD_LAZY bool purge(queue_scope const& with, queue_group* group, std::uint64_t offset);

  SYNOD_LAZY std::uint64_t next_deadline(queue_scope const& with) const;
  /// Handles at most `budget` messages, and subtracts them from it.
  SYNOD_LAZY void expire(queue_scope const& with, std::uint64_t& budget);
  /// Drops the messages that passed `max_age` during a delivery which has now ended.
  SYNOD_LAZY void drop_overdue(queue_scope const& with);

  SYNOD_LAZY coordination::topic_statistics statistics(queue_extras const* extras,
                                                       std::uint64_t skipped) const;

 private:
  SYNOD_LAZY std::uint64_t batch_limit(std::uint64_t wanted, std::uint64_t failures) const;
  SYNOD_LAZY bool is_done(std::uint64_t offset, queue_group const* except = nullptr) const;
  SYNOD_LAZY bool is_in_flight(std::uint64_t offset) const;
  SYNOD_LAZY void bury(queue_scope const& with, queue_group& group, std::uint64_t offset,
                       std::uint64_t deliveries, queue_failure const& failure) const;
  /// Returns whether the record was not due yet.
  SYNOD_LAZY bool unschedule(queue_scope const& with, std::uint64_t offset) const;
  SYNOD_LAZY static void note_return(queue_scope const& with, std::uint64_t offset);
  SYNOD_LAZY void publish(std::string const& key, std::uint64_t offset);
  SYNOD_LAZY void finish(queue_scope const& with, queue_group& group, std::uint64_t offset);
  SYNOD_LAZY void erase(queue_scope const& with, std::uint64_t offset);
  SYNOD_LAZY void drop(queue_scope const& with, std::uint64_t offset);
  /// Drops the `oldest` record, or spares it.
  SYNOD_LAZY void drop_oldest(queue_scope const& with);
  SYNOD_LAZY void make_room(queue_scope const& with, std::uint64_t bytes_before);

  /// The next record for retention to look at.
  struct candidate {
    std::uint64_t offset = none;
    instant since{};
    bool is_next_offset = false;  // found through `drop_from`
  };
  SYNOD_LAZY candidate oldest(queue_scope const& with) const;
  SYNOD_LAZY std::uint64_t next_drop(queue_scope const& with) const;
  SYNOD_LAZY std::uint64_t next_sweep() const;
  SYNOD_LAZY static std::uint64_t next_publication(queue_extras const* extras);
  SYNOD_LAZY static std::uint64_t next_retry(queue_group const& group);
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_topic.ipp"
#endif
