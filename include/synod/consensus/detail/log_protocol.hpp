// SPDX-License-Identifier: BSL-1.0
// The contract of cores that agree on a log.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI {

/// A client's request: append `count` consecutive entries of `bytes` together, whose content is
/// the payload of this event.
struct propose {
  ticket id;
  std::uint32_t count = 1;
  std::uint64_t bytes = 0;
};

/// Why a proposal was refused. Each means: certainly in no log.
enum class refusal : std::uint8_t {
  not_leader,  ///< ask the leader named beside it, where one is known
  full,        ///< too much is outstanding: try again later
  too_large,   ///< more bytes than a message carries, or more entries than may be uncommitted
  stopped,     ///< this node has stopped
  impossible,  ///< a change that makes no sense for this group, or no framed entries
  /// Of a change of the group: too few of those who would vote are heard. Of a call to a node: its
  /// state differs from another's, and no majority confirms either (docs/data-safety.md).
  no_quorum,
  overloaded,  ///< a request with a `flow_id` has waited too long: send less
};
constexpr char const* name_of(refusal reason) noexcept {
  constexpr char const* names[] = {"not_leader", "full",      "too_large", "stopped",
                                   "impossible", "no_quorum", "overloaded"};
  return names[static_cast<int>(reason)];
}

/// A client's question: from which index on may a machine answer, so that the answer shows all that
/// was done before it was asked? Answered by `read_ready(ticket, index)`, once a quorum has
/// confirmed the leader after the question came, or by `read_failed(ticket, why, leader)`. Any
/// number of reads can wait if their tickets come from a counter.
struct read_index {
  ticket id;
};

/// When the joint configuration of a change is left.
enum class leave_joint : std::uint8_t {
  automatically,
  /// By a later `change_members` without changes. It is entered at once, so new voters must be
  /// learners that have caught up.
  explicitly,
};
constexpr leave_joint last_value(leave_joint) noexcept { return leave_joint::explicitly; }

/// An operator's request: the group becomes another one, and goes on meanwhile. Newcomers catch up
/// before they vote. Accepted means that it is under way; it survives the leader.
template <std::size_t N>
struct basic_change_members {
  ticket id;
  fixed_vector<membership_change, N> changes;
  leave_joint leave = leave_joint::automatically;
};
using change_members = basic_change_members<max_group_size>;
/// An operator's request: that voter is to lead; 0: any other one. What becomes of it shows in
/// `leadership()`.
struct transfer_leadership {
  node_id to;
  std::optional<ticket> id = {};  ///< if set, the host is told when the transfer cannot start
};

/// Starts an election without waiting for the time-out. Nodes that hear a leader still reject it:
/// use `transfer_leadership` then. Leaders and learners ignore it.
struct campaign_now {};

/// A storage has loaded entries for which its `fetch_entries` had returned false.
struct entries_fetched {};

/// What the outside may know of who leads in `ballot`, as far as this node knows.
struct leadership {
  synod::ballot ballot;
  std::optional<node_id> leader;  ///< the last one it followed in this ballot, or itself
  bool leads = false;             ///< this node itself

  friend constexpr bool operator==(leadership const&, leadership const&) = default;
};

/// What a core asks its storage synchronously, from memory, about what it does not keep itself.
/// Answers are as of the last write issued.
/// `run_at(i)`: the run that holds i, its first position as far back as the storage knows it;
/// empty where i is compacted or beyond the end. `base()`: the last compacted entry; {0, 0} where
/// none is. `fits(first, last, bytes)`: the last index up to which payloads of one run, from
/// `first` on, take at most `bytes` and stand together in memory; at least `first`.
/// `configuration_before(i)`: the last one strictly below i; the snapshot's counts.
template <class S>
concept log_reader = requires(S const& storage, log_index i, std::uint64_t bytes) {
  { storage.run_at(i) } noexcept -> std::same_as<std::optional<entry_run>>;
  { storage.base() } noexcept -> std::same_as<log_position>;
  { storage.fits(i, i, bytes) } noexcept -> std::same_as<log_index>;
  {
    storage.configuration_before(i)
  } noexcept -> std::same_as<std::optional<basic_configuration<member_capacity_of<S>>>>;
};

/// The first part of a run that the storage holds, as long as one `read` of a log store
/// (store/log_store.hpp) gives: up to where a payload's bytes stand in one piece of memory. What
/// carries nothing is one piece.
template <log_reader S>
entry_run one_piece(S const& storage, entry_run which) noexcept {
  if (which.kind == entry_kind::payload && which.last != which.first.index) {
    which.last = storage.fits(which.first.index, which.last, ~std::uint64_t{0});
  }
  return which;
}

namespace detail {

template <class S>
concept fetches_entries = requires(S const& storage, entry_run const& which) {
  { storage.fetch_entries(which) } -> std::same_as<bool>;
};

template <class Host>
concept has_appended = requires(Host& host, ticket id, log_position first) {
  { host.appended(id, first) } noexcept;
};

template <class Host>
concept vetoes_campaigns = requires(Host& host) {
  { host.may_campaign() } -> std::convertible_to<bool>;
};
template <class Host>
concept vetoes_commits = requires(Host& host) {
  { host.may_commit() } -> std::convertible_to<bool>;
};
template <class Host>
concept takes_refusal_reasons = requires(Host& host, std::optional<node_id> leader, error why) {
  host.refused(ticket{}, refusal{}, leader, why);
};
template <class Host>
concept takes_read_reasons = requires(Host& host, std::optional<node_id> leader, error why) {
  host.read_failed(ticket{}, refusal{}, leader, why);
};
template <class Host>
concept hears_leader_changes =
    requires(Host& host, leadership const& now) { host.leader_changed(now); };
template <class Host, std::size_t N>
concept hears_members =
    requires(Host& host, basic_configuration<N> const& now) { host.members_changed(now, true); };
template <class Host>
concept hears_drops = requires(Host& host, error why) { host.message_dropped(node_id{}, why); };

template <class Host, std::size_t N>
inline constexpr host_hook::id wrong_optional_host_hook =
    first_wrong(SYNOD_MISTYPED(host_hook, Host, may_campaign, vetoes_campaigns<Host>),
                SYNOD_MISTYPED(host_hook, Host, may_commit, vetoes_commits<Host>),
                SYNOD_MISTYPED(host_hook, Host, leader_changed, hears_leader_changes<Host>),
                SYNOD_MISTYPED(host_hook, Host, members_changed, (hears_members<Host, N>)),
                SYNOD_MISTYPED(host_hook, Host, message_dropped, hears_drops<Host>));

}  // namespace detail

/// What a log core needs of its host besides the effects: the storage to read from, and where to
/// say what became of a request. `appended(ticket, position)` gives the position of the first of
/// the entries, and the core forgets the ticket; `refused(ticket, why, leader)` ends it.
template <class Host, class Core>
concept log_host =
    effect_sink<Host, Core> &&
    requires(Host& host, ticket t, refusal y, std::optional<node_id> leader) {
      { host.storage() } noexcept -> std::same_as<typename Core::storage const&>;
      requires detail::has_appended<Host>;
      requires detail::takes_refusal_reasons<Host> || requires {
        { host.refused(t, y, leader) } noexcept;
      };
    } &&
    detail::wrong_optional_host_hook<Host, member_capacity_of<Core>> == detail::host_hook::none;

/// A storage that keeps a snapshot: `snapshot()` is the newest durable one, or the one that a write
/// issued last installs; empty where there is none.
template <class S>
concept snapshot_reader = log_reader<S> && requires(S const& storage) {
  {
    storage.snapshot()
  } noexcept -> std::same_as<std::optional<basic_snapshot_info<member_capacity_of<S>>>>;
};

/// What a host hears of its reads.
template <class Host>
concept read_host =
    requires(Host& host, ticket t, log_index i, refusal y, std::optional<node_id> leader) {
      { host.read_ready(t, i) } noexcept;
      requires detail::takes_read_reasons<Host> || requires {
        { host.read_failed(t, y, leader) } noexcept;
      };
    };

/// A core that agrees on a log: `decided(upto)` says that every entry up to that index is
/// committed. `payload_of(message)` names the run whose payload travels with a message, if any.
template <class Core>
concept log_protocol =
    protocol<Core> && log_reader<typename Core::storage> && log_host<host_archetype<Core>, Core> &&
    std::same_as<typename Core::decision, log_index> &&
    std::same_as<typename Core::batch, basic_log_batch<member_capacity_of<Core>>> &&
    std::same_as<typename Core::recovered, basic_recovered_log<member_capacity_of<Core>>> &&
    std::same_as<typename Core::request, propose> &&
    requires(Core const core, typename Core::message const& message) {
      { Core::payload_of(message) } noexcept -> std::same_as<std::optional<entry_run>>;
      { core.commit() } noexcept -> std::same_as<log_index>;
    };

/// A log core that also tells from which index on a read is linearizable.
template <class Core>
concept linearizable_reads =
    log_protocol<Core> && requires(Core core, instant now, host_archetype<Core>& host) {
      { core.step(read_index{}, now, host) } noexcept;
    };

/// A log core whose group can change, and its leader hand over. `members()`: the last configuration
/// in its log. `successor()`: whom a leader hands over to; 0: nobody. `keeps_up(node, now)`:
/// whether a leader hears that node, and it is about as far as a quorum.
template <class Core>
concept reconfigurable =
    log_protocol<Core> && requires(Core core, instant now, host_archetype<Core>& host,
                                   basic_change_members<member_capacity_of<Core>> const& change,
                                   transfer_leadership const& transfer) {
      { core.step(change, now, host) } noexcept;
      { core.step(transfer, now, host) } noexcept;
      {
        core.members()
      } noexcept -> std::same_as<basic_configuration<member_capacity_of<Core>> const&>;
      { core.successor() } noexcept -> std::same_as<node_id>;
      { core.keeps_up(node_id{}, now) } noexcept -> std::same_as<bool>;
    };

/// A ballot, and the hard state of a node that is in it.
struct entered_ballot {
  synod::ballot ballot;
  hard_state hard;
};
/// A log core whose log can be continued while it does not run (service/go_on_alone.hpp).
/// `next_ballot(held)` is above all that a node with that hard state has seen.
template <class Core>
concept recoverable_by_force = log_protocol<Core> && requires(hard_state const& held) {
  { Core::next_ballot(held) } noexcept -> std::same_as<entered_ballot>;
};

/// A log core that brings followers up to date by snapshots: `chunk_of(message)` names the part of
/// a snapshot that travels with a message, if any. Its bytes are looked up when the message leaves.
template <class Core>
concept installs_snapshots =
    log_protocol<Core> && requires(Core const core, typename Core::message const& message) {
      { Core::chunk_of(message) } noexcept -> std::same_as<std::optional<snapshot_chunk>>;
    };

template <class Core>
  requires requires { typename Core::storage; }
struct host_archetype<Core> {
  void write(basic_log_batch<member_capacity_of<Core>> const&, write_id) noexcept;
  void send(node_id, sealed<typename Core::message> const&) noexcept;
  void decided(log_index) noexcept;
  void stopped(error) noexcept;
  typename Core::storage const& storage() noexcept;
  void appended(ticket, log_position) noexcept;
  void refused(ticket, refusal, std::optional<node_id>) noexcept;
  void read_ready(ticket, log_index) noexcept;
  void read_failed(ticket, refusal, std::optional<node_id>) noexcept;
};

}  // namespace synod::inline SYNOD_ABI
