// SPDX-License-Identifier: BSL-1.0
// The programs that ask a service from outside.
//
// A client speaks as a node does that forwards requests (peer_frames.hpp), and as little else:
//
// | client sends                                       | service sends                            |
// |----------------------------------------------------|------------------------------------------|
// | hello, from node 0 to node 0, with the cluster;    | ready; or refusal, and closes            |
// | behind it `client_calls`, where they are typed     |                                          |
// | forwarded: propose, with entries for `sessions`    | forwarded: one answer an entry           |
// | forwarded: query, with a question                  | forwarded: an answer                     |
// | alive                                              | alive                                    |
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/adapters/asio/detail/peer_acceptor.hpp"
#include "synod/adapters/asio/detail/peer_connection.hpp"
#include "synod/adapters/asio/detail/sockets.hpp"
#include "synod/adapters/asio/encryption.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/chrono.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/node/client_calls.hpp"
#include "synod/node/report_once.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/wire/peer_address.hpp"
#include "synod/wire/peer_frames.hpp"
#include "synod/wire/peer_hello.hpp"
#include "synod/wire/peer_options.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// The limits of a connection between a client and a service, on both sides.
inline peer_options client_link_options() noexcept {
  peer_options o;
  o.max_frame_bytes = std::size_t{2} << 20;
  o.max_queue_bytes = std::size_t{64} << 20;
  o.max_queue_frames = std::size_t{1} << 20;
  return o;
}

/// Listens for clients, and brings their requests to the node. Bytes that are no request close the
/// connection they came on, and change nothing else.
class client_connections : public std::enable_shared_from_this<client_connections> {
 public:
  using connection = detail::peer_connection<client_connections>;
  static constexpr std::size_t max_connections = 4096;

  /// `refused(who, why)` hears of those who do not speak as clients do, each minute once.
  client_connections(boost::asio::io_context& loop, call_host& node, std::string cluster,
                     client_calls known, encryption* tls,
                     std::function<void(std::string const&, std::string const&)> refused)
      : node_(node),
        cluster_(std::move(cluster)),
        known_(std::move(known)),
        tls_(tls),
        refused_(std::move(refused)),
        acceptor_(loop) {}

  /// As of `asio_transport::listen`.
  std::optional<std::string> listen(peer_address const& at) { return acceptor_.listen(at); }
  void begin() { acceptor_.accept(shared_from_this()); }
  void stop() {
    acceptor_.stop();
    for (auto const& each : connections_) {
      each->close_with(frame_kind::refusal, peer_refusal{hello_refusal::stops, {}, {}});
    }
    connections_.clear();
    requests_.clear();
  }

  /// Whether a request of a client bears this number, not one of the node's own.
  static constexpr bool owns(ticket id) noexcept { return (id.value & first_ticket) != 0; }
  void on_answer(ticket id, answer const& what) {
    auto const found = requests_.find(id.value);
    if (found == requests_.end()) return;
    auto const to = found->second.from.lock();
    if (to && to->stage == detail::link_stage::open &&
        !to->send(2, frame_kind::forwarded, what.response, answer_to(found->second.number, what))) {
      to->close();  // it does not read: it will ask again
      forget(*to);
    }
    bool const ends_all = what.what == outcome::refused || what.what == outcome::unknown;
    if (ends_all || --found->second.entries == 0) requests_.erase(found);
  }

  // --- of the acceptor and the connections ---

  void on_accepted(boost::asio::ip::tcp::socket socket) {
    if (connections_.size() >= max_connections) {
      return on_accept_failed("limit of " + std::to_string(max_connections) + " clients reached");
    }
    if (detail::is_reserved_descriptor(socket.native_handle())) {
      return on_accept_failed(
          "local resource shortage: too close to the limit of open files (ulimit -n)");
    }
    connections_.push_back(std::make_shared<connection>(
        *this, std::move(socket), options_, detail::link_stage::hello_awaited,
        begin_stream(tls_, link_side::from_client)));
    connections_.back()->begin();
  }
  void on_accept_failed(std::string const& why) {
    if (reports_.is_due("*", why, from_chrono(std::chrono::steady_clock::now()))) {
      refused_("new clients", why);
    }
  }

  std::optional<error> on_frame(connection& c, frame_kind kind, std::span<std::byte const> body) {
    bool const is_open = c.stage == detail::link_stage::open;
    if (kind == frame_kind::hello && !is_open) return on_hello(c, body);
    if (kind == frame_kind::alive && is_open) return std::nullopt;
    if (kind == frame_kind::forwarded && is_open) return on_request(c, body);
    return error{errc::bad_input, "frame: not one that belongs here", 0};
  }
  void on_late(connection& c) {
    auto const keep = c.shared_from_this();
    c.close();
    forget(c);
  }
  void on_end(connection& c, detail::link_stage before, std::string const& why) {
    forget(c);
    if (before != detail::link_stage::hello_awaited || !c.is_to_blame) return;
    if (reports_.is_due(c.address, why, from_chrono(std::chrono::steady_clock::now()))) {
      refused_("client " + c.address + ":" + std::to_string(c.port), why);
    }
  }

 private:
  struct request {
    std::weak_ptr<connection> from;
    std::uint64_t number = 0;   // that the client gave it
    std::uint32_t entries = 0;  // that are not answered yet
  };
  static constexpr std::uint64_t first_ticket = std::uint64_t{1} << 63;

  std::optional<error> on_hello(connection& c, std::span<std::byte const> body) {
    auto const hello = read_hello(body);
    if (!hello) return hello.error();
    if (!is_understood(*hello)) return refuse(c, another_protocol(*hello));
    if (hello->from.cluster != cluster_) {
      return refuse(c, refused_for(hello_refusal::another_cluster, hello->from.cluster, cluster_));
    }
    if (hello->from.node != node_id{} || hello->to != node_id{}) {
      return refuse(c, refused_for(hello_refusal::not_addressed, hello->to.value, 0));
    }
    if (auto const behind = body.subspan(encoded_size(*hello)); !behind.empty()) {
      auto const theirs = decode_prefix<client_calls>(behind);
      if (!theirs) return theirs.error();
      if (auto const call = first_difference(theirs->first, known_)) {
        return refuse(c, refused_for(hello_refusal::another_machine, *call, 0));
      }
    }
    c.send(2, frame_kind::ready, {});
    c.open();
    return std::nullopt;
  }
  static std::optional<error> refuse(connection& c, peer_refusal const& why) {
    c.send(2, frame_kind::refusal, {}, why);
    c.end_gently();
    return std::nullopt;
  }

  std::optional<error> on_request(connection& c, std::span<std::byte const> body) {
    auto const in = read_forwarded(body);
    if (!in) return in.error();
    ticket const id{++tickets_ | first_ticket};
    if (in->what.type == forwarded_type::query) {
      requests_[id.value] = {c.shared_from_this(), in->what.number, 1};
      node_.query(id, in->bytes);
    } else {
      auto const entries = parse_payload(in->bytes);
      if (in->what.type != forwarded_type::propose || !entries || entries->entries == 0 ||
          entries->entries != in->what.entries || !may_ask(*entries)) {
        return error{errc::bad_input, "request: none that a client may make", 0};
      }
      requests_[id.value] = {c.shared_from_this(), in->what.number, entries->entries};
      node_.propose(id, *entries);
    }
    node_.turn();
    return std::nullopt;
  }
  /// Time is told by the leader alone.
  static bool may_ask(payload const& entries) noexcept {
    for (payload_reader each{entries}; !each.done();) {
      auto const entry = each.next();
      if (entry.empty()) return false;
      switch (static_cast<machine::session_verb>(entry.front())) {
        case machine::session_verb::open:
        case machine::session_verb::request:
        case machine::session_verb::keep_alive:
        case machine::session_verb::close:
        case machine::session_verb::nodes:
        case machine::session_verb::amend_nodes: break;
        default: return false;
      }
    }
    return true;
  }
  void forget(connection const& c) {
    std::erase_if(connections_, [&](auto const& each) { return each.get() == &c; });
  }

  call_host& node_;
  std::string cluster_;
  client_calls known_;
  encryption* tls_;
  std::function<void(std::string const&, std::string const&)> refused_;
  report_once reports_;
  peer_options options_ = client_link_options();
  detail::peer_acceptor acceptor_;
  std::vector<std::shared_ptr<connection>> connections_;
  std::unordered_map<std::uint64_t, request> requests_;
  std::uint64_t tickets_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
