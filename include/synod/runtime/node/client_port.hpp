// SPDX-License-Identifier: BSL-1.0
// Accepts remote clients, up to `max_clients` and the limit of open files.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/client_guard.hpp"
#include "synod/runtime/node/cluster_identity.hpp"
#include "synod/runtime/node/peer_links.hpp"
#include "synod/runtime/node/report_once.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Names a client's connection. Above the IDs of a sharded service's nodes.
using client_id = std::uint64_t;
inline constexpr client_id first_client_id = std::uint64_t{1} << 32;

/// In the hello of a plain client that will also try the sharded protocol, so that a sharded node
/// rejects it without a warning.
inline constexpr char const* any_protocol = "any";

/// One of the wire protocols for clients.
class client_codec {
 public:
  virtual cluster_identity identity() const = 0;
  /// Why this client is rejected; empty if it is not. Sets the `hello` of the link.
  virtual result<std::optional<adapters::peer_refusal>> check_hello(peer_link&,
                                                                    std::span<std::byte const>) = 0;
  virtual adapters::peer_refusal refusal_at_limit(std::string const& why) const = 0;
  /// For the log. Empty: not worth a line.
  virtual std::string text_of(adapters::peer_refusal const& why) const { return to_text(why); }
  /// Answers the hello of an admitted client.
  virtual void welcome(peer_link&) = 0;
  virtual std::optional<error> on_request(client_id, peer_link&, frame_kind,
                                          std::span<std::byte const>) = 0;
  virtual void on_disconnect(client_id) = 0;

 protected:
  ~client_codec() = default;
};

class client_port final : private link_protocol {
 public:
  using warning_sink = std::function<void(std::string const& who, std::string const& why)>;

  /// `warn` is called at most once a minute for the same address and reason.
  client_port(alarm_queue& host, adapters::peer_options const& options, std::size_t max_clients,
              client_codec& codec, warning_sink warn)
      : host_(host),
        max_clients_(max_clients),
        codec_(codec),
        warn_(std::move(warn)),
        links_(host, options, *this) {
    buffers_.on_excess = [this] { eviction_.set({}); };
  }

  void set_max_bytes(std::uint64_t bytes) noexcept { buffers_.limit = bytes; }
  buffer_account const& buffers() const noexcept { return buffers_; }
  void evict(peer_link& link, std::string const& why) {
    link.count_eviction();
    report(link, why);
    links_.fail(link, why);
  }

  /// Set it up before any client connects.
  client_guard& guard() noexcept { return guard_; }
  /// From `service_options` or `sharded_options`.
  void set_administrators(auto const& options) {
    guard_.administrators = options.administrators;
    guard_.identifies_callers = restricts_clients(options);
  }
  /// It outlives the port.
  void follow(access_requirement const* access) noexcept { access_ = access; }
  /// Ends the waiting queries of these clients, which connect and ask again.
  void disconnect_if(std::function<bool(client_identity const&)> const& is_affected) {
    std::vector<std::shared_ptr<peer_link>> chosen;
    links_.for_each([&](node_id, peer_link& link) {
      if (is_affected(*link.client)) chosen.push_back(link.shared());
    });
    for (auto const& each : chosen) links_.fail(*each, "its permissions have changed");
  }

  /// Sends the cluster's identity to all clients if it has changed.
  void announce_identity() {
    cluster_identity const own = codec_.identity();
    std::vector<std::byte> bytes = encode_identity(own);
    if (bytes == identity_ || (own.is_blank() && !identity_.empty())) return;
    identity_ = std::move(bytes);
    links_.for_each([this](node_id, peer_link& link) { send_identity(link); });
  }
  /// Likewise, but only looks if `version` differs from the last one.
  void announce_identity(std::uint64_t version) {
    if (std::exchange(identity_version_, version) != version) announce_identity();
  }

  peer_links& links() noexcept { return links_; }
  peer_network& network() const noexcept { return links_.network(); }
  peer_link* link_to(client_id client) const noexcept { return links_.link_to({client}); }
  std::size_t size() const noexcept { return links_.connected(); }
  std::uint64_t rejections() const noexcept { return rejections_; }
  void report(peer_link const& link, std::string const& why) {
    if (reports_.is_due(link.address, why, host_.now()))
      warn_("client " + link.address + ":" + std::to_string(link.port), why);
  }

 private:
  /// A few stay until their hello, which follows the TLS handshake, so that they can be told.
  static constexpr std::ptrdiff_t max_reserved_descriptors = 2;

  std::size_t expected_handshakes() const override {
    return max_clients_ - std::min(max_clients_, size());
  }
  void on_accepted(peer_link& link) override {
    if (!link.has_reserved_descriptor) return;
    ++rejections_;
    report("new clients", std::string("local resource shortage: ") + no_descriptors);
    auto const is_reserved = [](auto const& each) { return each->has_reserved_descriptor; };
    if (std::ranges::count_if(links_.pending(), is_reserved) > max_reserved_descriptors)
      links_.close(**std::ranges::find_if(links_.pending(), is_reserved));
  }
  std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                std::span<std::byte const> body) override {
    if (link.established != node_id{})
      return codec_.on_request(link.established.value, link, kind, body);
    if (kind != frame_kind::hello) return error{errc::bad_input, "frame: unexpected kind", 0};
    auto const wrong = codec_.check_hello(link, body);
    if (!wrong) return wrong.error();
    if (*wrong) {
      if (std::string const why = codec_.text_of(**wrong); !why.empty()) report(link, why);
      peer_links::reject(link, **wrong);
    } else if (access_ != nullptr && access_->blocks_clients()) {
      peer_links::reject(link, {adapters::hello_refusal::lacks_rules, {}, {}});
    } else if (link.has_reserved_descriptor) {
      peer_links::reject(link, codec_.refusal_at_limit(no_descriptors));
    } else if (size() >= max_clients_) {
      ++rejections_;
      std::string const why =
          "limit of " + std::to_string(max_clients_) + " clients reached; raise max_clients";
      report("new clients", why);
      peer_links::reject(link, codec_.refusal_at_limit(why));
    } else {
      link.client = guard_.identify(link);
      announce_identity();
      links_.establish({next_id_++}, link);
      link.charge_to(&buffers_);
      link.open();
      send_identity(link);
      codec_.welcome(link);
    }
    return std::nullopt;
  }
  void on_handshake_failed(peer_link const& link, link_stage, std::string const& why) override {
    if (link.is_to_blame) report(link, why);
  }
  void on_down(node_id client, std::string const&) override {
    links_.remove(client);
    codec_.on_disconnect(client.value);
  }
  void on_local_problem(std::string const& why, bool) override { report("new clients", why); }

  void send_identity(peer_link& to) const {
    if (to.hello->protocol >= one_history_version) to.send(2, frame_kind::message, identity_);
  }
  void evict_largest() {
    while (buffers_.used > buffers_.limit) {
      peer_link* largest = nullptr;
      auto const consider = [&](node_id, peer_link& link) {
        if (largest == nullptr || link.counted_bytes() > largest->counted_bytes()) largest = &link;
      };
      links_.for_each(consider);
      if (largest == nullptr || largest->counted_bytes() == 0) return;
      evict(*largest, "its buffers are the largest, and `max_client_bytes` is used up");
    }
  }
  void report(std::string const& who, std::string const& why) {
    if (reports_.is_due(who, why, host_.now())) warn_(who, why);
  }

  static constexpr char const* no_descriptors = "too close to the limit of open files (ulimit -n)";

  alarm_queue& host_;
  std::size_t max_clients_;
  client_codec& codec_;
  warning_sink warn_;
  client_guard guard_{host_.driver()};
  access_requirement const* access_ = nullptr;
  report_once reports_;
  client_id next_id_ = first_client_id;
  std::uint64_t rejections_ = 0;
  std::vector<std::byte> identity_;  // as last sent
  std::uint64_t identity_version_ = 0;
  buffer_account buffers_;
  alarm_queue::alarm eviction_{host_, [this] { evict_largest(); }};
  peer_links links_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
