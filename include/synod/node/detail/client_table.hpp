// SPDX-License-Identifier: BSL-1.0
// The remote clients of a node, without I/O: who is admitted, and what they may request.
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
//
// A service that accepts read_index and cancel_query puts `held_queries_version` in its ready
// frame.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/node/call_limits.hpp"
#include "synod/node/client_calls.hpp"
#include "synod/node/report_once.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/description.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/wire/detail/peer_link.hpp"
#include "synod/wire/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

inline constexpr std::uint64_t client_ticket_bit = std::uint64_t{1} << 63;
inline constexpr std::uint64_t legacy_ticket_bit = std::uint64_t{1} << 62;
constexpr bool is_client_ticket(ticket id) noexcept { return (id.value & client_ticket_bit) != 0; }
/// Whether the client of this request predates `limits_version`.
constexpr bool is_legacy_ticket(ticket id) noexcept { return (id.value & legacy_ticket_bit) != 0; }

/// A node at its limit sends `stops`, which clients of every version can read, with the reason in
/// `found`.
inline bool is_client_limit(peer_refusal const& refusal) noexcept {
  return refusal.why == hello_refusal::stops && !refusal.found.empty();
}

/// A node that holds queries until they are cancelled; see the same functions of `replica`.
class query_holder {
 public:
  virtual void cancel_query(ticket id) noexcept = 0;
  virtual void read_barrier(ticket id) noexcept = 0;

 protected:
  ~query_holder() = default;
};

/// `Node` has `propose(ticket, payload)`, `query(ticket, bytes)` and `turn()`, and outlives the
/// table.
template <class Node>
class client_table {
 public:
  /// `warn(who, why)` is called at most once a minute for the same address and reason.
  client_table(Node& node, std::string cluster, client_calls known, std::size_t max_clients,
               std::function<void(std::string const&, std::string const&)> warn,
               query_holder* holder = nullptr)
      : node_(node),
        holder_(holder),
        cluster_(std::move(cluster)),
        known_(std::move(known)),
        max_clients_(max_clients),
        warn_(std::move(warn)) {}

  std::size_t size() const noexcept { return links_.size(); }
  std::uint64_t rejections() const noexcept { return rejections_; }

  /// `is_reserved`: the link has one of the descriptors that are kept for the log and the peers.
  void on_accepted(peer_link& link, bool is_reserved, instant now) {
    if (!is_reserved && links_.size() < max_clients_) return links_.push_back(link.shared());
    ++rejections_;
    std::string why = is_reserved ? "too close to the limit of open files (ulimit -n)"
                                  : "limit of " + std::to_string(max_clients_) +
                                        " clients reached; raise max_clients";
    on_accept_failed((is_reserved ? "local resource shortage: " : "") + why, now);
    // A few stay until their hello, which follows the TLS handshake, so that they can be told.
    std::size_t const capacity = is_reserved ? 2 : 64;
    while (surplus_.size() >= capacity) drop(*surplus_.front().link);
    surplus_.push_back({link.shared(), std::move(why)});
  }
  void on_accept_failed(std::string const& why, instant now) {
    if (reports_.is_due("*", why, now)) warn_("new clients", why);
  }
  std::optional<error> on_frame(peer_link& c, frame_kind kind, std::span<std::byte const> body) {
    bool const is_open = c.stage == link_stage::open;
    if (kind == frame_kind::hello && !is_open) return on_hello(c, body);
    if (kind == frame_kind::alive && is_open) return std::nullopt;
    if (kind == frame_kind::forwarded && is_open) return on_request(c, body);
    return error{errc::bad_input, "frame: unexpected kind", 0};
  }
  void on_end(peer_link& link, bool had_bad_hello, std::string const& why, instant now) {
    if (had_bad_hello && reports_.is_due(link.address, why, now)) {
      warn_("client " + link.address + ":" + std::to_string(link.port), why);
    }
    forget(link);
  }
  void on_answer(ticket id, answer const& what) {
    auto const found = requests_.find(id.value);
    if (found == requests_.end()) return;
    auto const to = found->second.from.lock();
    if (to && to->stage == link_stage::open &&
        !to->send(2, frame_kind::forwarded, what.response, answer_to(found->second.number, what))) {
      drop(*to);  // it does not read: it will ask again
    }
    bool const ends_all = what.what == outcome::refused || what.what == outcome::unknown;
    if (!ends_all && --found->second.entries != 0) return;
    if (found->second.is_query) queries_.erase({key_of(to.get()), found->second.number, id});
    requests_.erase(found);
  }

  void drop(peer_link& link) {
    link.close();
    forget(link);
  }
  void stop() {
    for (auto const& each : std::exchange(links_, {})) {
      each->close_with(frame_kind::refusal, peer_refusal{hello_refusal::stops, {}, {}});
    }
    for (auto const& each : std::exchange(surplus_, {})) each.link->close();
    requests_.clear();
    queries_.clear();
  }

 private:
  struct request {
    std::weak_ptr<peer_link> from;
    std::uint64_t number = 0;   // that the client gave it
    std::uint32_t entries = 0;  // that are not answered yet
    bool is_query = false;
  };
  struct surplus_link {
    std::shared_ptr<peer_link> link;
    std::string why;
  };

  std::optional<error> on_hello(peer_link& c, std::span<std::byte const> body) {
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
    for (surplus_link const& each : surplus_) {
      if (each.link.get() == &c) return refuse(c, {hello_refusal::stops, each.why, {}});
    }
    c.hello = *hello;
    if (holder_ != nullptr && hello->protocol >= held_queries_version) {
      c.send(2, frame_kind::ready, {},
             hello->protocol >= history_version ? history_version : held_queries_version);
    } else {
      c.send(2, frame_kind::ready, {});
    }
    c.open();
    return std::nullopt;
  }
  static std::optional<error> refuse(peer_link& c, peer_refusal const& why) {
    c.send(2, frame_kind::refusal, {}, why);
    c.end_gently();
    return std::nullopt;
  }

  std::optional<error> on_request(peer_link& c, std::span<std::byte const> body) {
    auto const in = read_forwarded(body);
    if (!in) return in.error();
    bool const is_legacy = c.hello && c.hello->protocol < limits_version;
    ticket const id{++tickets_ | client_ticket_bit | (is_legacy ? legacy_ticket_bit : 0)};
    if (in->what.type == forwarded_type::query) {
      requests_[id.value] = {c.shared(), in->what.number, 1, true};
      if (holder_ != nullptr) queries_.insert({key_of(&c), in->what.number, id});
      node_.query(id, in->bytes);
    } else if (holder_ != nullptr && in->what.type == forwarded_type::read_index) {
      requests_[id.value] = {c.shared(), in->what.number, 1};
      holder_->read_barrier(id);
    } else if (in->what.type == forwarded_type::cancel_query) {
      cancel_queries(c, in->what.number, in->what.number);
    } else {
      auto const entries = parse_payload(in->bytes);
      if (in->what.type != forwarded_type::propose || !entries || entries->entries == 0 ||
          entries->entries != in->what.entries || !may_ask(*entries)) {
        return error{errc::bad_input, "request: not permitted for clients", 0};
      }
      requests_[id.value] = {c.shared(), in->what.number, entries->entries};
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
        case machine::session_verb::set_limit:
        case machine::session_verb::list_limits:
        case machine::session_verb::nodes:
        case machine::session_verb::amend_nodes: break;
        default: return false;
      }
    }
    return true;
  }
  static std::uintptr_t key_of(peer_link const* link) noexcept {
    return reinterpret_cast<std::uintptr_t>(link);
  }
  void cancel_queries(peer_link const& link, std::uint64_t first, std::uint64_t last) {
    auto const end = queries_.upper_bound({key_of(&link), last, ticket{UINT64_MAX}});
    for (auto at = queries_.lower_bound({key_of(&link), first, ticket{}}); at != end;) {
      holder_->cancel_query(std::get<ticket>(*at));
      at = queries_.erase(at);
    }
  }
  void forget(peer_link& link) {
    cancel_queries(link, 0, UINT64_MAX);
    auto const gone = link.shared();
    std::erase(links_, gone);
    std::erase_if(surplus_, [&](surplus_link const& each) { return each.link == gone; });
  }

  Node& node_;
  query_holder* holder_;
  std::string cluster_;
  client_calls known_;
  std::size_t max_clients_;
  std::function<void(std::string const&, std::string const&)> warn_;
  report_once reports_;
  std::vector<std::shared_ptr<peer_link>> links_;
  std::vector<surplus_link> surplus_;  // oldest first
  std::unordered_map<std::uint64_t, request> requests_;
  std::set<std::tuple<std::uintptr_t, std::uint64_t, ticket>> queries_;  // by link and its number
  std::uint64_t tickets_ = 0;
  std::uint64_t rejections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
