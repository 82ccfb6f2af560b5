// SPDX-License-Identifier: BSL-1.0
// A watch's position in the store's history, from which it reads whole revisions.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

#include "apps/etcd/key_values.hpp"

namespace synod_etcd::watching {

using synod::coordination::store_machine;

class cursor {
 public:
  cursor(pb::WatchCreateRequest const& request, store_machine const& store)
      : keys_{request.key().empty() ? std::string(1, '\0') : request.key(), request.range_end()},
        created_(store.data.revision()),
        next_(request.start_revision() != 0 ? request.start_revision() : created_ + 1),
        previous_after_(request.prev_kv() ? store.compacted.revision : INT64_MAX) {
    for (int const filter : request.filters()) {
      no_put_ |= filter == pb::WatchCreateRequest::NOPUT;
      no_delete_ |= filter == pb::WatchCreateRequest::NODELETE;
    }
  }

  mvcc::key_range const& keys() const noexcept { return keys_; }
  /// The first revision that has not been read.
  std::int64_t next() const noexcept { return next_; }
  void skip_to(std::int64_t revision) noexcept { next_ = std::max(next_, revision); }
  /// Whether it is still reading what happened before its creation.
  bool is_replaying() const noexcept { return next_ <= created_; }
  bool passes_filters(mvcc::logged_change const& change) const noexcept {
    return !(change.growth < 0 ? no_delete_ : no_put_);
  }
  /// Whether events or previous values that it needs have been removed.
  bool is_lost(store_machine const& store) const noexcept {
    std::int64_t const oldest = store.compacted.retained;
    return next_ < oldest || (next_ == oldest && next_ > previous_after_) ||
           next_ <= store.imported_revision;
  }

  /// Adds the events of one response, if it finds any in a bounded search. As in etcd, that is one
  /// revision, or a batch while replaying. Returns false if one revision exceeds `max_bytes`.
  bool read(mvcc::versions const& data, std::uint64_t max_bytes, pb::WatchResponse& out) {
    std::size_t revisions = is_replaying() ? max_batch_revisions : 1;
    std::uint64_t bytes = 0;
    search from{data, data.log.lower_bound({next_})};
    for (; seek(from) && revisions != 0 && bytes < std::min(max_batch_bytes, max_bytes);
         --revisions) {
      int const before = out.events_size();
      std::uint64_t const limit = before == 0 ? max_bytes : std::min(max_batch_bytes, max_bytes);
      if (read_revision(from, bytes, limit, out)) continue;
      out.mutable_events()->DeleteSubrange(before, out.events_size() - before);
      return before != 0;
    }
    return true;
  }

 private:
  static constexpr std::size_t max_batch_revisions = 1000;
  /// Most gRPC libraries reject a message above 4 MiB by default.
  static constexpr std::uint64_t max_batch_bytes = (4 << 20) - 1024;
  static constexpr std::size_t max_misses = 65536;

  struct search {
    mvcc::versions const& data;
    decltype(mvcc::versions::log)::const_iterator at;
    std::size_t misses = 0;
  };

  bool matches(mvcc::logged_change const& change) const noexcept {
    return keys_.contains(change.key.view()) && passes_filters(change);
  }
  /// Advances to the next event. Returns false at the end of the history or of the search.
  bool seek(search& from) {
    for (std::size_t run = 1; from.at != from.data.log.end(); ++run) {
      next_ = from.at->first.revision;
      if (matches(from.at->second)) return true;
      if (++from.misses > max_misses && from.at->first.index == 0) return false;
      if (run >= 16 && std::has_single_bit(run) && skip_by_key(from, run / 4)) continue;
      ++from.at;
    }
    skip_to(from.data.next.revision);
    return false;
  }
  /// Jumps to the next change in the range, unless finding it takes more than `lookups`.
  bool skip_by_key(search& from, std::size_t lookups) const {
    auto const& data = from.data;
    mvcc::store_position const start{from.at->first.revision, from.at->first.index + 1};
    mvcc::store_position first = data.next;
    auto at = data.seek_undo(keys_.key, start);
    while (at != data.undo.end() && keys_.ends_after(mvcc::key_text(at->first))) {
      if (lookups-- == 0) return false;
      auto const& [key, position] = at->first;
      if (position >= start) first = std::min(first, position);
      at = data.seek_undo(key.view(), position < start ? start : data.next);
    }
    from.at = data.log.lower_bound(first);
    return true;
  }
  bool read_revision(search& from, std::uint64_t& bytes, std::uint64_t max_bytes,
                     pb::WatchResponse& out) const {
    for (; from.at != from.data.log.end() && from.at->first.revision == next_; ++from.at) {
      if (!matches(from.at->second)) continue;
      auto found = from.data.event_at(from.at->first, from.at->second, next_ > previous_after_);
      pb::Event& event = *out.add_events();
      event.set_type(found.is_delete() ? pb::Event::DELETE : pb::Event::PUT);
      move_item(found.item, *event.mutable_kv());
      if (found.previous) move_item(*found.previous, *event.mutable_prev_kv());
      bytes += mvcc::item_overhead + event.ByteSizeLong();
      if (bytes > max_bytes) return false;
    }
    return true;
  }

  mvcc::key_range keys_;
  std::int64_t created_;
  std::int64_t next_;
  std::int64_t previous_after_;  // only later events have previous values
  bool no_put_ = false;
  bool no_delete_ = false;
};

}  // namespace synod_etcd::watching
