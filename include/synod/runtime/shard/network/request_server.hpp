// SPDX-License-Identifier: BSL-1.0
// Passes requests to the local groups, or relays them for a client that cannot reach the leader.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/node/client_guard.hpp"
#include "synod/runtime/shard/base/node_view.hpp"
#include "synod/runtime/shard/network/shard_access.hpp"
#include "synod/runtime/shard/protocol/mesh_frames.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The sender of a request: a node's ID, or a higher number for a client's connection.
using origin_id = std::uint64_t;
inline constexpr origin_id last_node_origin = UINT32_MAX;

/// Set in the numbers of relayed requests, and never in those of a router.
inline constexpr std::uint64_t relayed_bit = std::uint64_t{1} << 63;

class server_links {
 public:
  virtual bool may_serve() const = 0;
  virtual bool is_congested(origin_id) const = 0;
  virtual bool is_backed_up_for(origin_id, std::size_t response_bytes) const = 0;
  /// False if it was certainly not sent.
  virtual bool transmit(origin_id to, call_record const&) = 0;

 protected:
  ~server_links() = default;
};

/// A router sends only session commands. In particular, only a leader may advance the time.
inline bool is_valid_request(call_record const& request) {
  if (request.bytes.size() > max_peer_frame_bytes / 2) return false;
  if (request.verb == call_verb::query) return request.count == 1;
  if (request.verb != call_verb::propose) return request.verb == call_verb::cancel;
  auto const entries = parse_payload(request.bytes);
  if (!entries || entries->entries == 0 || entries->entries != request.count) return false;
  for (payload_reader each{*entries}; !each.done();) {
    using machine::session_verb;
    byte_view const entry = each.next();
    if (entry.empty()) return false;
    auto const verb = static_cast<machine::session_verb>(entry.front());
    if (verb != machine::session_verb::open && verb != machine::session_verb::request &&
        verb != machine::session_verb::close && verb != machine::session_verb::set_limit)
      return false;
  }
  return true;
}

class request_server {
 public:
  using client_ptr = std::shared_ptr<runtime::client_identity>;

  /// Holds ten times `max_calls` requests, and twice that if the excess are proposals. Further
  /// ones are refused, and their senders retry.
  request_server(node_id self, std::size_t max_calls, network_host& host, server_links& links,
                 runtime::node_driver const& clock)
      : self_(self), max_calls_(max_calls), host_(host), links_(links), requests_(clock) {}

  std::size_t size() const noexcept { return requests_.size(); }
  std::uint64_t relayed() const noexcept { return relayed_; }
  duration_histogram const& latency() const noexcept { return requests_.latency(); }

  bool stamps_own_calls = false;
  /// Both outlive the requests.
  void guard_by(runtime::client_guard const& guard, call_catalog const& calls) noexcept {
    guard_ = &guard;
    calls_ = &calls;
  }

  /// False if the request is malformed. A `client` needs a guard.
  bool on_request(origin_id from, call_record const& in, client_ptr const& client = {}) {
    if (!is_valid_request(in) || (in.node != self_.value && from <= last_node_origin)) return false;
    bool const is_query = in.verb == call_verb::query;
    if (in.verb == call_verb::cancel) {
      for (ticket const held : requests_.queries(from, in.group, in.number)) cancel(held);
    } else if (!links_.may_serve()) {
      links_.transmit(from, response_record(in.group, in.number, refused(refusal::not_leader)));
    } else if (size() / (is_query ? 10 : 20) >= max_calls_) {
      links_.transmit(from, response_record(in.group, in.number, refused(refusal::full)));
    } else {
      ticket const id{++last_ticket_};
      if (is_query && !requests_.queries(from, in.group, in.number).empty()) return false;
      requests_.add(id,
                    {from, in.number, in.count, is_query, in.group, in.node, flow_of(in, from)});
      bool const is_stamped =
          stamps_own_calls && from == self_.value && !is_query && in.group != metadata_group;
      client || is_stamped ? dispatch_permitted(from, id, in, client) : dispatch(from, id, in);
    }
    return true;
  }

  void on_answer(ticket id, answer const& what) {
    auto const found = requests_.on_answer(id, what.what);
    if (!found) return;
    auto const& asked = *found;
    if (asked.guarded)
      guard_->on_answer(shard_access{host_, *calls_, asked.group, false}, *asked.guarded, what);
    answer sent = what;
    if (asked.is_query && asked.flow.is_paced()) {
      if (links_.is_backed_up_for(asked.from, what.response.size()))
        sent = refused(refusal::overloaded);
    } else if (asked.is_query && links_.is_congested(asked.from)) {
      sent = refused(refusal::full);
    }
    links_.transmit(asked.from, response_record(asked.group, asked.number, sent, asked.flow));
  }

  void on_disconnect(origin_id gone) {
    for (ticket const held : requests_.queries(gone)) {
      cancel(held);
      requests_.erase(held);
    }
    if (gone > last_node_origin) return;
    std::vector<std::pair<ticket, bool>> ended;
    for (auto const& [id, each] : requests_.all()) {
      if (each.from == gone || each.node == gone) ended.emplace_back(id, each.from == gone);
    }
    // A node keeps its ID when it restarts, and must not get the responses for its predecessor.
    for (auto const& [id, is_its_own] : ended) is_its_own ? requests_.erase(id) : on_answer(id, {});
  }

 private:
  void dispatch_permitted(origin_id from, ticket id, call_record in, client_ptr const& client) {
    using runtime::client_guard;
    auto const rules = [&] {
      return shard_access{host_, *calls_, in.group, in.verb == call_verb::query};
    };
    client_guard::responder const respond = [this, id](answer const& what) { on_answer(id, what); };
    if (in.verb == call_verb::query) {
      if (guard_->permits_query(rules(), *client, in.bytes)) return dispatch(from, id, in);
      return respond(runtime::denied_query());
    }
    constexpr std::size_t max_bytes = max_peer_frame_bytes / 2;
    auto const [entries, storage] =
        client ? guard_->admit(rules(), client, {in.bytes, in.count}, max_bytes, respond)
               : client_guard::admit_own({in.bytes, in.count}, max_bytes, respond);
    if (storage && storage->from) requests_.keep(id, storage);
    in.bytes = entries.bytes;
    in.count = entries.entries;
    if (in.count != 0) dispatch(from, id, in);
  }
  void dispatch(origin_id from, ticket id, call_record in) {
    flow_id const flow = flow_of(in, from);
    if (in.verb == call_verb::query && std::ranges::equal(in.bytes, node_view_query)) {
      host_.query(in.group, id, in.bytes, flow);
    } else if (in.node != self_.value) {
      ++relayed_;
      in.number = id.value | relayed_bit;
      if (!links_.transmit(in.node, in)) on_answer(id, refused(refusal::not_leader));
    } else if (in.verb == call_verb::query) {
      from == self_.value ? host_.query_locally(in.group, id, in.bytes, flow)
                          : host_.query(in.group, id, in.bytes, flow);
    } else {
      host_.propose(in.group, id, payload{in.bytes, in.count}, flow);
    }
  }

  void cancel(ticket id) {
    auto const found = requests_.all().find(id);
    if (found == requests_.all().end()) return;
    auto const held = found->second;
    if (held.node == self_.value) return host_.cancel_query(held.group, id);
    links_.transmit(held.node, {call_verb::cancel, held.group, id.value | relayed_bit, held.node});
  }

  node_id self_;
  std::size_t max_calls_;
  network_host& host_;
  server_links& links_;
  runtime::request_table requests_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t relayed_ = 0;
  runtime::client_guard const* guard_ = nullptr;
  call_catalog const* calls_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
