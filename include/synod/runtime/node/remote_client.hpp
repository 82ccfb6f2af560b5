// SPDX-License-Identifier: BSL-1.0
// The connections of a client to the servers of a service, without I/O. A derived class adds the
// wire protocol, and decides which servers to dial. It sees only the servers of one cluster.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/node/cluster_choice.hpp"
#include "synod/runtime/node/peer_links.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A server is named by a local key, from 1 on, and not by its node's ID.
class remote_client : private link_protocol {
 public:
  peer_network& network() const noexcept { return links_.network(); }
  /// For `scheduler::cut_off`.
  std::shared_ptr<std::atomic<bool>> const& cut_off() const noexcept { return cut_off_; }

 protected:
  /// Why a server does not serve this client.
  struct rejection {
    std::string text;
    std::optional<call_status> status = {};  ///< replaces `timed_out` while no server is connected
    bool is_sharded = false;                 ///< see `on_sharded_`
    bool is_final = false;                   ///< no retry helps; see `denial`

    static rejection for_good(std::string text, call_status status) {
      return {std::move(text), status, false, true};
    }
  };

  /// `lost` begins the event that names a server without a connection.
  remote_client(alarm_queue& host, adapters::peer_options const& options, char const* lost,
                std::function<void(std::string_view)> events, synod::detail::program_types types)
      : host_(host),
        events_(std::move(events)),
        catalog_(types),
        links_(host, options, *this),
        lost_(lost) {}
  ~remote_client() = default;

  /// Whether the server is dialed again after a failure.
  virtual bool wants_server(node_id server) const = 0;
  /// Whether its failures are reported.
  virtual bool needs_server(node_id) const { return true; }
  virtual void greet(peer_link&) = 0;
  /// Any frame but a refusal. Call `connected` at the end of the handshake.
  virtual std::optional<error> on_server_frame(node_id server, peer_link&, frame_kind,
                                               std::span<std::byte const>) = 0;
  virtual rejection explain(adapters::peer_refusal const&) const = 0;
  /// After each failed dial, handshake or connection. `status` is that of any server's rejection.
  virtual void on_lost(node_id server, std::optional<call_status> status) = 0;

  node_id server_at(adapters::peer_address const& at) {
    auto const [found, is_new] = keys_.try_emplace(to_text(at), node_id{keys_.size() + 1});
    if (is_new) links_.set_address(found->second, at);
    return found->second;
  }
  std::size_t servers() const noexcept { return keys_.size(); }
  /// Set if no server has ever accepted this client, and each has rejected its TLS settings, its
  /// cluster name or its types. Later failures may be those of a renewal or of an upgrade, so calls
  /// outlast them.
  std::optional<call_status> denial() const noexcept {
    if (has_connected_ || denials_.empty() || denials_.size() != servers()) return std::nullopt;
    return denials_.begin()->second;
  }
  /// With several servers, no handshake ends before all have been asked for their cluster.
  void begin_survey() {
    is_surveying_ = servers() > 1;
    for (std::uint64_t key = 1; is_surveying_ && key <= servers(); ++key) links_.dial_later({key});
  }
  void connected(node_id server, peer_link& link) {
    rejections_.erase(server);
    has_connected_ = true;
    links_.establish(server, link);
    link.open();
    *cut_off_ = is_unanswered_;
  }
  /// A server that accepts connections may still be cut off from its cluster.
  void set_unanswered(bool is_unanswered) {
    if (is_unanswered != is_unanswered_) *cut_off_ = is_unanswered_ = is_unanswered;
  }
  /// Reads the frame with a server's schemas. Drops the link unless the types agree.
  bool check_schemas(peer_link& link, std::span<std::byte const> body) {
    auto const theirs = decode<std::vector<synod::detail::type_words>>(body);
    std::string const conflict = theirs ? catalog_.conflict_with(*theirs) : theirs.error().what;
    if (conflict.empty()) return schemas_[*link.dialled] = {catalog_, *theirs}, true;
    drop(link, rejection::for_good("another machine: " + conflict, call_status::not_understood));
    return false;
  }
  /// Null if no call to that server has to be described.
  peer_schemas const* schemas_of(node_id server) const noexcept {
    auto const found = schemas_.find(server);
    return found != schemas_.end() && found->second ? &found->second : nullptr;
  }
  void drop(peer_link& link, rejection const& why) {
    pending_ = why;
    links_.fail(link, why.text);
  }
  void report(std::string const& event) {
    if (events_ && reports_.is_due({}, event, host_.now())) events_(event);
  }

  alarm_queue& host_;
  std::function<void(std::string_view)> events_;
  runtime::call_catalog catalog_;  ///< its hash is the `process` in the hello
  peer_links links_;
  /// Called if the chosen cluster turns out to be sharded.
  std::function<void()> on_sharded_;

 private:
  struct server_state {
    std::optional<cluster_identity> shown;                              // on the current link
    std::shared_ptr<peer_link> held;                                    // until the survey ends
    std::vector<std::pair<frame_kind, std::vector<std::byte>>> frames;  // that it has received
    bool is_surveyed = false;  // it has responded or failed
  };

  /// How long the survey waits for the other servers after the first response, and once a majority
  /// agrees.
  static constexpr duration survey_timeout = seconds(1);
  static constexpr duration majority_timeout = milliseconds(100);
  static constexpr std::size_t max_held_frames = 64;

  bool wants_link(node_id server) const final {
    return !links_.is_greeted(server) && (is_surveying_ || wants_server(server));
  }
  void on_dialed(peer_link& link) final {
    states_[*link.dialled].shown.reset();
    schemas_.erase(*link.dialled);
    greet(link);
  }
  std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                std::span<std::byte const> body) final {
    node_id const server = *link.dialled;
    if (kind == frame_kind::refusal) return on_refusal(server, link, body);
    if (kind == frame_kind::message) {
      auto const shown = decode_identity(body);
      if (!shown) return error{errc::bad_input, "frame: invalid cluster identity", 0};
      return identify(server, link, *shown), std::nullopt;
    }
    if (link.established != node_id{}) return on_server_frame(server, link, kind, body);
    server_state& state = states_[server];
    if (!state.shown && !identify(server, link, cluster_choice::of_older_node()))
      return std::nullopt;
    if (!state.held) return on_server_frame(server, link, kind, body);
    state.frames.emplace_back(kind, std::vector<std::byte>(body.begin(), body.end()));
    if (state.frames.size() > max_held_frames) drop(link, {});
    return std::nullopt;
  }
  std::optional<error> on_refusal(node_id server, peer_link& link,
                                  std::span<std::byte const> body) {
    auto const why = decode<adapters::peer_refusal>(body);
    if (!why) return why.error();
    rejection const found = explain(*why);
    if (found.is_sharded && !identify(server, link, cluster_choice::of_sharded_node()))
      return std::nullopt;
    if (found.is_sharded && !is_surveying_) on_sharded_();
    drop(link, found);
    return std::nullopt;
  }

  // --- the choice of a cluster ---

  std::string name_of_server(node_id server) const { return to_text(links_.address_of(server)); }
  /// False if the link is dropped.
  bool identify(node_id server, peer_link& link, cluster_identity const& shown) {
    states_[server].shown = shown;
    if (!is_surveying_) return admit(server, link);
    choice_.note(name_of_server(server), shown);
    states_[server].held = link.shared();
    link.open();  // longer frames may follow
    if (!std::exchange(has_response_, true)) {
      // An earlier failure may have been this host's own.
      for (std::uint64_t key = 1; key <= servers(); ++key) {
        if (std::exchange(states_[{key}].is_surveyed, false) && !links_.is_greeted({key}))
          links_.dial({key});
      }
    }
    survey_end_.set(host_.now() +
                    (choice_.has_majority(servers()) ? majority_timeout : survey_timeout));
    count_in_survey(server);
    return true;
  }
  void count_in_survey(node_id server) {
    states_[server].is_surveyed = true;
    if (has_response_ && std::all_of(states_.begin(), states_.end(),
                                     [](auto const& each) { return each.second.is_surveyed; }))
      survey_end_.set({});
  }
  /// Without a choice, the survey continues.
  void end_survey() {
    if (links_.is_stopped() || !is_surveying_) return;
    std::string const conflict = choice_.choose(servers());
    if (!conflict.empty()) report(conflict);
    is_surveying_ = !conflict.empty();
    std::uint64_t const count = servers();
    std::uint64_t const first = host_.driver().random_bits() % count;
    for (std::uint64_t i = 0; i < count; ++i) {
      node_id const server{1 + (first + i) % count};
      auto const link = std::exchange(states_[server].held, nullptr);
      auto const frames = std::exchange(states_[server].frames, {});
      if (!link || link->stage == link_stage::closed) continue;
      auto const attachment = link->attachment;
      is_surveying_ ? drop(*link, {}) : void(admit(server, *link));
      for (auto const& [kind, body] : frames) {
        if (link->stage == link_stage::closed) break;
        if (auto const bad = on_server_frame(server, *link, kind, body)) drop(*link, {bad->what});
      }
    }
    survey_end_.cancel();
  }
  /// Leaves the servers of a predecessor. False if this link is dropped.
  bool admit(node_id server, peer_link& link) {
    std::string const why = choice_.check(name_of_server(server), *states_[server].shown);
    if (!why.empty()) {
      report("rejects " + name_of_server(server) + ": " + why);
      return drop(link, {}), false;
    }
    std::vector<std::shared_ptr<peer_link>> outdated = links_.pending();
    links_.for_each([&](node_id, peer_link& each) { outdated.push_back(each.shared()); });
    for (auto const& each : outdated) {
      server_state const& state = states_[*each->dialled];
      if (each->stage != link_stage::closed && each.get() != &link && !state.held && state.shown &&
          !choice_.is_current(*state.shown))
        drop(*each, {"its cluster has been restored or recovered"});
    }
    return true;
  }

  static bool is_tls_mismatch(std::string_view why) {
    for (std::string_view const part :
         {"' is rejected: ", "rejected the TLS handshake", "accepts only nodes", "peer uses TLS",
          "peer does not use TLS"}) {
      if (why.find(part) != std::string_view::npos) return !why.ends_with("internal error");
    }
    return false;
  }
  void on_handshake_failed(peer_link const& link, link_stage, std::string const& why) final {
    on_down(*link.dialled, why);
  }
  void on_dial_failed(node_id server, std::string const& why) final { on_down(server, why); }
  void on_local_problem(std::string const& why, bool) final { report(why); }
  void on_down(node_id server, std::string const& why) final {
    if (!why.empty() && needs_server(server)) report(lost_ + name_of_server(server) + ": " + why);
    if (!why.empty()) choice_.lose(name_of_server(server));
    states_[server].held.reset();
    states_[server].frames.clear();
    if (is_surveying_) count_in_survey(server);
    rejections_.erase(server);
    bool has_link = false;
    links_.for_each([&](node_id, peer_link const&) { has_link = true; });
    *cut_off_ = !has_link;
    denials_.erase(server);
    rejection const found =
        is_tls_mismatch(why) ? rejection::for_good({}, call_status::permission_denied) : pending_;
    if (auto const status = std::exchange(pending_, {}).status) rejections_[server] = *status;
    if (found.is_final) denials_[server] = *found.status;
    on_lost(server,
            rejections_.empty() ? std::nullopt : std::optional{rejections_.begin()->second});
  }

  char const* lost_;
  std::map<std::string, node_id> keys_;  // by address
  std::map<node_id, call_status> rejections_;
  rejection pending_;  // of the link that is being dropped
  report_once reports_;
  cluster_choice choice_;
  std::map<node_id, server_state> states_;
  std::map<node_id, peer_schemas> schemas_;
  std::map<node_id, call_status> denials_;
  bool has_connected_ = false;
  bool is_surveying_ = false;
  bool has_response_ = false;  // in the survey
  alarm_queue::alarm survey_end_{host_, [this] { end_survey(); }};
  bool is_unanswered_ = false;
  std::shared_ptr<std::atomic<bool>> cut_off_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace synod::inline SYNOD_ABI::runtime
