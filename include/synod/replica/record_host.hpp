// SPDX-License-Identifier: BSL-1.0
// Hosts a core that has no log: over a transport and a store of one record. The record is all that
// the core keeps on disk, such as a Paxos acceptor's state; each write replaces it.
#pragma once

#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/array_queue.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/consensus/protocol.hpp"
#include "synod/consensus/record_store.hpp"
#include "synod/replica/core_host.hpp"

namespace synod::inline SYNOD_ABI {

/// `send(to, message)`, to other nodes, copies the message before it returns. It may lose,
/// delay, reorder and repeat messages; it never alters them and never blocks.
template <class T, class Message>
concept message_transport = requires(T& net, node_id to, Message const& what) {
  { net.send(to, what) } noexcept;
};

/// A core, its store and its transport; what the node says to itself stays inside. No thread and no
/// clock: its owner passes in events and the time. `decided(decision)` of the sink is called within
/// these calls, and must not make another one.
template <protocol Core, record_store<typename Core::batch> Store,
          message_transport<typename Core::message> Transport>
class record_host {
 public:
  using message = typename Core::message;

  /// The store must outlive the host. Errors: those of the store, and of `Core::start`.
  static result<record_host> start(typename Core::options const& o, Store& store, Transport net,
                                   instant now) {
    result<recovered_record<typename Core::batch>> const stored = store.recover();
    if (!stored) return stored.error();
    result<Core> made = Core::start(o, *stored, now);
    if (!made) return made.error();
    return record_host{{std::move(made).value(), store, {o.self, std::move(net), {}}}};
  }

  /// A request, or `received<message>` from another node.
  template <class Event, class Sink>
  void step(Event const& event, instant now, Sink&& sink) {
    host_.step(event, {}, now, sink);
    settle(now, sink);
  }
  /// At `next_deadline()`, and when the store may have written.
  template <class Sink>
  void poll(instant now, Sink&& sink) {
    settle(now, sink);
    if (auto const due = core().next_deadline(); due && *due <= now) {
      step(timer_expired{}, now, sink);
    }
  }

  Core const& core() const noexcept { return host_.core(); }
  /// Why it has stopped; errc::ok while it runs. It stops when its store fails.
  error const& stopped() const noexcept { return host_.stopped(); }

 private:
  /// Keeps what the node sends to itself.
  struct own_transport {
    node_id self;
    Transport net;
    array_queue<message> own;

    void send(node_id to, message const& what, payload) noexcept {
      to == self ? own.push_back(what) : net.send(to, what);
    }
  };

  explicit record_host(core_host<Core, Store, own_transport> made) : host_(std::move(made)) {}

  // Until there is nothing left to do but wait.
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
