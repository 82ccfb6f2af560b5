// SPDX-License-Identifier: BSL-1.0
// A connection that batches the calls of all groups into few frames.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/node/peer_links.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/protocol/mesh_frames.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/runtime/wire/single_line.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A link that is silent for `silence` closes.
inline adapters::peer_options mesh_link_options(duration silence, adapters::encryption* tls,
                                                std::uint64_t seed,
                                                std::uint64_t snapshot_rate = 0) {
  adapters::peer_options options;
  options.seed = seed;
  options.max_frame_bytes = max_peer_frame_bytes + 1;
  options.max_queue_bytes = std::size_t{32} << 20;
  options.keep_alive = duration{silence.ns / 4};
  options.silence = silence;
  options.encryption = tls;
  options.snapshot_bytes_per_second = snapshot_rate;
  return options;
}

inline constexpr duration client_silence = seconds(2);

inline std::string node_text(node_id node) { return "node " + std::to_string(node.value); }

class event_log {
 public:
  event_log(runtime::alarm_queue& node, std::function<void(std::string_view)> events)
      : node_(node), events_(std::move(events)) {}

  void report(std::string const& event) const {
    if (events_) events_(runtime::single_line(event));
  }
  /// At most once a minute.
  void report_recurring(std::string const& event) {
    if (recent_.is_due({}, event, node_.now())) report(event);
  }
  void report_unavailable(group_id group) {
    report_recurring(group_label(group) + " is unavailable: no leader has responded");
  }

 private:
  runtime::alarm_queue& node_;
  std::function<void(std::string_view)> events_;
  runtime::report_once recent_;
};

/// Loses no call or notice while it is open. If the other side stops reading, the link fails.
/// It is the `attachment` of its `peer_link`.
class mesh_link {
 public:
  using frame_kind = runtime::frame_kind;
  using lane = runtime::lane;
  using link_stage = runtime::link_stage;

  mesh_link(runtime::alarm_queue& node, runtime::peer_link& link, runtime::peer_links& links)
      : node_(node), link_(&link), links_(links), flush_(node, [this] { flush(); }) {}

  mesh_hello hello;  ///< of the other side

  /// Null for null.
  static mesh_link* of(runtime::peer_link const* link) noexcept {
    return link != nullptr ? static_cast<mesh_link*>(link->attachment.get()) : nullptr;
  }

  runtime::peer_link& raw() const noexcept { return *link_; }
  bool is_open() const noexcept { return link_->stage == link_stage::open; }

  void send_hello(mesh_hello const& ours) { link_->send(2, frame_kind::hello, hello_bytes(ours)); }

  void send_notice(mesh_notice const& notice) {
    if (link_->send(2, frame_kind::ready, mesh_bytes(notice))) return;
    has_overflowed_ = true;
    flush_.set({});
  }

  /// False: there is no room for another request. Responses and cancellations are always taken.
  bool send_call(call_record const& record) {
    bool const is_request = record.verb == call_verb::propose || record.verb == call_verb::query;
    if (is_urgent(record) &&
        link_->send_in(lane::control, 2, frame_kind::forwarded, mesh_bytes(record)))
      return true;
    if (is_request && (is_congested() || link_->is_congested(lane::requests))) return false;
    has_overflowed_ |= queued_bytes_ > max_queued_bytes || link_->is_over_account();
    if (batches_.empty()) flush_.set({});
    if (has_overflowed_) return true;
    if (batches_.empty() || batches_.back().size() >= batch_bytes) batches_.emplace_back();
    machine::detail::append(batches_.back(), record);
    queued_bytes_ += encoded_size(record);
    link_->set_attached_bytes(queued_bytes_);
    return true;
  }
  bool is_congested() const noexcept { return queued_bytes_ > max_queued_bytes / 16; }

  /// The link ends once the other side has read the reason.
  void reject(adapters::peer_refusal const& why) {
    send_batches();
    runtime::peer_links::reject(*link_, why);
  }

  /// Sends the batched calls first.
  static void stop_all(runtime::peer_links& links) {
    links.for_each([](node_id, runtime::peer_link& link) { of(&link)->send_batches(); });
    links.stop();
  }

 private:
  static constexpr std::size_t batch_bytes = std::size_t{256} << 10;
  static constexpr std::size_t max_queued_bytes = std::size_t{128} << 20;

  // Calls fill at most half of the link's queue, which leaves room for consensus messages.
  void send_batches() {
    while (!batches_.empty() &&
           link_->send_in(lane::requests, 1, frame_kind::forwarded, batches_.front())) {
      queued_bytes_ -= batches_.front().size();
      batches_.pop_front();
      link_->set_attached_bytes(queued_bytes_);
    }
  }

  void flush() {
    if (!is_open()) return;
    if (has_overflowed_) {
      link_->count_eviction();
      return links_.fail(*link_, "it does not read what is sent to it");
    }
    send_batches();
    if (!batches_.empty()) flush_.set(node_.now() + milliseconds(2));
  }

  runtime::alarm_queue& node_;
  runtime::peer_link* link_;
  runtime::peer_links& links_;
  std::list<std::vector<std::byte>> batches_;
  std::size_t queued_bytes_ = 0;
  bool has_overflowed_ = false;
  runtime::alarm_queue::alarm flush_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
