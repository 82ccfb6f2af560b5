// SPDX-License-Identifier: BSL-1.0
// Drives a core that has no log, using a transport and a single-record store. The record is the
// core's entire persistent state, such as a Paxos acceptor's; each write replaces it.
#pragma once

#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/core_host.hpp"

namespace synod::inline SYNOD_ABI {

/// `send(to, message)` sends a copy of the message to another node and never blocks. Messages may
/// be lost, delayed, reordered or duplicated, but never corrupted.
template <class T, class Message>
concept message_transport = requires(T& net, node_id to, Message const& what) {
  { net.send(to, what) } noexcept;
};

namespace detail {
template <class Core, class Store, class Transport>
using record_host_finding = first_finding<
    finding_of<message_transport<Transport, typename Core::message>
                   ? transport_hook::none
                   : transport_hook::bad_record_send,
               Transport>,
    finding_of<wrong_hosted_store_hook<Core, Store>(), Store>,
    finding_of<record_store<Store, typename Core::batch> ? store_hook::none
                                                         : store_hook::bad_record_recover,
               Store>>;
}  // namespace detail

/// A core, its store and its transport. Messages from the node to itself bypass the transport.
/// There is no thread or clock: the caller passes in events and the time. `sink.decided(decision)`
/// is called from within `step` and `poll`, and must not re-enter them.
template <protocol Core, class Store, class Transport>
class record_host {
  static_assert(sizeof(typename detail::record_host_finding<Core, Store, Transport>::report) != 0);

 public:
  using message = typename Core::message;

  /// The store must outlive this object. Returns any error from the store or `Core::start`.
  static result<record_host> start(typename Core::options const& o, Store& store, Transport net,
                                   instant now) {
    return start(o, store, std::move(net), now,
                 [](auto const&... all) { return Core::start(all...); });
  }
  /// The same with `make` in place of `Core::start`.
  static result<record_host> start(typename Core::options const& o, Store& store, Transport net,
                                   instant now, auto const& make) {
    result<recovered_record<typename Core::batch>> const stored = store.recover();
    if (!stored) return stored.error();
    result<Core> made = make(o, *stored, now);
    if (!made) return made.error();
    return record_host{{std::move(made).value(), store, {o.self, std::move(net), {}}}};
  }

  /// Handles a local request, or a `received<message>` from another node.
  template <class Event, class Sink>
  void step(Event const& event, instant now, Sink&& sink) {
    host_.step(event, {}, now, sink);
    settle(now, sink);
  }
  /// Call at the core's `next_deadline()`, and whenever the store may have completed a write.
  template <class Sink>
  void poll(instant now, Sink&& sink) {
    settle(now, sink);
    if (auto const due = core().next_deadline(); due && *due <= now) {
      step(timer_expired{}, now, sink);
    }
  }

  Core const& core() const& noexcept { return host_.core(); }
  Core core() const&& { return host_.core(); }
  /// Returns the error that stopped the node, such as a store failure; errc::ok while it runs.
  error const& stopped() const& noexcept { return host_.stopped(); }
  error stopped() const&& { return host_.stopped(); }

 private:
  /// Wraps the transport, and queues the node's messages to itself in `own`.
  struct own_transport {
    node_id self;
    Transport net;
    array_queue<message> own;

    void send(node_id to, message const& what, payload) noexcept {
      to == self ? own.push_back(what) : net.send(to, what);
    }
  };

  explicit record_host(core_host<Core, Store, own_transport> made) : host_(std::move(made)) {}

  // Processes completed writes and the node's messages to itself until none are left.
  template <class Sink>
  void settle(instant now, Sink&& sink) {
    own_transport& net = host_.net();
    while (host_.complete_writes(now, sink) || !net.own.empty()) {
      if (net.own.empty()) continue;
      message const what = net.own.front();
      net.own.drop_front(1);
      host_.step(received<message>{net.self, what}, {}, now, sink);
    }
  }

  core_host<Core, Store, own_transport> host_;
};

}  // namespace synod::inline SYNOD_ABI
