// SPDX-License-Identifier: BSL-1.0
// The contract of every core: one way in (`step`), effects on the host the only way out.
//
// A core is a regular value. It never blocks, throws, allocates, reads a clock or draws a number
// that its caller did not seed. A step first decides, then emits: at most one write, then answers
// to requests, then sends, then decisions, then the rest. A host must not call `step` from
// inside an effect.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/detail/sealed.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
/// Nodes that draw the same time-outs split their votes for ever. A small seed is a default or a
/// constant that they may share, so the ID goes into it; a drawn one stays as it is.
constexpr std::uint64_t seed_of_node(std::uint64_t seed, node_id self) noexcept {
  return seed >> 32 == 0 ? seed ^ mix64(seed ^ self.value) : seed;
}

/// Tells a host that forgot a field from a message that has lost its payload.
template <class Number>
inline constexpr Number omitted = ~Number{0};

/// As a member, it keeps an aggregate from being copied or moved.
struct refers_to_the_message {
  constexpr refers_to_the_message() = default;
  refers_to_the_message(refers_to_the_message const&) = delete;  // queue the message, not the event
  refers_to_the_message& operator=(refers_to_the_message const&) = delete;
};
}  // namespace detail

/// Time has passed: `next_deadline` is due. An earlier one does nothing.
struct timer_expired {};

/// A write is on disk.
struct persisted {
  completion done;
};

/// A write failed. The core stops: it never goes on from memory.
struct write_failed {
  write_id which;
};

/// A message arrived, with so many payload entries, of so many bytes together, beside it. A part of
/// a snapshot has bytes and no entries. Omitting a number that the message needs is a contract
/// violation; `core_host` fills both in. The event refers to the message, so it cannot be copied or
/// moved: queue the message.
template <class Message>
struct received {
  node_id from;
  Message const& message;
  std::uint32_t entries = detail::omitted<std::uint32_t>;
  std::uint64_t bytes = detail::omitted<std::uint64_t>;
  [[no_unique_address]] detail::refers_to_the_message not_copyable{};
};

/// The connection to a node has ended, and what came by it was stepped before. A hint: the node may
/// run all the same. A core need not take this event (`hears_of_connections`).
struct connection_lost {
  node_id with;
};

/// What every core needs of its host.
/// `write(batch, id)`: make the batch durable in the order issued; it takes the payload of the
/// running event over before it returns. `send(to, sealed)`: deliver once it opens, also where `to`
/// is the node itself; loss, duplication and reordering are allowed. `decided(d)`: the protocol's
/// outcome. `stopped(e)`: the core has stopped for good and says why.
template <class Host, class Core>
concept effect_sink = requires(Host& host, typename Core::batch const& batch, write_id id,
                               node_id to, sealed<typename Core::message> const& message,
                               typename Core::decision const& decision, error why) {
  { host.write(batch, id) } noexcept;
  { host.send(to, message) } noexcept;
  { host.decided(decision) } noexcept;
  { host.stopped(why) } noexcept;
};

/// The least host of a core, declared only: a concept cannot say "for all hosts".
template <class Core>
struct host_archetype;

/// A consensus core.
/// `start(options, recovered, now)` checks both and gives a core or an error. A default-constructed
/// core has not started: no deadline, and a step on it is a contract violation.
/// `fingerprint()` is of the abstract state: equal for two histories that lead to one situation.
/// `broken_invariant()` is null, or the name of the invariant that does not hold.
template <class Core>
concept protocol =
    std::regular<Core> && effect_sink<host_archetype<Core>, Core> &&
    requires(Core core, Core const same, typename Core::options const& options,
             typename Core::recovered const& recovered, typename Core::request const& request,
             received<typename Core::message> const& arrival, instant now,
             host_archetype<Core>& host) {
      { Core::start(options, recovered, now) } noexcept -> std::same_as<result<Core>>;
      { core.step(timer_expired{}, now, host) } noexcept;
      { core.step(arrival, now, host) } noexcept;
      { core.step(persisted{}, now, host) } noexcept;
      { core.step(write_failed{}, now, host) } noexcept;
      { core.step(request, now, host) } noexcept;
      { same.next_deadline() } noexcept -> std::same_as<std::optional<instant>>;
      { same.fingerprint() } noexcept -> std::same_as<std::uint64_t>;
      { same.broken_invariant() } noexcept -> std::same_as<char const*>;
      { same.durable_upto() } noexcept -> std::same_as<durable const&>;
    };

/// A core that need not wait for silence.
template <class Core>
concept hears_of_connections = requires(Core core, instant now, host_archetype<Core>& host) {
  { core.step(connection_lost{}, now, host) } noexcept;
};

template <class Core>
struct host_archetype {
  void write(typename Core::batch const&, write_id) noexcept;
  void send(node_id, sealed<typename Core::message> const&) noexcept;
  void decided(typename Core::decision const&) noexcept;
  void stopped(error) noexcept;
};

}  // namespace synod::inline SYNOD_ABI
