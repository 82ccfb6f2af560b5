// SPDX-License-Identifier: BSL-1.0
// A client of a plain service, without I/O: one connection at a time, to any node that answers.
// client_table.hpp has the protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/calls/read_barrier.hpp"
#include "synod/runtime/node/remote_client.hpp"
#include "synod/runtime/plain/client_table.hpp"
#include "synod/runtime/wire/frame_lanes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// If nothing is answered for `answer_timeout`, or the connection breaks, it dials the next server
/// and repeats what was in flight. While a node holds queries, health checks count as answers.
class service_client final : public remote_client {
 public:
  struct setup {
    std::vector<adapters::peer_address> servers;  ///< not empty
    std::string cluster;
    client_calls calls;
    adapters::encryption* tls = nullptr;
    std::function<void(std::string_view)> events;
    std::function<void()> on_activity;  ///< `serve` is due
    /// If set, it is called when the service turns out to be sharded.
    std::function<void()> on_sharded{};
    synod::detail::program_types types{};
  };

  /// The references outlive the client.
  service_client(alarm_queue& host, outstanding_calls& calls, setup chosen)
      : remote_client(host, client_limits(chosen.tls, host.driver().random_bits()),
                      "no response from ", std::move(chosen.events), chosen.types),
        calls_(calls),
        on_activity_(std::move(chosen.on_activity)) {
    on_sharded_ = std::move(chosen.on_sharded);
    if (on_sharded_) hello_.from.agrees_by = any_protocol;
    for (adapters::peer_address const& at : chosen.servers) server_at(at);
    current_ = {1 + host.driver().random_bits() % servers()};
    hello_.from.process = catalog_.hash();
    hello_.from.cluster = chosen.cluster;
    machine::detail::append(behind_hello_,
                            shortened(chosen.calls, max_hello_bytes - peer_frame_bytes(0, hello_)));
  }

  void start() {
    links_.dial(current_);
    begin_survey();
  }
  void stop() {
    if (link() != nullptr) calls_.close_sessions(*this, host_.now());
    links_.stop();
    timeout_.cancel();
  }

  /// Sends the calls that are due.
  void serve(instant now) noexcept {
    bool const was_idle = !std::exchange(has_asked_, calls_.waits());
    if (was_idle) largest_request_ = 0;
    if (was_idle || calls_.responses() != responses_) answered_at_ = now;
    responses_ = calls_.responses();
    if (auto const why = denial()) calls_.give_up(*why);
    calls_.send(*this, now);
    check_health(now);
    if (link() != nullptr && calls_.waits()) timeout_.set(gives_up_at());
    if (has_met_alarm_ && !calls_.waits()) timeout_.set(now);
  }

  // --- for `outstanding_calls::send` ---

  void propose(ticket id, payload entries, flow_id flow = {}) noexcept {
    ask(forwarded_type::propose, id, entries, flow);
  }
  void query(ticket id, std::span<std::byte const> question, flow_id flow = {}) noexcept {
    if (has_read_barrier(question))
      return query_after_barrier(id, question.subspan(read_barrier_query().size()));
    ask(forwarded_type::query, id, {question, 0}, flow);
  }
  void query_stale(ticket id, std::span<std::byte const> question, log_index min_index,
                   flow_id flow) noexcept {
    ask(forwarded_type::query, id, {question, 0}, flow, node_id{min_index.value});
  }
  /// Returns false if the connection has no room.
  bool cancel_query(ticket id) noexcept {
    return link() == nullptr || !holds_queries_ || send(forwarded_type::cancel_query, id, {});
  }

 private:
  /// Longer than an election takes.
  static constexpr duration answer_timeout = seconds(3);
  static constexpr ticket health_check{UINT64_MAX};

  instant gives_up_at() const noexcept {
    return answered_at_ + answer_timeout + synod::detail::time_to_transfer(largest_request_);
  }
  peer_link* link() const noexcept { return links_.link_to(current_); }
  bool send(forwarded_type type, ticket id, payload content, flow_id flow = {},
            std::optional<node_id> min_index = {}) noexcept {
    forwarded_request what;
    what.type = type;
    what.number = id.value;
    what.entries = content.entries;
    what.offset = flow.value;
    what.leader = min_index;
    largest_request_ = std::max(largest_request_, content.bytes.size());
    peer_link* const to = link();
    return to != nullptr && send_request(*to, 2, what, content.bytes);
  }
  void ask(forwarded_type type, ticket id, payload content, flow_id flow = {},
           std::optional<node_id> min_index = {}) noexcept {
    std::vector<std::byte> described;
    if (peer_schemas const* const describe = schemas_of(current_)) [[unlikely]] {
      bool const is_proposal = type == forwarded_type::propose;
      described = is_proposal ? adapted_entries(content, *describe) : (*describe)(content.bytes);
      if (!described.empty()) content.bytes = described;
      auto const respond = [&](answer const& what) { calls_.on_answer(id, what); };
      if (is_proposal) content = fitting_prefix(content, call_limits{}.max_call_bytes, respond);
    }
    if (send(type, id, content, flow, min_index)) return;
    calls_.on_answer(id, refused(link() != nullptr ? refusal::overloaded : refusal::not_leader));
  }
  void query_after_barrier(ticket id, std::span<std::byte const> question) noexcept {
    if (link() != nullptr) after_barrier_[id.value].assign(question.begin(), question.end());
    ask(forwarded_type::read_index, id, {});
  }
  /// Returns whether this response ends a barrier, and the query that waited for it is sent.
  bool continues_after_barrier(forwarded_request const& response) {
    auto const waiting = after_barrier_.extract(response.number);
    if (!waiting || waiting.mapped().empty() || response.outcome != outcome::response) return false;
    ask(forwarded_type::query, {response.number}, {waiting.mapped(), 0});
    return true;
  }
  /// Only a node that is in contact with a quorum and up to date passes the check.
  void check_health(instant now) noexcept {
    if (!calls_.has_held_queries() || now < answered_at_ + seconds(1) || now < next_check_) return;
    next_check_ = now + milliseconds(250);
    if (holds_queries_) send(forwarded_type::read_index, health_check, {});
  }
  void on_timeout() {
    // That node may be cut off from a majority that has ended the alarm.
    if (link() != nullptr && has_met_alarm_ && !calls_.waits())
      return drop(*link(), {"its state has diverged"});
    if (link() == nullptr || !calls_.waits()) return;
    if (host_.now() < gives_up_at()) return timeout_.set(gives_up_at());
    set_unanswered(true);
    drop(*link(), {"requests timed out"});
  }

  bool wants_server(node_id server) const override { return server == current_; }
  bool needs_server(node_id server) const override { return server == current_; }
  void greet(peer_link& to) override { to.send(2, frame_kind::hello, behind_hello_, hello_); }
  std::optional<error> on_server_frame(node_id server, peer_link& from, frame_kind kind,
                                       std::span<std::byte const> body) override {
    bool const is_open = from.established != node_id{};
    if (kind == frame_kind::ready && !is_open) {
      if (link() != nullptr) return links_.close(from), std::nullopt;  // it was only surveyed
      if (from.hello) {
        if (!check_schemas(from, body)) return std::nullopt;
      } else {
        synod::detail::byte_reader ready{body};
        std::uint64_t hash = 0;
        if (!ready.get(from.hello.emplace().protocol)) from.hello->protocol = 0;
        if (ready.get(hash) && catalog_.differs_from(hash)) return from.open(), std::nullopt;
      }
      holds_queries_ = from.hello->protocol != 0;
      current_ = server;
      connected(server, from);
      calls_.set_connection_rejected(false);
      answered_at_ = host_.now();
      if (std::exchange(is_in_trouble_, false) && events_)
        events_("asks " + to_text(links_.address_of(server)));
      on_activity_();
      return std::nullopt;
    }
    error const unexpected{errc::bad_input, "frame: unexpected kind", 0};
    if (kind != frame_kind::forwarded || !is_open) return unexpected;
    auto const in = adapters::read_forwarded(body);
    if (!in) return in.error();
    forwarded_request const& what = in->what;
    if (what.type != forwarded_type::answer) return unexpected;
    if (what.outcome == outcome::response) set_unanswered(false);
    if (!after_barrier_.empty() && continues_after_barrier(what)) {
      on_activity_();
    } else if (what.number != health_check.value) {
      if (what.reason == refusal::no_quorum && servers() > 1) has_met_alarm_ = true;
      if (what.reason == refusal::overloaded) answered_at_ = host_.now();  // busy, not broken
      calls_.on_answer({what.number}, {what.outcome, what.offset, in->bytes, what.reason,
                                       what.leader, synod::detail::index_in(what)});
      on_activity_();
    } else if (what.outcome == outcome::response) {
      answered_at_ = host_.now();
    }
    return std::nullopt;
  }
  rejection explain(adapters::peer_refusal const& why) const override {
    if (on_sharded_ && why.why == adapters::hello_refusal::another_agreement) return {{}, {}, true};
    std::string const text = "it refuses: " + to_text(why);
    if (why.why == adapters::hello_refusal::another_cluster)
      return rejection::for_good(text, call_status::permission_denied);
    if (why.why == adapters::hello_refusal::another_machine)
      return rejection::for_good(text, call_status::not_understood);
    if (!is_client_limit(why)) return {text};
    return {"it refuses: " + adapters::printable(why.found), call_status::too_many_clients};
  }
  void on_lost(node_id server, std::optional<call_status> status) override {
    if (link() == nullptr) calls_.set_connection_rejected(status == call_status::too_many_clients);
    if (denial()) on_activity_();
    if (server != current_) return;
    is_in_trouble_ = true;
    has_met_alarm_ = false;
    after_barrier_.clear();
    calls_.disconnected();
    current_ = {current_.value % servers() + 1};
    if (servers() > 1) links_.dial_later(current_);
    on_activity_();
  }

  outstanding_calls& calls_;
  std::function<void()> on_activity_;
  adapters::peer_hello hello_;
  std::vector<std::byte> behind_hello_;
  std::map<std::uint64_t, std::vector<std::byte>> after_barrier_;  // queries, by their tickets
  node_id current_;
  std::uint64_t responses_ = 0;
  std::size_t largest_request_ = 0;  // since it was last idle
  instant answered_at_;              // or when a call ended an idle period
  instant next_check_;
  bool holds_queries_ = false;  // the node does, by its `ready` frame
  bool has_asked_ = false;      // a call was waiting in the last turn
  bool is_in_trouble_ = false;
  bool has_met_alarm_ = false;  // on this connection
  alarm_queue::alarm timeout_{host_, [this] { on_timeout(); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime
