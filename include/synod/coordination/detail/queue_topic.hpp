// SPDX-License-Identifier: BSL-1.0
// The messages of one topic: their delivery to its groups, and their retention.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/any_duration.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/queue_group.hpp"
#include "synod/coordination/queue_calls.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What a message counts against byte limits. At least its encoded size in a response.
std::uint64_t queued_bytes(auto const& one) {
  return std::uint64_t{80} + one.key.size() + one.body.size();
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
  SYNOD_LAZY bool exceeds(coordination::topic_settings const& limits) const;
  /// Whether this group's acknowledgement would remove the record.
  SYNOD_LAZY bool is_freed_by(queue_group const& group, std::uint64_t offset, instant now) const;

  SYNOD_LAZY void add_group(std::string const& name, std::uint64_t skipped);
  SYNOD_LAZY std::uint64_t append(queue_receives& receives, coordination::outgoing const& one,
                                  instant now);
  /// Gives ready messages to a receive that holds none.
  SYNOD_LAZY void assign(queue_receives& receives, queue_group& group, receive_id id,
                         std::uint64_t max_bytes, instant now) const;
  SYNOD_LAZY void acknowledge(queue_receives& receives, queue_group& group, std::uint64_t offset,
                              instant now);
  /// Ends a delivery that failed, or a delay.
  SYNOD_LAZY void retry(queue_receives& receives, queue_group& group, std::uint64_t offset,
                        instant now, duration delay = {}, bool dead_letter = false) const;

  SYNOD_LAZY std::uint64_t next_deadline() const;
  /// Handles at most `budget` messages, and subtracts them from it.
  SYNOD_LAZY void expire(queue_receives& receives, instant now, std::uint64_t& budget);

  SYNOD_LAZY coordination::topic_statistics statistics(std::uint64_t skipped) const;

 private:
  SYNOD_LAZY bool is_done(std::uint64_t offset, queue_group const* except = nullptr) const;
  SYNOD_LAZY void erase(std::uint64_t offset);
  SYNOD_LAZY void drop_first(queue_receives& receives);

  SYNOD_LAZY std::uint64_t next_drop() const;
  SYNOD_LAZY std::uint64_t next_sweep() const;
  SYNOD_LAZY static std::uint64_t next_retry(queue_group const& group);
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_topic.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
