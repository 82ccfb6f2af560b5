// SPDX-License-Identifier: BSL-1.0
// A plain service's side of its client protocol, on a `client_port`.
//
// A client speaks as a node does that forwards requests (peer_frames.hpp), and as little else:
//
// | client sends                                       | service sends                            |
// |----------------------------------------------------|------------------------------------------|
// | hello, from node 0 to node 0, with the cluster;    | ready; or refusal, and closes            |
// | behind it `client_calls`, where they are typed     |                                          |
// | forwarded: propose, with entries for `sessions`    | forwarded: one answer an entry           |
// | forwarded: query, with a question                  | forwarded: an answer                     |
// | forwarded: read_index, as a health check           | forwarded: an empty answer, or a refusal |
// | forwarded: cancel_query                            | that query's answer, usually `pending`   |
// | alive                                              | alive                                    |
// |                                                    | message: the `cluster_identity`          |
//
// A service that accepts read_index and cancel_query puts a `ready_level` in its ready frame.
// The hello and a typed service's ready frame have the hash of a `call_catalog`. If they differ, a
// second ready frame has the service's schemas, and the client checks them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/description.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/calls/proposal_filter.hpp"
#include "synod/runtime/node/client_port.hpp"
#include "synod/runtime/node/request_table.hpp"
#include "synod/runtime/wire/frame_lanes.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The limits of a connection between a client and a plain service, on both sides.
inline adapters::peer_options client_limits(adapters::encryption* tls = nullptr,
                                            std::uint64_t seed = 0) noexcept {
  adapters::peer_options limits;
  limits.seed = seed;
  limits.max_frame_bytes = std::size_t{2} << 20;
  limits.max_queue_bytes = std::size_t{64} << 20;
  limits.max_queue_frames = std::size_t{1} << 20;
  limits.encryption = tls;
  return limits;
}

struct ready_level {
  static constexpr std::uint32_t bytes = 9;
  static constexpr std::uint32_t typed = 10;  ///< a hash follows
};

inline constexpr std::uint64_t client_ticket_bit = std::uint64_t{1} << 63;
constexpr bool is_client_ticket(ticket id) noexcept { return (id.value & client_ticket_bit) != 0; }

/// A node at its limit sends `stops`, which clients of every version can read, with the reason in
/// `found`.
inline bool is_client_limit(adapters::peer_refusal const& refusal) noexcept {
  return refusal.why == adapters::hello_refusal::stops && !refusal.found.empty();
}

/// The node behind a `client_table`. See the same functions of `replica`.
class client_handler : public access_rules {
 public:
  virtual void propose(flow_id flow, ticket id, payload entries) noexcept = 0;
  virtual void query(flow_id flow, ticket id, std::span<std::byte const> question) noexcept = 0;
  virtual void query_stale(flow_id flow, ticket id, std::span<std::byte const> question,
                           log_index min_index) noexcept = 0;
  virtual void cancel_query(ticket id) noexcept = 0;
  virtual void read_barrier(ticket id) noexcept = 0;
  /// After each request.
  virtual void on_request() noexcept = 0;

  virtual cluster_identity identity() const = 0;
  /// Empty for a byte-level machine.
  virtual call_catalog const& catalog() const noexcept = 0;
  bool takes_stamps() const override { return !catalog().empty(); }
  /// Of a proposal with several entries.
  virtual std::size_t max_proposal_bytes() const noexcept = 0;
  /// Returns the response if the query is for the node and not for its state machine.
  virtual std::optional<std::vector<std::byte>> administer(std::span<std::byte const>) = 0;

 protected:
  ~client_handler() = default;
};

/// The handler outlives the table.
class client_table final : private client_codec {
 public:
  client_table(alarm_queue& host, adapters::peer_options const& options, client_handler& node,
               std::string cluster, client_calls known, std::size_t max_clients,
               client_port::warning_sink warn)
      : node_(node),
        cluster_(std::move(cluster)),
        known_(std::move(known)),
        requests_(host.driver()),
        port_(host, options, max_clients, *this, std::move(warn)) {}

  peer_network& network() const noexcept { return port_.network(); }
  client_port& port() noexcept { return port_; }
  client_port const& port() const noexcept { return port_; }
  std::size_t size() const noexcept { return port_.size(); }
  std::uint64_t rejections() const noexcept { return port_.rejections(); }
  duration_histogram const& latency() const noexcept { return requests_.latency(); }

  void on_answer(ticket id, answer const& what) {
    auto const request = requests_.on_answer(id, what.what);
    if (request && request->guarded) port_.guard().on_answer(node_, *request->guarded, what);
    peer_link* const to = request ? port_.link_to(request->from) : nullptr;
    if (to == nullptr) return;
    auto const reply = request->is_query
                           ? synod::detail::answer_to_query(request->number, what, request->flow)
                           : answer_to(request->number, what, request->flow);
    if (!send_request(*to, 2, reply, what.response))
      port_.evict(*to, "it does not read its responses in time");  // it will ask again
  }
  void stop() {
    port_.links().for_each([](node_id, peer_link& link) {
      link.close_with(frame_kind::refusal,
                      adapters::peer_refusal{adapters::hello_refusal::stops, {}, {}});
    });
    port_.links().stop();
    requests_.clear();
  }

 private:
  using verdict = std::optional<adapters::peer_refusal>;

  cluster_identity identity() const override { return node_.identity(); }
  result<verdict> check_hello(peer_link& link, std::span<std::byte const> body) override {
    auto const hello = adapters::read_hello(body);
    if (!hello) return hello.error();
    link.hello = *hello;
    if (!adapters::is_understood(*hello)) return verdict{adapters::another_protocol(*hello)};
    if (hello->from.cluster != cluster_)
      return verdict{adapters::refused_for(adapters::hello_refusal::another_cluster,
                                           hello->from.cluster, cluster_)};
    if (hello->from.node != node_id{} || hello->to != node_id{})
      return verdict{
          adapters::refused_for(adapters::hello_refusal::not_addressed, hello->to.value, 0)};
    if (auto const behind = body.subspan(encoded_size(*hello)); !behind.empty()) {
      auto const theirs = decode_prefix<client_calls>(behind);
      if (!theirs) return theirs.error();
      if (auto const call = first_difference(theirs->first, known_)) {
        adapters::peer_refusal const why =
            adapters::refused_for(adapters::hello_refusal::another_machine, *call, 0);
        if (!sends_schemas(*hello)) return verdict{why};
        // The client will find the member, and leave. A nested struct may just have grown.
        if (!node_.catalog().has_structs(*call)) port_.report(link, to_text(why));
      }
    }
    return verdict{};
  }
  bool sends_schemas(adapters::peer_hello const& to) const {
    return node_.catalog().differs_from(to.from.process);
  }
  adapters::peer_refusal refusal_at_limit(std::string const& why) const override {
    return {adapters::hello_refusal::stops, why, {}};
  }
  void welcome(peer_link& link) override {
    link.send(2, frame_kind::ready, {}, ready_level::typed, node_.catalog().hash());
    if (sends_schemas(*link.hello)) link.send(2, frame_kind::ready, {}, node_.catalog().schemas());
  }
  std::optional<error> on_request(client_id from, peer_link& link, frame_kind kind,
                                  std::span<std::byte const> body) override {
    if (kind != frame_kind::forwarded) return error{errc::bad_input, "frame: unexpected kind", 0};
    auto const in = adapters::read_forwarded(body);
    if (!in) return in.error();
    ticket const id{++tickets_ | client_ticket_bit};
    // A client has one flow, whatever number it gives.
    flow_id flow{in->what.offset};
    if (flow.is_paced()) flow = flow_id::of(mix64(from));
    if (in->what.type == forwarded_type::query) {
      requests_.add(id, {from, in->what.number, 1, true, 0, 0, flow});
      if (!port_.guard().permits_query(node_, *link.client, in->bytes)) {
        on_answer(id, denied_query());
      } else if (auto const own = node_.administer(in->bytes)) {
        on_answer(id, {outcome::response, 0, *own, refusal::stopped, {}});
      } else if (flow != flow_id{} && in->what.leader) {
        node_.query_stale(flow, id, in->bytes, {in->what.leader->value});
      } else {
        node_.query(flow, id, in->bytes);
      }
    } else if (in->what.type == forwarded_type::read_index) {
      requests_.add(id, {from, in->what.number, 1});
      node_.read_barrier(id);
    } else if (in->what.type == forwarded_type::cancel_query) {
      for (ticket const held : requests_.queries(from, 0, in->what.number))
        node_.cancel_query(held);
    } else {
      auto const entries = parse_payload(in->bytes);
      if (in->what.type != forwarded_type::propose || !entries || entries->entries == 0 ||
          entries->entries != in->what.entries || !may_ask(*entries)) {
        return error{errc::bad_input, "request: not permitted for clients", 0};
      }
      requests_.add(id, {from, in->what.number, entries->entries, false, 0, 0, flow});
      propose_permitted(link, flow, id, *entries);
    }
    node_.on_request();
    return std::nullopt;
  }
  void propose_permitted(peer_link const& link, flow_id flow, ticket id, payload all) {
    auto const [entries, storage] =
        port_.guard().admit(node_, link.client, all, node_.max_proposal_bytes(),
                            [this, id](answer const& what) { on_answer(id, what); });
    if (storage && storage->from) requests_.keep(id, storage);
    if (entries.entries != 0) node_.propose(flow, id, entries);
  }
  void on_disconnect(client_id gone) override {
    for (ticket const held : requests_.queries(gone)) {
      node_.cancel_query(held);
      requests_.erase(held);
    }
  }

  /// Time is told by the leader alone.
  static bool may_ask(payload const& entries) noexcept {
    for (payload_reader each{entries}; !each.done();) {
      auto const entry = each.next();
      if (entry.empty()) return false;
      if (entry.front() == machine::detail::seal_verb) continue;
      switch (static_cast<machine::session_verb>(entry.front())) {
        case machine::session_verb::open:
        case machine::session_verb::request:
        case machine::session_verb::keep_alive:
        case machine::session_verb::close:
        case machine::session_verb::set_limit:
        case machine::session_verb::list_limits:
        case machine::session_verb::nodes:
        case machine::session_verb::amend_nodes: break;
        default: return false;
      }
    }
    return true;
  }
  client_handler& node_;
  std::string cluster_;
  client_calls known_;
  request_table requests_;
  std::uint64_t tickets_ = 0;
  client_port port_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
