// SPDX-License-Identifier: BSL-1.0
// Serves a backup from states that this node has frozen, while their replicas go on.
//
// A client locks all shards, pins each, and unlocks them. One child process or one set of copies
// covers all shards that are locked here, and only one shard is encoded at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/shard/backup/backup_records.hpp"
#include "synod/runtime/shard/base/frozen_states.hpp"
#include "synod/runtime/shard/machine/shard_state.hpp"
#include "synod/runtime/shard/node/shard_host.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class image_server {
 public:
  /// The references outlive this object.
  image_server(runtime::alarm_queue& node, shard_host const& host,
               background_workers const& workers)
      : node_(node), host_(host), workers_(workers) {}

  /// Whether the query is one for an `image_server`.
  bool is_image_request(group_id shard, byte_view query) const {
    if (query.size() != request_bytes_ || shard == metadata_group) return false;
    auto const decoded = decode<data_request>(query);
    return decoded && std::holds_alternative<pinned_image>(*decoded);
  }
  /// Returns the response, or nothing if the query is for the replica.
  std::optional<byte_string> serve(group_id shard, byte_view query) {
    if (query.size() != request_bytes_ || shard == metadata_group) return std::nullopt;
    auto const decoded = decode<data_request>(query);
    auto const* const request = decoded ? std::get_if<pinned_image>(&*decoded) : nullptr;
    if (request == nullptr) return std::nullopt;
    if (request->step == image_step::release) {
      release(images_.find(request->image));
      return status_bytes(call_status::done);
    }
    if (request->step == image_step::pin) {
      if (host_.leads(shard) && host_.state(shard).awaits_restore())
        return status_bytes(call_status::shard_unavailable);
      pin(shard, *request);
    }
    auto const found = images_.find(request->image);
    if (found == images_.end() || !found->second.shards.contains(shard)) {
      if (!host_.leads(shard)) return std::nullopt;
      return status_bytes(request->step == image_step::pin ? call_status::conflict
                                                           : call_status::not_found);
    }
    image& held = found->second;
    held.deadline = node_.now() + held.ttl;
    expiry_.set(held.deadline);
    pinned_shard& one = held.shards.at(shard);
    if (one.has_failed) return status_bytes(call_status::not_found);
    if (request->step == image_step::read) return read(held, shard, request->offset);
    measure(one);
    if (request->step == image_step::pin) return status_bytes(call_status::done);
    if (!one.bytes) return status_bytes(call_status::busy);
    return *one.bytes > one.max_bytes ? status_bytes(call_status::value_too_large)
                                      : to_bytes(true, *one.bytes);
  }
  std::size_t size() const noexcept { return images_.size(); }
  void stop() {
    images_.clear();
    expiry_.cancel();
  }

 private:
  using frozen = frozen_states<group_machine>;

  struct pinned_shard {
    std::shared_ptr<frozen> source;
    std::size_t place = 0;
    image_header header;
    std::uint64_t max_bytes = 0;
    std::optional<std::uint64_t> bytes{};
    bool is_measuring = false;
    bool has_failed = false;
  };
  struct image {
    std::map<group_id, pinned_shard> shards;
    std::optional<group_id> encoded_shard;
    byte_string encoded;  // empty until it is ready
    duration ttl;
    instant deadline;
  };

  static shard_machine const& contents_of(group_machine const& state) {
    return static_cast<shard_state const&>(state.state()).contents();
  }
  /// Without the transactions that a partial backup has passed. `copy` keeps the result alive.
  static any_machine const& settled(group_machine const& state,
                                    std::optional<shard_machine>& copy) {
    for (auto const& [id, open] :
         static_cast<shard_state const&>(state.state()).transactions().open) {
      if (open.prepared.empty()) continue;
      (copy ? *copy : copy.emplace(contents_of(state))).finish({}, id, open.prepared, false);
    }
    return (copy ? *copy : contents_of(state)).user();
  }
  static byte_string size_of(group_machine const& state) {
    std::optional<shard_machine> copy;
    return to_bytes(std::uint64_t{encoded_size(image_header{}) +
                                  shard_versions::saved_size(settled(state, copy))});
  }
  /// With room for the header.
  static byte_string image_of(group_machine const& state) {
    byte_string bytes = to_bytes(image_header{});
    std::optional<shard_machine> copy;
    shard_versions::save(settled(state, copy), bytes);
    return bytes;
  }
  static byte_string status_bytes(call_status status) {
    byte_string bytes(3);
    bytes.resize(write_status(status, bytes));
    return bytes;
  }

  /// Null unless the replica's state is locked by the transaction. Then it is the state of the
  /// backup, even on a follower.
  shard_replica const* locked_replica(group_id shard, transaction id) const {
    shard_replica const* const group = shard != metadata_group ? host_.replica(shard) : nullptr;
    bool const is_locked =
        group != nullptr && static_cast<shard_state const&>(group->state()).is_locked_by(id);
    return is_locked ? group : nullptr;
  }
  void pin(group_id shard, pinned_image const& request) {
    shard_replica const* const first = locked_replica(shard, request.id);
    if (first == nullptr) return;
    transaction_limits const& limits =
        contents_of(first->replica().machine().inner()).config().limits;
    if (!images_.contains(request.image) && !images_.empty() &&
        images_.size() >= limits.max_images) {
      release(std::min_element(images_.begin(), images_.end(), [](auto const& a, auto const& b) {
        return a.second.deadline < b.second.deadline;
      }));
    }
    image& held = images_[request.image];
    held.ttl = std::min<duration>(limits.image_ttl, seconds(request.offset));
    if (held.shards.contains(shard)) return;

    std::vector<group_machine const*> states;
    std::vector<pinned_shard*> added;
    for (group_id const id : host_.groups()) {
      shard_replica const* const group = locked_replica(id, request.id);
      if (group == nullptr || held.shards.contains(id)) continue;
      group_sessions const& state = group->replica().machine();
      shard_machine const& contents = contents_of(state.inner());
      log_index const index{group->replica().applied().value +
                            group_sessions::history_access::of(state).index_offset};
      held.shards[id] = {nullptr, states.size(), contents.header_at({index, state.now(), {}}),
                         contents.config().limits.max_image_bytes};
      states.push_back(&state.inner());
      added.push_back(&held.shards[id]);
    }
    auto const source =
        std::make_shared<frozen>(workers_, std::move(states), first->state().can_freeze());
    for (pinned_shard* const each : added) each->source = source;
  }
  static void measure(pinned_shard& one) {
    if (std::exchange(one.is_measuring, true)) return;
    one.source->run<&size_of>(one.place, [&one](std::optional<byte_string> const& size) {
      one.has_failed = !size;
      if (size) one.bytes = decode<std::uint64_t>(*size).value();
    });
  }
  static byte_string read(image& held, group_id shard, std::uint64_t offset) {
    if (std::exchange(held.encoded_shard, shard) != shard) {
      held.encoded = byte_string{};
      pinned_shard& one = held.shards.at(shard);
      one.source->run<&image_of>(one.place, [&held, &one, shard](std::optional<byte_string> bytes) {
        one.has_failed = !bytes;
        if (!bytes || held.encoded_shard != shard) return;
        (void)encode(one.header, *bytes);
        held.encoded = *std::move(bytes);
      });
    }
    if (held.encoded.empty()) return status_bytes(call_status::busy);
    if (offset > held.encoded.size()) return status_bytes(call_status::invalid_argument);
    auto const count = static_cast<std::size_t>(chunk_size(held.encoded.size(), offset));
    return to_bytes(true, byte_view{held.encoded}.subspan(static_cast<std::size_t>(offset), count));
  }

  void release(std::map<std::uint64_t, image>::iterator at) {
    if (at == images_.end()) return;
    for (auto const& each : at->second.shards) each.second.source->release();
    images_.erase(at);
    if (images_.empty()) expiry_.cancel();
  }
  void expire() {
    for (auto at = images_.begin(); at != images_.end();) {
      auto const current = at++;
      current->second.deadline <= node_.now() ? release(current)
                                              : expiry_.set(current->second.deadline);
    }
  }

  runtime::alarm_queue& node_;
  shard_host const& host_;
  background_workers const& workers_;
  std::size_t request_bytes_ = request_bytes(pinned_image{}).size();
  std::map<std::uint64_t, image> images_;
  runtime::alarm_queue::alarm expiry_{node_, [this] { expire(); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
