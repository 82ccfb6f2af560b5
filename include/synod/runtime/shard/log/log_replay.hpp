// SPDX-License-Identifier: BSL-1.0
// Rebuilds all groups from the batches of the shared log.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/runtime/shard/log/group_contents.hpp"
#include "synod/runtime/shard/log/log_format.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The oldest batches may hold frames of a group whose beginning has been discarded. They are
/// skipped: a later frame creates, erases or copies that group.
class log_replay {
 public:
  struct stored_group {
    node_id replica;
    log_anchor anchor;                         ///< batch 0: only skipped frames so far
    std::unique_ptr<group_contents> contents;  ///< null for a tombstone
  };

  node_contents node;
  std::map<group_id, stored_group> groups;
  log_anchor end{1, 0};

  /// Errors: `corrupt`; `bad_input` for a newer format, whose version is the place.
  error add(std::uint64_t number, byte_view batch, std::size_t padding) {
    auto const version = batch.empty() ? 0u : std::to_integer<unsigned>(batch[0]);
    if (version > shared_log_version) return {errc::bad_input, "the format is too new", version};
    end.batch = number;
    auto const visit = [&](log_frame_head const& head, byte_view body) {
      return apply(head, body);
    };
    if (version == 0 || !read_log_frames(batch.subspan(1), visit)) {
      return {errc::corrupt, "invalid records in batch", number};
    }
    end = {number + 1, end.position + batch.size() + padding};
    return {};
  }
  error finish() const {
    if (end.batch != 1 && node.anchor.batch == 0) {
      return {errc::corrupt, "no boot count before batch", end.batch};
    }
    for (auto const& [id, group] : groups) {
      if (group.anchor.batch == 0) return {errc::corrupt, "missing records of group", id};
    }
    return {};
  }

 private:
  static bool apply_records(auto& target, byte_view body) {
    return wal::read_records(body, [&](auto const& record) { return target.apply(record); });
  }

  bool apply(log_frame_head const& head, byte_view body) {
    switch (head.kind) {
      case log_frame_kind::node_image: node.anchor = end; return apply_records(node, body);
      case log_frame_kind::node_change: return apply_records(node, body);
      case log_frame_kind::create:
        groups[head.group] = {head.replica, end, std::make_unique<group_contents>()};
        return body.empty();
      case log_frame_kind::tombstone:
        groups[head.group] = {head.replica, end, nullptr};
        return body.empty();
      case log_frame_kind::change: return change(groups[head.group], head, body);
      case log_frame_kind::copy_begin: return begin_copy(head, body);
      case log_frame_kind::copy_part:
      case log_frame_kind::copy_end: return continue_copy(head, body);
    }
    return false;
  }
  static bool change(stored_group& group, log_frame_head const& head, byte_view body) {
    if (group.anchor.batch == 0) return true;
    return group.contents && group.replica == head.replica && apply_records(*group.contents, body);
  }
  bool begin_copy(log_frame_head const& head, byte_view body) {
    copied_group_ = head.group;
    copy_ = {head.replica, end, nullptr};
    bool const valid = wal::read_records(body, [&]<class Record>(Record const& r) {
      if constexpr (std::same_as<Record, wal::base_record>) {
        copy_.contents = std::make_unique<group_contents>(r);
        return r.at.index.value <= max_index;
      } else {
        return false;
      }
    });
    return valid && copy_.contents;
  }
  bool continue_copy(log_frame_head const& head, byte_view body) {
    stored_group& group = groups[head.group];
    if (!copied_group_) return true;
    if (copied_group_ != head.group || !change(copy_, head, body)) return false;
    if (head.kind == log_frame_kind::copy_end) group = std::move(copy_);
    return true;
  }

  std::optional<group_id> copied_group_;
  stored_group copy_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
