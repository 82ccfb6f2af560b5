// SPDX-License-Identifier: BSL-1.0
// A program that asks a service from outside: one connection at a time, to any node that answers.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/adapters/asio/client_connections.hpp"
#include "synod/adapters/asio/detail/peer_connection.hpp"
#include "synod/adapters/asio/detail/peer_dialer.hpp"
#include "synod/adapters/asio/encryption.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/node/checked_options.hpp"
#include "synod/node/client_calls.hpp"
#include "synod/node/report_once.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/peer_frames.hpp"
#include "synod/wire/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Any node serves: it forwards to the leader what only a leader can do. Where nothing is answered
/// for `answer_timeout`, or the connection breaks, the next server of the list is dialled, and what
/// was under way is asked again. While a node holds queries, health checks count as answers.
class client_host final : public call_host {
 public:
  client_host(boost::asio::io_context& loop, std::span<synod::detail::call_type const> types,
              client_calls const& told, client_options const& chosen)
      : call_host(loop, types,
                  {.timeout = chosen.call_timeout,
                   .max_calls = chosen.max_calls,
                   .sessions = {.seed = random_bits()}},
                  chosen.events),
        tls_(detail::open(chosen.tls, false, [this](std::string_view event) { say(event); })) {
    options_.seed = random_bits();
    std::uint64_t number = 0;
    for (peer_address const& at : detail::check(chosen)) {
      servers_.push_back(std::make_unique<dialer>(loop, peer_location{{number++}, at}, options_));
      names_.push_back(to_text(at));
    }
    current_ = static_cast<std::size_t>(random_bits() % servers_.size());
    hello_.from.cluster = chosen.cluster;
    client_calls const some = shortened(told, max_hello_bytes - peer_frame_bytes(0, hello_));
    machine::detail::append(behind_hello_, some);
  }

  void start() { servers_[current_]->dial(shared()); }

  void propose(ticket id, payload entries) noexcept override {
    forwarded_request what;
    what.type = forwarded_type::propose;
    what.number = id.value;
    what.entries = entries.entries;
    node_version_ >= history_version ? ask(id, what, entries.bytes)
                                     : ask(id, what, for_older_node(entries));
  }
  void query(ticket id, std::span<std::byte const> question) noexcept override {
    forwarded_request what;
    what.type = forwarded_type::query;
    what.number = id.value;
    ask(id, what, question);
  }
  /// Returns false if the connection has no room.
  bool cancel_query(ticket id) noexcept {
    return send_if_supported(forwarded_type::cancel_query, id);
  }

  // --- of the dialers and the connection ---

  void on_dialled(node_id, boost::asio::ip::tcp::socket socket) {
    link_ = std::make_shared<connection>(*this, std::move(socket), options_,
                                         detail::link_stage::hello_sent,
                                         begin_stream(tls_.get(), link_side::to_node));
    link_->send(2, frame_kind::hello, behind_hello_, hello_);
    link_->begin();
  }
  void on_dial_failed(node_id, std::string const& reason) {
    if (current_ == full_server_) calls_.set_connection_rejected(false);
    next_server(reason);
  }
  void on_local_shortage(node_id, std::string const& reason) { report_and_redial(reason); }

  std::optional<error> on_frame(detail::peer_connection<client_host>& c, frame_kind kind,
                                std::span<std::byte const> body) {
    bool const is_open = c.stage == detail::link_stage::open;
    if (kind == frame_kind::ready && !is_open) {
      c.open();
      auto const version = decode_prefix<std::uint32_t>(body);
      node_version_ = version ? version->first : 0;
      calls_.set_connection_rejected(false);
      servers_[current_]->pause().reset();
      answered_at_ = now();
      if (std::exchange(is_in_trouble_, false)) say("asks " + names_[current_]);
      turn();
      return std::nullopt;
    }
    if (kind == frame_kind::refusal) {
      auto const why = decode<peer_refusal>(body);
      if (!why) return why.error();
      bool const is_full = detail::is_client_limit(*why);
      if (is_full) {
        full_server_ = current_;
        calls_.set_connection_rejected(true);
      }
      drop("it refuses: " + (is_full ? printable(why->found) : to_text(*why)));
      return std::nullopt;
    }
    if (kind == frame_kind::alive && is_open) return std::nullopt;
    if (kind == frame_kind::forwarded && is_open) {
      auto const in = read_forwarded(body);
      if (!in) return in.error();
      if (in->what.type == forwarded_type::answer) {
        if (in->what.number == health_check.value) {
          if (in->what.outcome == outcome::response) answered_at_ = now();
          return std::nullopt;
        }
        calls_.on_answer({in->what.number}, {in->what.outcome, in->what.offset, in->bytes,
                                             in->what.reason, in->what.leader});
        turn();
        return std::nullopt;
      }
    }
    return error{errc::bad_input, "frame: unexpected kind", 0};
  }
  void on_late(detail::peer_connection<client_host>&) { drop("the node is unresponsive"); }
  void on_end(detail::peer_connection<client_host>&, detail::link_stage,
              std::string const& reason) {
    drop(reason);
  }

 private:
  using connection = detail::peer_connection<client_host>;
  using dialer = detail::peer_dialer<client_host>;

  /// Longer than an election takes.
  static constexpr duration answer_timeout = seconds(3);
  static constexpr ticket health_check{UINT64_MAX};

  std::shared_ptr<client_host> shared() {
    return std::static_pointer_cast<client_host>(shared_from_this());
  }
  bool is_connected() const noexcept { return link_ && link_->stage == detail::link_stage::open; }

  void ask(ticket id, forwarded_request const& what, std::span<std::byte const> bytes) noexcept {
    if (is_connected() && link_->send(2, frame_kind::forwarded, bytes, what)) return;
    calls_.on_answer(id, refused(refusal::not_leader));
  }

  /// An older node disconnects a client that sends an entry about limits. As a malformed
  /// keep-alive, the entry keeps its place in the proposal and gets the response `bad_command`.
  static std::vector<std::byte> for_older_node(payload entries) {
    std::vector<std::byte> bytes(entries.bytes.begin(), entries.bytes.end());
    for (payload_reader each{entries}; !each.done();) {
      auto const entry = each.next();
      if (entry.empty() ||
          static_cast<machine::session_verb>(entry[0]) < machine::session_verb::set_limit)
        continue;
      bytes[static_cast<std::size_t>(entry.data() - entries.bytes.data())] =
          static_cast<std::byte>(machine::session_verb::keep_alive);
    }
    return bytes;
  }

  bool send_if_supported(forwarded_type type, ticket id) noexcept {
    if (!is_connected() || node_version_ == 0) return true;
    forwarded_request what;
    what.type = type;
    what.number = id.value;
    return link_->send(2, frame_kind::forwarded, {}, what);
  }
  /// Only a node that is in contact with a quorum and up to date passes the check.
  void check_health(instant at) noexcept {
    if (!calls_.has_held_queries() || at < answered_at_ + seconds(1) || at < next_check_) return;
    next_check_ = at + milliseconds(250);
    send_if_supported(forwarded_type::read_index, health_check);
  }

  /// The connection is of no use any more.
  void drop(std::string const& why) {
    if (!link_) return;
    auto const keep = std::exchange(link_, nullptr);
    keep->close();
    calls_.disconnected();
    next_server(why);
    turn();
  }
  void next_server(std::string const& why) {
    report_and_redial("no response from " + names_[current_] + ": " + why);
  }
  void report_and_redial(std::string const& event) {
    is_in_trouble_ = true;
    if (reports_.is_due(names_[current_], event, now())) say(event);
    current_ = (current_ + 1) % servers_.size();
    servers_[current_]->dial_later(shared());
  }

  void serve(instant at) noexcept override {
    bool const had_rest = !std::exchange(has_asked_, calls_.waits());
    if (had_rest || calls_.responses() != responses_) answered_at_ = at;
    responses_ = calls_.responses();
    calls_.send(*this, at);
    check_health(at);
  }
  std::optional<instant> next_deadline() noexcept override {
    if (!is_connected() || !calls_.waits()) return std::nullopt;
    return answered_at_ + answer_timeout;
  }
  void on_time() noexcept override {
    if (is_connected() && calls_.waits() && now() >= answered_at_ + answer_timeout) {
      drop("requests timed out");
    }
  }
  void end() noexcept override {
    for (auto const& each : servers_) each->stop();
    if (link_) link_->close();
    link_.reset();
  }

  peer_hello hello_;
  std::vector<std::byte> behind_hello_;
  std::shared_ptr<encryption> tls_;
  peer_options options_ = client_link_options();
  std::vector<std::unique_ptr<dialer>> servers_;
  std::vector<std::string> names_;
  std::size_t current_ = 0;
  std::size_t full_server_ = 0;  // the last one that was at its limit of clients
  std::shared_ptr<connection> link_;
  std::uint64_t responses_ = 0;
  bool has_asked_ = false;  // something waited already in the last turn
  instant answered_at_;     // or asked after a rest
  instant next_check_;
  std::uint32_t node_version_ = 0;  // from its `ready` frame; 0: it holds no queries
  bool is_in_trouble_ = false;
  report_once reports_;
};

template <class Host>
std::shared_ptr<call_host> start_client(boost::asio::io_context& loop,
                                        std::span<synod::detail::call_type const> types,
                                        client_calls const& told, client_options const& options) {
  auto host = std::make_shared<Host>(loop, types, told, options);
  host->start();
  return host;
}

}  // namespace synod::inline SYNOD_ABI::adapters

// With this header, a program needs no implementation header.
#if defined(SYNOD_SEPARATE_COMPILATION) && !defined(SYNOD_LINKS_LIBRARY)
#include "synod/adapters/asio/detail/host_definitions.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
