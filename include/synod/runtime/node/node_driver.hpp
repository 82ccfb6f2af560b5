// SPDX-License-Identifier: BSL-1.0
// What a node needs from its environment. The Asio adapter and the simulator implement it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/service/detail/service_error.hpp"
#include "synod/wire/detail/peer_address.hpp"

// Only declared, so that a program on the compiled library does not parse the wire protocol.
namespace synod::inline SYNOD_ABI::adapters {
struct peer_options;
}

namespace synod::inline SYNOD_ABI::runtime {

class peer_link;
enum class frame_kind : std::uint8_t;
enum class link_stage : std::uint8_t;

/// The events of a `peer_network`. The caller keeps the link alive during each call.
class link_events {
 public:
  /// A new link, in the stage `hello_awaited`.
  virtual void on_accepted(peer_link& link) = 0;
  virtual void on_accept_failed(std::string const& reason) = 0;

  /// Each dial ends in one of these three. The new link is in the stage `hello_sent`.
  virtual void on_dialled(node_id node, peer_link& link) = 0;
  virtual void on_dial_failed(node_id node, std::string const& reason) = 0;
  virtual void on_local_shortage(node_id node, std::string const& reason) = 0;

  /// An error ends the link.
  virtual std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                        std::span<std::byte const> body) = 0;
  /// The link is not open after `peer_options::hello_timeout`.
  virtual void on_late(peer_link& link) = 0;
  /// The link has closed, other than by `close`.
  virtual void on_end(peer_link& link, link_stage before, std::string const& reason) = 0;

 protected:
  ~link_events() = default;
};

/// A listener and outgoing dials. No member function raises an event before it returns.
class peer_network {
 public:
  /// Returns the error, if any.
  virtual maybe_error listen(adapters::peer_address const& at) = 0;
  virtual std::uint16_t port() const = 0;
  virtual void start_accepting() = 0;
  /// One dial at a time for each node.
  virtual void dial(adapters::peer_location const& to) = 0;
  virtual void cancel_dial(node_id node) = 0;
  /// Stops accepting and dialing. Existing links stay.
  virtual void stop() = 0;

 protected:
  ~peer_network() = default;
};

class node_driver {
 public:
  virtual instant now() const noexcept = 0;
  /// The time after a replica has executed this entry or query. A simulation charges for it.
  virtual instant time_after(std::span<std::byte const>) noexcept { return now(); }
  /// Also counts the time during which the computer is suspended.
  virtual instant lease_clock() const noexcept { return now(); }
  /// The wall clock, which may be wrong.
  virtual std::uint64_t unix_ms() const noexcept { return 0; }
  /// A simulation counts each byte of a log this often, so that short runs reach the cap.
  virtual std::uint64_t log_weight() const noexcept { return 1; }
  virtual std::uint64_t random_bits() = 0;
  /// Calls `alarm_queue::poll` at that time or earlier, but not before returning. Empty: nothing
  /// is due.
  virtual void set_timer(std::optional<instant> due) = 0;
  virtual std::shared_ptr<peer_network> make_network(adapters::peer_options const& options,
                                                     link_events& events) = 0;

 protected:
  ~node_driver() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime
