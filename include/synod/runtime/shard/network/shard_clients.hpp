// SPDX-License-Identifier: BSL-1.0
// A sharded node's side of its client protocol, on a `client_port`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/client_port.hpp"
#include "synod/runtime/shard/network/request_server.hpp"
#include "synod/runtime/shard/network/sharded_identity.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class shard_clients final : private runtime::client_codec {
 public:
  shard_clients(runtime::alarm_queue& node, node_identity const& identity,
                group_storage const& storage, request_server& server, event_log& log,
                std::uint32_t max_clients, adapters::encryption* tls)
      : node_(node),
        identity_(identity),
        storage_(storage),
        server_(server),
        log_(log),
        max_clients_(max_clients),
        tls_(tls) {}

  maybe_error listen(adapters::peer_address const& at, sharded_options const& options) {
    port_.emplace(node_, mesh_link_options(client_silence, tls_, 0), max_clients_,
                  static_cast<client_codec&>(*this),
                  [this](std::string const& who, std::string const& why) {
                    log_.report("no connection with " + who + ": " + why);
                  });
    port_->set_administrators(options);
    port_->guard().on_audit = [this](std::string const& line) { return log_.report(line), true; };
    server_.guard_by(port_->guard(), identity_.machines().calls());
    port_->set_max_bytes(options.max_client_bytes);
    auto failed = port_->links().network().listen(at);
    if (!failed) port_->links().network().start_accepting();
    return failed;
  }
  void stop() {
    if (port_) mesh_link::stop_all(port_->links());
  }

  std::size_t size() const noexcept { return port_ ? port_->size() : 0; }
  std::uint64_t rejections() const noexcept { return port_ ? port_->rejections() : 0; }
  std::uint64_t bytes() const noexcept { return port_ ? port_->buffers().used : 0; }
  std::uint64_t evictions() const noexcept { return port_ ? port_->buffers().evictions : 0; }
  mesh_link* link_to(origin_id client) const { return mesh_link::of(port_->link_to(client)); }

  /// Empty: the node has no client port.
  void set_address(node_id node, std::string const& address) {
    directory_.client_addresses[node] = address;
    has_new_addresses_ = true;
  }
  void erase_address(node_id node) {
    directory_.client_addresses.erase(node);
    has_new_addresses_ = true;
  }
  void announce_identity() {
    if (port_) port_->announce_identity();
  }
  /// Sends the directory to all clients if it has changed.
  void announce() {
    if (!port_ || (!std::exchange(has_new_addresses_, false) &&
                   directory_.map_version == identity_.map_version()))
      return;
    directory_.map_version = identity_.map_version();
    mesh_notice const notice{directory_};
    port_->links().for_each(
        [&](node_id, peer_link const& link) { mesh_link::of(&link)->send_notice(notice); });
  }

 private:
  using peer_link = runtime::peer_link;
  using verdict = std::optional<adapters::peer_refusal>;

  runtime::cluster_identity identity() const override {
    return identity_of(identity_, stored_restore(storage_));
  }
  result<verdict> check_hello(peer_link& link, byte_view body) override {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    link.hello = hello->peer;
    answer_ = identity_.hello_for_client(*hello);
    sends_schemas_ = identity_.machines().calls().differs_from(hello->peer.from.process);
    is_probe_ = hello->peer.from.agrees_by == runtime::any_protocol;
    return check(*hello);
  }
  verdict check(mesh_hello const& hello) const {
    if (auto wrong = sharding::check_hello(hello, answer_)) return wrong;
    if (hello.peer.from.node != node_id{})
      return mesh_refusal("this is a client port; nodes connect to the address in `peers`");
    if (identity_.recovery().is_pending())
      return mesh_refusal(
          "the node waits for the other survivors of a forced recovery; see its log");
    if (!identity_.may_serve())
      return mesh_refusal("the node is not part of a cluster yet: " + identity_.obstacle());
    return std::nullopt;
  }
  adapters::peer_refusal refusal_at_limit(std::string const& why) const override {
    return mesh_refusal(why, adapters::hello_refusal::stops);
  }
  std::string text_of(adapters::peer_refusal const& why) const override {
    return is_probe_ ? "" : refusal_text(why);
  }
  void welcome(peer_link& raw) override {
    auto const link = std::make_shared<mesh_link>(node_, raw, port_->links());
    raw.attachment = link;
    link->send_hello(answer_);
    if (sends_schemas_)
      raw.send(2, runtime::frame_kind::ready, {}, identity_.machines().calls().schemas());
    link->send_notice(node_directory{identity_.map_version(), directory_.client_addresses});
  }
  std::optional<error> on_request(origin_id from, peer_link& raw, runtime::frame_kind kind,
                                  byte_view body) override {
    if (kind == runtime::frame_kind::forwarded) {
      return read_calls(body, [&](call_record const& each) {
        return raw.stage != mesh_link::link_stage::open ||
               server_.on_request(from, each, raw.client);
      });
    }
    auto const notice = decode<mesh_notice>(body);
    auto const* const request = notice ? std::get_if<map_request>(&*notice) : nullptr;
    if (kind != runtime::frame_kind::ready || request == nullptr) return unexpected_frame;
    mesh_link::of(&raw)->send_notice(map_response{identity_.map_after(request->known_version)});
    return std::nullopt;
  }
  void on_disconnect(origin_id gone) override { server_.on_disconnect(gone); }

  runtime::alarm_queue& node_;
  node_identity const& identity_;
  group_storage const& storage_;
  request_server& server_;
  event_log& log_;
  std::uint32_t max_clients_;
  adapters::encryption* tls_;
  mesh_hello answer_;           // to the hello that is being checked
  bool is_probe_ = false;       // likewise
  bool sends_schemas_ = false;  // likewise
  node_directory directory_;
  bool has_new_addresses_ = false;
  std::optional<runtime::client_port> port_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
