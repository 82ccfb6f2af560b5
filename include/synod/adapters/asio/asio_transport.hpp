// SPDX-License-Identifier: BSL-1.0
// The transport between nodes, on TCP by Boost.Asio: one connection a pair of nodes. Raft's
// messages are described here for the codec; those of a core of your own you describe.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/raft/description.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/transport.hpp"
#include "synod/runtime/asio/loopback_check.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/plain/peer_table.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "synod/wire/detail/peer_handler.hpp"
#include "synod/wire/detail/peer_hello.hpp"
#include "synod/wire/detail/peer_hooks.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Listens for the nodes with lower ids, dials those with higher ones, and tells the handler what
/// comes. Everything happens on the thread that runs the loop, which, as the handler, outlives the
/// transport. Destroying it closes all connections without another call to the handler.
template <reflected Message, class Handler>
class asio_transport {
  static_assert(sizeof(synod::detail::hook_report<
                       synod::detail::missing_peer_hook<Handler, Message>(), Handler>) != 0);

  using hub = runtime::peer_table<Message, Handler>;

 public:
  /// `nodes` are all nodes of the cluster with their addresses; the entry of this node itself is
  /// passed over. The options must be in their ranges (`check`).
  asio_transport(boost::asio::io_context& loop, peer_identity const& self,
                 std::vector<peer_location> const& nodes, Handler& handler,
                 peer_options const& chosen = {},
                 std::source_location by = std::source_location::current()) {
    static_assert(
        sizeof(synod::detail::hook_report<synod::detail::wrong_peer_hook<Handler>, Handler>) != 0);
    SYNOD_EXPECTS_OF(by, check(chosen).code == errc::ok,
                     "asio_transport: an option is out of range");
    SYNOD_EXPECTS_OF(by,
                     self.cluster.size() <= max_peer_text && self.about.size() <= max_peer_text &&
                         self.founders.size() <= max_peer_text,
                     "asio_transport: a name exceeds 64 characters");
    runner_ = std::make_shared<runtime::node_runner>(loop);
    peer_options own = chosen;
    own.seed += mix64(self.node.value);  // so that nodes with one seed do not dial together
    hub_ = std::make_shared<hub>(runner_->node(), self, own, nodes, handler);
  }
  asio_transport(asio_transport&&) noexcept = default;
  asio_transport& operator=(asio_transport&&) = delete;
  ~asio_transport() {
    if (!hub_) return;
    hub_->stop();
    // A handler may destroy the transport while the table is calling it.
    if (runner_->loop().get_executor().running_in_this_thread()) {
      runtime::post_to(runner_->loop(), [kept = std::pair{runner_, hub_}] {});
    }
  }

  /// Binds the address and listens; port 0: one of the system's choice. Resolves a host name while
  /// the caller waits. Gives what is wrong, in words, and otherwise nothing. See
  /// `peer_options::trusts_network`.
  [[nodiscard]] std::optional<std::string> listen(peer_address const& at) {
    if (hub_->options().encryption == nullptr && !hub_->options().trusts_network &&
        !runtime::is_loopback(at))
      return runtime::open_listener_text(at, "`encryption`");
    return synod::detail::error_text(hub_->listen(at));
  }
  /// The port that is listened on.
  std::uint16_t port() const { return hub_->port(); }

  /// Accepts and dials from now on. Once, after `listen`.
  void start() { hub_->begin(); }

  /// One more node, or another address of one: the two are tried in turn.
  void meet(peer_location const& at) { hub_->meet(at); }
  /// It may come with a new disk, whose first life is 1.
  void forget_life(node_id node) { hub_->forget_life(node); }
  /// Nodes for whom `is_gone(node)` says so have left: they are not dialled any more. Who comes by
  /// itself is listened to, so that it gets to know.
  template <class IsGone>
  void part_with_all(IsGone&& is_gone) {
    hub_->part_with_all(is_gone);
  }
  /// The nodes are no longer those that it was told: the log tells them, and may not have told the
  /// others yet. Both of two nodes dial.
  void follow_log() { hub_->follow_log(); }
  /// `peer_identity::founders`: of this node from the next hello on, and of a connected one.
  void set_founders(std::string founders) { hub_->set_founders(std::move(founders)); }

  /// Nodes that are connected.
  std::size_t connected() const noexcept { return hub_->connected(); }

  bool is_connected(node_id node) const noexcept { return hub_->is_connected(node); }
  /// The `protocol_version` of a connected node's program; 0: it is not connected.
  std::uint32_t protocol_of(node_id node) const noexcept { return hub_->protocol_of(node); }
  /// What a connected node says about itself (`peer_identity::about`), printable; else empty.
  std::string about(node_id node) const { return hub_->about(node); }

  /// What a replica sends with: a reference to the transport. Neither call blocks; both copy what
  /// they are given, once.
  class endpoint {
   public:
    /// False: lost, because there is no connection, or no room in its queue. What was queued before
    /// stays: of a run of appends the earlier ones are of use without the later ones, not the
    /// other way round.
    bool send(node_id to, Message const& message, payload entries) noexcept {
      return hub_->send(to, message, entries);
    }
    /// False: certainly not sent.
    bool send(node_id to, forwarded_request const& what,
              std::span<std::byte const> bytes) noexcept {
      return hub_->send(to, what, bytes);
    }

   private:
    friend class asio_transport;
    explicit endpoint(hub& to) noexcept : hub_(&to) {}

    hub* hub_;
  };
  endpoint sender() noexcept { return endpoint(*hub_); }

  static_assert(transport<endpoint, Message> && forwards_requests<endpoint>);

 private:
  std::shared_ptr<runtime::node_runner> runner_;
  std::shared_ptr<hub> hub_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
