// The message policy: Raft messages travel in the application's own message type.
#pragma once

#include <cstdint>

#include "synod/raft/description.hpp"

// begin policy
struct envelope {
  std::uint16_t channel = 0;  // other channels are free for application traffic
  synod::raft::message body;

  friend bool operator==(envelope const&, envelope const&) = default;
};
BOOST_HANA_ADAPT_STRUCT(envelope, channel, body);

struct envelope_policy {
  using message = envelope;
  static constexpr std::uint16_t raft_channel = 7;

  static envelope make(synod::raft::message const& body) noexcept { return {raft_channel, body}; }
  static synod::raft::message const* read(envelope const& m) noexcept {
    return m.channel == raft_channel ? &m.body : nullptr;  // null: the core drops the message
  }
};
// end policy
