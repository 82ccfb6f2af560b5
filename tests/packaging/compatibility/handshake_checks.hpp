// SPDX-License-Identifier: BSL-1.0
// Today's nodes and clients against the recorded handshakes of a release.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/service/detail/service_options.hpp"
#include "tests/packaging/compatibility/transcript.hpp"
#include "tests/support/stored_fixture.hpp"

namespace synod::test::released {

/// The start of its archives' names.
inline std::string name_of(release recorded) {
  return std::string{recorded.commit} + (recorded.lacks_node_3 ? "-protocol-0" : "");
}

/// Call it from a test case, which then runs once for each recording of that kind.
inline release each_release(service_kind kind) {
  std::vector<release> all{std::begin(releases), std::end(releases)};
  if (kind == service_kind::sharded) std::erase_if(all, std::mem_fn(&release::lacks_node_3));
  return GENERATE_COPY(from_range(all));
}

/// `Service` mirrors one kind in fixtures/handshake_roles.cpp. It has `kind`, `archive` (what
/// follows the commit in its name), the types `node` and `client`, `options(nodes)`,
/// `command(node)` and `start_query(client)`.
template <class Service>
class handshake_checks {
 public:
  explicit handshake_checks(release recorded) : release_(recorded) {}

  void check_peer(std::uint64_t dialer, std::uint64_t acceptor, side tested) {
    auto const name = std::to_string(dialer) + "-dials-" + std::to_string(acceptor);
    typename Service::node const node{
        peer_options(tested == side::dialer ? dialer : acceptor, tested)};
    replay(load(name), tested, [&] { return node.metrics().connected == 1; });
    CHECK(node.failure().empty());
  }

  void check_rejected_peer(side tested) {
    typename Service::node const node{peer_options(tested == side::dialer ? 1 : 2, tested)};
    replay_rejection("rejected-peer", "1-dials-2", tested);
    CHECK((node.metrics().connected == 0));
    CHECK(node.failure().empty());
  }

  /// Includes the response to the recorded client's query.
  void check_client_port() {
    auto options = node_options(1, 1, release_.lacks_node_3 ? "pair-1" : "single");
    options.peers = "1=" + loopback_address(free_port());
    std::optional<typename Service::node> second;
    if (release_.lacks_node_3) {
      auto other = node_options(2, 2, "pair-2");
      other.peers = options.peers += ",2=" + loopback_address(free_port()) + absent_node();
      second.emplace(other);
    }
    options.clients = loopback_address(port_);
    typename Service::node node{options};
    REQUIRE(Service::command(node));
    replay_rejection("rejected-client", "client", side::acceptor);
    replay(load("client"), side::acceptor, [] { return true; });
  }

  /// Ends with the client's query, whose number need not be the recorded one.
  void check_client() {
    transcript recorded = load("client");
    recorded.steps.pop_back();
    for (transcript::step& each : recorded.steps) redirect_directory(each.frame);
    std::optional<typename Service::client> client;
    auto const connect_new_client = [&] {
      client.reset();
      while (listener_.is_readable(0)) listener_.accept();
      Service::start_query(client.emplace(client_options()));
      return listener_.accept();
    };
    recorded.replay(side::dialer, connect_new_client, [] { return true; });
  }

  void check_rejected_client() {
    typename Service::client client{client_options()};
    Service::start_query(client);
    replay_rejection("rejected-client", "client", side::dialer);
  }

 private:
  transcript load(std::string const& name) const {
    transcript recorded{release_, Service::kind, stored_ / (name + ".txt")};
    recorded.replace_schema_hash(
        runtime::call_catalog{detail::describe_program<typename Service::machine, false>()}.hash());
    return recorded;
  }

  void replay(transcript const& recorded, side tested, std::function<bool()> const& has_effect) {
    auto const connect = [&] {
      return tested == side::dialer ? listener_.accept() : frame_socket::connected(port_);
    };
    recorded.replay(tested, connect, has_effect);
  }

  /// The recorded dialer is of the cluster "stranger". A tested dialer sends its usual hello, and
  /// must report the rejection.
  void replay_rejection(std::string const& name, std::string const& accepted, side tested) {
    transcript recorded = load(name);
    if (tested == side::dialer) recorded.steps[0] = load(accepted).steps[0];
    replay(recorded, tested, [&] { return tested == side::acceptor || has_reported_stranger_; });
  }

  /// A sharded client may dial the addresses in a directory, and the recorded port is not ours.
  void redirect_directory(std::string& whole) const {
    if (!frame_summary::of(whole, release_, Service::kind, side::acceptor).starts_with("directory"))
      return;
    std::string const own = loopback_address(listener_port_);
    std::size_t const at = whole.rfind("127.0.0.1:");
    REQUIRE((whole.size() - at == own.size()));
    seal(whole.replace(at, own.size(), own));
  }

  auto node_options(std::uint64_t id, std::uint32_t nodes, std::string const& directory) {
    auto options = Service::options(nodes);
    options.id = id;
    options.data = stored_ / directory;
    options.cluster = "fixture";
    options.call_timeout = minutes(1);
    options.events = event_watcher();
    return options;
  }
  /// A tested acceptor cannot reach its peer.
  auto peer_options(std::uint64_t id, side tested) {
    auto options = node_options(id, 2, "pair-" + std::to_string(id));
    std::uint16_t const other = tested == side::dialer ? listener_port_ : free_port();
    options.peers = "1=" + loopback_address(id == 1 ? port_ : other) +
                    ",2=" + loopback_address(id == 2 ? port_ : other) + absent_node();
    return options;
  }
  std::string absent_node() const {
    return release_.lacks_node_3 ? ",3=" + loopback_address(free_port()) : "";
  }
  synod::client_options client_options() {
    return {.servers = loopback_address(listener_port_),
            .cluster = "fixture",
            .call_timeout = minutes(10),
            .events = event_watcher()};
  }
  std::function<void(std::string_view)> event_watcher() {
    return [this](std::string_view event) {
      if (event.find("stranger") != std::string_view::npos) has_reported_stranger_ = true;
    };
  }

  release release_;
  stored_fixture stored_{name_of(release_) + Service::archive};
  std::uint16_t port_ = free_port();  // of the tested node
  std::uint16_t listener_port_ = free_port();
  frame_socket listener_ = frame_socket::listening(listener_port_);
  std::atomic<bool> has_reported_stranger_{false};
};

}  // namespace synod::test::released
