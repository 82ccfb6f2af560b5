// SPDX-License-Identifier: BSL-1.0
// The calls to one group, and the search for its leader.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/protocol/mesh_frames.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class router_links {
 public:
  virtual shard_map const* map() const = 0;
  /// The connected node through which `target` is reached, usually itself; 0 if there is none.
  virtual node_id next_hop(node_id target) = 0;
  /// False if it was certainly not sent. The response may arrive before this returns.
  virtual bool send_call(node_id hop, call_record const&) = 0;
  /// This process's node, if its replica of the group accepts queries; otherwise 0.
  virtual node_id local_reader(group_id) const { return {}; }
  /// A request has missed the leader, so the map may be stale.
  virtual void on_miss() {}
  /// A call has ended as `shard_unavailable`.
  virtual void on_unavailable(group_id) = 0;

 protected:
  ~router_links() = default;
};

class shard_route {
 public:
  /// Request numbers start at random, so that a late response for an earlier route matches nothing.
  shard_route(group_id group, router_links& links, std::uint64_t seed)
      : calls(runtime::call_session_timeout, seconds(1), {.seed = seed | 1}),
        group_(group),
        links_(links),
        first_number_(seed >> 2) {}

  outstanding_calls calls;

  /// Whether all replicas were tried since the last response. A query that was not refused
  /// for a while is being held by a leader.
  bool is_unavailable() const noexcept {
    return misses_ > replicas_ && now_ - missed_at_ <= duration{2 * longest_pause.ns};
  }

  /// Whether recent calls have found no leader for at least `span`.
  bool is_cut_off(duration span, instant now) const noexcept {
    return misses_ > replicas_ && now - missed_at_ <= duration{2 * response_timeout.ns} &&
           missed_at_ - outage_start_ >= span;
  }

  /// Sends what is due, and returns when to call it again.
  std::optional<instant> poll(instant now) {
    now_ = now;
    if (proposals_ != 0 && now >= gives_up_at()) {
      abandon_if([](in_flight const& each) { return !each.is_query; });
    }
    hop_ = now < retry_at_ || !calls.waits() ? node_id{} : find_hop();
    // Queries in flight keep their order only at one replica.
    if (in_flight_.size() == proposals_ && calls.waits())
      reader_ = now < reads_locally_at_ ? node_id{} : links_.local_reader(group_);
    calls.send(*this, now);
    if (!calls.waits()) return std::nullopt;
    if (hop_ == node_id{}) calls.resume();  // `retry_at_` replaces its fixed pause
    instant const due = calls.next_deadline().value_or(now);
    if (hop_ == node_id{}) return std::min(due, retry_at_);
    return proposals_ == 0 ? due : std::min(due, gives_up_at());
  }

  void on_response(call_record const& response, instant now) {
    now_ = now;
    ticket const id{response.number - first_number_};
    auto const found = in_flight_.find(id);
    if (found == in_flight_.end()) return;
    in_flight const request = found->second;
    if (!request.is_query) heard_at_ = now;
    if (runtime::ends_request(response.what) || --found->second.remaining == 0) {
      proposals_ -= request.is_query ? 0 : 1;
      in_flight_.erase(found);
    }
    answer const received = answer_in(response);
    calls.on_answer(id, received);
    bool const is_busy = received.reason == refusal::overloaded;
    if (request.is_local && runtime::ends_request(response.what) && !is_busy &&
        reader_ != node_id{}) {
      reader_ = {};
      reads_locally_at_ = now + seconds(1);
      calls.resume();
    }
    if (request.attempt != attempt_ || request.is_local) return;
    if (!runtime::ends_request(response.what)) {
      misses_ = 0;
    } else if (response.what == outcome::unknown || response.reason != refusal::full) {
      miss({response.node});
    }
  }

  void on_disconnect(node_id hop, instant now) {
    now_ = now;
    abandon_if([hop](in_flight const& each) { return each.hop == hop; });
  }

  void close_sessions(instant now) {
    hop_ = target_ != node_id{} ? links_.next_hop(target_) : node_id{};
    if (hop_ != node_id{}) calls.close_sessions(*this, now);
  }
  /// Ends the pause between attempts. Returns whether there was one.
  bool retry_now() { return std::exchange(retry_at_, {}) > now_; }

  void set_leader(node_id leader) {
    retarget(leader);
    retry_at_ = {};
  }

  // --- for `outstanding_calls::send` ---

  void propose(ticket id, payload entries, flow_id flow) {
    send(call_verb::propose, id, entries.entries, entries.bytes, flow);
  }
  void query(ticket id, byte_view request, flow_id flow) {
    send(call_verb::query, id, 1, request, flow);
  }
  bool cancel_query(ticket id) {
    auto const found = in_flight_.find(id);
    if (found == in_flight_.end()) return true;
    links_.send_call(found->second.hop, {call_verb::cancel, group_, first_number_ + id.value,
                                         wire_node(found->second.target)});
    return true;
  }

 private:
  /// After this time without a response, proposals go to another replica.
  static constexpr duration response_timeout = seconds(2);
  static constexpr duration longest_pause = milliseconds(200);

  struct in_flight {
    node_id hop;
    node_id target;
    std::uint64_t attempt = 0;
    std::uint32_t remaining = 0;
    bool is_query = false;
    bool is_local = false;  // a query to this node's replica, which need not lead
  };

  void send(call_verb verb, ticket id, std::uint32_t count, byte_view bytes, flow_id flow) {
    bool const is_query = verb == call_verb::query;
    bool const is_local = is_query && reader_ != node_id{};
    node_id const hop = is_local ? reader_ : hop_;
    node_id const target = is_local ? reader_ : target_;
    if (hop == node_id{}) return calls.on_answer(id, refused(refusal::not_leader));
    if (!is_query && proposals_++ == 0) {
      heard_at_ = now_;
      largest_proposal_ = 0;
    }
    if (!is_query) largest_proposal_ = std::max(largest_proposal_, bytes.size());
    in_flight_.emplace_hint(in_flight_.end(), id,
                            in_flight{hop, target, attempt_, count, is_query, is_local});
    std::uint64_t const number = first_number_ + id.value;
    if (links_.send_call(hop,
                         in_flow(flow, {verb, group_, number, wire_node(target), count, bytes})))
      return;
    on_response(response_record(group_, number, refused(refusal::overloaded)), now_);
  }

  instant gives_up_at() const noexcept {
    return heard_at_ + response_timeout + detail::time_to_transfer(largest_proposal_);
  }
  /// The outcome of these requests is unknown.
  template <class Predicate>
  void abandon_if(Predicate is_lost) {
    answer const lost = answer{};
    for (auto at = in_flight_.begin(); at != in_flight_.end();) {
      auto const current = at++;
      if (is_lost(current->second))
        on_response(response_record(group_, first_number_ + current->first.value, lost), now_);
    }
  }

  node_id find_hop() {
    if (target_ == node_id{}) target_ = next_replica();
    while (retry_at_ <= now_) {
      node_id const hop = links_.next_hop(target_);
      if (hop != node_id{}) return hop;
      miss({});
    }
    return {};
  }

  // Independent of hints, so that a cycle of stale hints cannot hide a replica.
  node_id next_replica() {
    std::vector<node_id> const nodes = links_.map()->nodes_of(group_);
    replicas_ = nodes.size();
    if (nodes[cursor_ % replicas_] == target_) ++cursor_;
    return nodes[cursor_++ % replicas_];
  }

  /// After each round of attempts it pauses for an eighth of the outage so far.
  void miss(node_id hint) {
    if (now_ - missed_at_ > duration{2 * response_timeout.ns}) misses_ = 0;
    if (misses_++ == 0) outage_start_ = now_;
    missed_at_ = now_;
    follows_hint_ = !follows_hint_ && hint != node_id{} && hint != target_;
    retarget(follows_hint_ ? hint : next_replica());
    if (misses_ % (replicas_ + 1) == 0)
      retry_at_ = now_ + std::clamp(duration{(now_ - outage_start_).ns / 8}, milliseconds(5),
                                    longest_pause);
    links_.on_miss();
  }

  void retarget(node_id target) {
    target_ = target;
    hop_ = {};
    ++attempt_;
    calls.resume();
  }

  group_id group_;
  router_links& links_;
  std::uint64_t first_number_;
  std::map<ticket, in_flight> in_flight_;
  std::size_t proposals_ = 0;         // in flight
  std::size_t largest_proposal_ = 0;  // since none was in flight
  node_id target_;                    // the presumed leader
  node_id hop_;                       // 0: nothing is sent before the next `poll`
  node_id reader_;                    // 0: queries go to `target_`
  instant reads_locally_at_;
  std::uint64_t attempt_ = 0;
  std::size_t replicas_ = 1;
  std::size_t cursor_ = 0;
  std::size_t misses_ = 0;
  bool follows_hint_ = false;
  instant now_;
  instant heard_at_;
  instant outage_start_;
  instant missed_at_;
  instant retry_at_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
