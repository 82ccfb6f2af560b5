// SPDX-License-Identifier: BSL-1.0
// A network inside one process and thread: messages are really passed, by value, in order.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/byte_queue.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/forwarded_request.hpp"

namespace synod::inline SYNOD_ABI {

/// What arrived. It lives until the next message is taken by, or sent to, this node.
template <class Message>
struct arrival {
  node_id from;
  Message const& message;
  synod::payload payload;
};

/// What one replica asks of another. It lives until the next forwarded request is taken by, or sent
/// to, this node.
struct forwarded_arrival {
  node_id from;
  forwarded_request const& what;
  std::span<std::byte const> bytes;
};

/// A queue a node, and one for forwarded requests, where the network carries them. Nodes are named
/// by the list it is made with; what goes to anybody else, or to a node that is cut off, is lost.
template <class Message, bool Forwards = false>
class loopback {
 public:
  explicit loopback(std::span<node_id const> nodes) {
    inboxes_.reserve(nodes.size());
    for (node_id const n : nodes) inboxes_.emplace_back().node = n;
  }

  /// The transport of one node: what its replica sends with. Refers to the network.
  class endpoint {
   public:
    void send(node_id to, Message const& message, payload entries) noexcept {
      net_->send(self_, to, message, entries);
    }
    void send(node_id to, forwarded_request const& what, std::span<std::byte const> bytes) noexcept
      requires Forwards
    {
      net_->send(self_, to, what, bytes);
    }

   private:
    friend class loopback;
    endpoint(loopback& net, node_id self) noexcept : net_(&net), self_(self) {}

    loopback* net_;
    node_id self_;
  };
  endpoint endpoint_of(node_id node) noexcept { return {*this, node}; }

  /// Takes the oldest message for a node: it goes with the next call of `take`.
  std::optional<arrival<Message>> take(node_id node) noexcept {
    inbox* const box = find(node);
    if (box == nullptr) return std::nullopt;
    if (!box->advance()) return std::nullopt;
    envelope const& head = box->messages.front();
    return arrival<Message>{head.from, head.message, {box->messages.front_bytes(), head.entries}};
  }

  /// Calls `each(from, message, payload)` for all that `take` would return; false if nothing.
  template <class Each>
  bool take_all(node_id node, Each&& each) {
    inbox* const box = find(node);
    if (box == nullptr || !box->advance()) return false;
    do {
      envelope const& head = box->messages.front();
      each(head.from, head.message, payload{box->messages.front_bytes(), head.entries});
    } while (box->advance());
    return true;
  }

  /// Takes the oldest forwarded request for a node: it goes with the next call of `take_forwarded`.
  std::optional<forwarded_arrival> take_forwarded(node_id node) noexcept
    requires Forwards
  {
    inbox* const box = find(node);
    if (box == nullptr) return std::nullopt;
    if (box->request_taken) {
      box->requests.pop();
      box->request_taken = false;
    }
    if (box->requests.empty()) return std::nullopt;
    box->request_taken = true;
    addressed_request const& head = box->requests.front();
    return forwarded_arrival{head.from, head.what, box->requests.front_bytes()};
  }

  /// Cuts a node off, and loses what waits for it; or connects it again. Who carries forwarded
  /// requests is to be told (`replica::disconnected`).
  void set_connected(node_id node, bool connected) noexcept {
    if (inbox* const box = find(node)) {
      box->cut = !connected;
      if (box->cut) {
        box->messages.clear();
        box->requests.clear();
        box->taken = box->request_taken = false;
      }
    }
  }

 private:
  struct envelope {
    node_id from;
    Message message;
    std::uint32_t entries;
  };
  struct addressed_request {
    node_id from;
    forwarded_request what;
  };
  struct inbox {
    node_id node;
    byte_queue<envelope> messages;
    byte_queue<addressed_request> requests;
    bool taken = false;
    bool request_taken = false;
    bool cut = false;

    /// Removes the message taken last, and takes the next one if there is any.
    bool advance() noexcept {
      if (taken) messages.pop();
      taken = !messages.empty();
      return taken;
    }
  };

  void send(node_id from, node_id to, Message const& message, payload entries) noexcept {
    inbox* const box = find(to);
    if (box == nullptr || box->cut) return;
    box->messages.push(entries.bytes, from, message, entries.entries);
  }
  void send(node_id from, node_id to, forwarded_request const& what,
            std::span<std::byte const> bytes) noexcept {
    inbox* const box = find(to);
    if (box == nullptr || box->cut) return;
    box->requests.push(bytes, from, what);
  }
  inbox* find(node_id node) noexcept {
    for (inbox& box : inboxes_) {
      if (box.node == node) return &box;
    }
    return nullptr;
  }

  std::vector<inbox> inboxes_;
};

}  // namespace synod::inline SYNOD_ABI
