// SPDX-License-Identifier: BSL-1.0
// The messages: RequestVote, AppendEntries and InstallSnapshot with their replies (Raft, figures 2
// and 13), pre-vote, leadership confirmation (ReadIndex) and leadership transfer (Raft
// dissertation, sections 9.6, 6.4 and 3.10), as one small trivially copyable struct.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::raft {

enum class message_type : std::uint8_t {
  vote,
  vote_reply,
  append,
  append_reply,
  pre_vote,
  pre_vote_reply,
  confirm,
  confirm_reply,
  snapshot,
  snapshot_reply,
  timeout_now,
  read_index_reply,
  read_index,
};
constexpr char const* name_of(message_type type) noexcept {
  constexpr char const* names[] = {"vote",      "vote_reply",     "append",      "append_reply",
                                   "pre_vote",  "pre_vote_reply", "confirm",     "confirm_reply",
                                   "snapshot",  "snapshot_reply", "timeout_now", "read_index_reply",
                                   "read_index"};
  return names[static_cast<int>(type)];
}
using synod::operator<<;
/// Replies have the odd numbers.
constexpr bool is_reply(message_type type) noexcept { return static_cast<int>(type) % 2 == 1; }
static_assert(!is_reply(message_type::vote) && is_reply(message_type::vote_reply) &&
              !is_reply(message_type::append) && is_reply(message_type::append_reply) &&
              !is_reply(message_type::pre_vote) && is_reply(message_type::pre_vote_reply) &&
              !is_reply(message_type::confirm) && is_reply(message_type::confirm_reply) &&
              !is_reply(message_type::snapshot) && is_reply(message_type::snapshot_reply) &&
              !is_reply(message_type::timeout_now) && !is_reply(message_type::read_index) &&
              is_reply(message_type::read_index_reply));

/// A ballot is what Raft calls a term. `term` is the sender's term, except that `pre_vote` and a
/// granted `pre_vote_reply` carry the proposed next term. The other fields, by message type:
///
/// | message        | fields                                                                      |
/// |----------------|-----------------------------------------------------------------------------|
/// | vote, pre_vote | position: the candidate's last entry (lastLogIndex, lastLogTerm)            |
/// | vote           | number: 1 if the election is part of a leadership transfer                  |
/// | their replies  | yes: granted; position: 0, or that of a committed configuration without the |
/// |                | candidate, which may mean that it was removed (removal.hpp)                 |
/// | append         | position: the entry before the new ones (prevLogIndex, prevLogTerm);        |
/// |                | commit: the leader's commit index                                           |
/// |                | entry_term, kind, count: the new entries; who: a configuration's members    |
/// |                | number, total: with a quorum_rule, hashes of the members and of the quorums |
/// |                | yes: only announces that `position` is committed, and wants no reply        |
/// | append_reply   | if yes, position: the log matches up to this index                          |
/// |                | if not, position: the logs agree at most up to here; number: the index of   |
/// |                | the rejected append's position                                              |
/// |                | total: set to 1 by a host that is loading, or far behind in applying        |
/// | snapshot       | position: its last entry (lastIncludedIndex, lastIncludedTerm); who: its    |
/// |                | members                                                                     |
/// |                | number, count: offset and size of this chunk; total: snapshot size (bytes)  |
/// | snapshot_reply | position: as in the request; number: the next offset expected               |
/// | confirm        | number: the ReadIndex round                                                 |
/// | confirm_reply  | number: as in the request; 0 if the request had an older term               |
/// | timeout_now    | nothing: a leader tells its successor to start an election at once          |
/// | read_index     | number: identifies a follower's waiting reads                               |
/// | its reply      | number: as in the request; position: the read index, which is committed     |
///
/// An append_reply answers a snapshot's last chunk, and any chunk of an unneeded snapshot.
template <std::size_t N>
struct basic_message {
  message_type type = message_type::vote;
  bool yes = false;
  synod::entry_kind kind = entry_kind::payload;
  std::uint32_t count = 0;
  ballot term;
  log_position position;
  ballot entry_term;
  log_index commit;
  std::uint64_t number = 0;
  std::uint64_t total = 0;
  std::optional<basic_membership<N>> who;  ///< set for configurations, snapshots and Paxos votes

  // Neither an aggregate nor constexpr: g++ 12 would clear every byte before it sets the few in
  // use.
  basic_message() noexcept {}
  friend constexpr bool operator==(basic_message const&, basic_message const&) = default;
};
using message = basic_message<max_group_size>;

template <class T>
inline constexpr bool is_message = false;
template <std::size_t N>
inline constexpr bool is_message<basic_message<N>> = true;

/// Whether `f.term` is a term the candidate has not entered yet: in a pre-vote or its grant.
template <std::size_t N = max_group_size>
constexpr bool names_next_term(basic_message<N> const& f) noexcept {
  return f.type == message_type::pre_vote || (f.type == message_type::pre_vote_reply && f.yes);
}

/// Returns the run of entries that an append carries. Requires `count` != 0.
template <std::size_t N = max_group_size>
constexpr entry_run entries_of(basic_message<N> const& f) noexcept {
  return {{{f.position.index.value + 1}, f.entry_term}, {f.position.index.value + f.count}, f.kind};
}

/// Returns the run whose payload travels with `f`, if any. `entries_also_in`: see `plausible`.
template <std::size_t N>
SYNOD_ALWAYS_INLINE constexpr std::optional<entry_run> payload_in(
    basic_message<N> const& f, message_type entries_also_in) noexcept {
  if ((f.type != message_type::append && f.type != entries_also_in) || f.count == 0 ||
      f.kind != entry_kind::payload) {
    return std::nullopt;
  }
  return entries_of(f);
}

/// Returns the chunk that a `snapshot` message carries.
template <std::size_t N = max_group_size>
constexpr snapshot_chunk chunk_in(basic_message<N> const& f) noexcept {
  return {f.position, f.number, f.count, f.total};
}

/// Maximum size of a received snapshot, so that sums of offsets never overflow.
inline constexpr std::uint64_t max_snapshot_bytes = (std::uint64_t{1} << 60) - 1;

/// Whether `who` is a valid membership that is not empty.
template <std::size_t N = max_group_size>
SYNOD_NOINLINE constexpr bool is_group(std::optional<basic_membership<N>> const& who) noexcept {
  return who && !who->members.empty() && who->check().code == errc::ok;
}

/// Whether a `snapshot` message describes a valid chunk, given `bytes` bytes of attached data.
template <std::size_t N = max_group_size>
constexpr bool plausible_chunk(basic_message<N> const& f, std::uint64_t bytes) noexcept {
  return f.count != 0 && f.count == bytes && f.total <= max_snapshot_bytes && f.count <= f.total &&
         f.number <= f.total - f.count && f.position.index != log_index{} && is_group(f.who);
}

/// Whether `f` is well-formed, given the number of payload entries or snapshot bytes attached to
/// it. The core drops a message that fails this check, as if lost. `entries_also_in`: the other
/// message type that may carry entries (in Paxos `vote_reply`); `append` if there is none.
template <std::size_t N = max_group_size>
SYNOD_ALWAYS_INLINE constexpr bool plausible(
    basic_message<N> const& f, std::uint32_t payload_entries, std::uint64_t bytes = 0,
    message_type entries_also_in = message_type::append) noexcept {
  if (f.type > message_type::read_index || f.kind > entry_kind::configuration) return false;
  static_assert(max_ballot == max_index && (max_index & (max_index + 1)) == 0);
  if ((f.term.value | f.position.index.value | f.commit.value) > max_index) return false;
  if (f.term == ballot{} || f.position.ballot > f.term) return false;
  if (f.type == message_type::snapshot) return payload_entries == 0 && plausible_chunk(f, bytes);
  if (f.type != message_type::append && f.type != entries_also_in)
    return payload_entries == 0 && f.count == 0;
  if (payload_entries != (f.kind == entry_kind::payload ? f.count : 0)) return false;
  if (f.count == 0) return true;
  if (f.entry_term > f.term || f.entry_term < f.position.ballot) return false;
  if (f.position.index.value + f.count > max_index) return false;
  if (f.kind == entry_kind::payload) return true;
  return f.count == 1 && (f.kind == entry_kind::no_op || is_group(f.who));
}

/// A message policy converts a `raft::message` to the program's own message type (`make`) and back
/// (`read`). This one, the default, converts nothing.
template <std::size_t N>
struct basic_own_messages {
  using message = basic_message<N>;
  static constexpr message const& make(message const& f) noexcept { return f; }
  static constexpr message const* read(message const& f) noexcept { return &f; }
};
using own_messages = basic_own_messages<max_group_size>;

}  // namespace synod::inline SYNOD_ABI::raft
