// SPDX-License-Identifier: BSL-1.0
// What people see of logs and of who agrees on them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/detail/print_membership.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// `entry 4`, `entries 3 to 17`
template <class Stream>
void print_entries(Stream& out, log_index first, log_index last) {
  out << (first == last ? "entry " : "entries ") << first.value;
  if (first != last) out << " to " << last.value;
}

/// `not the leader, ask 2`
template <class Stream, class Leader>
void print_refusal(Stream& out, refusal reason, Leader const& leader) {
  constexpr char const* words[] = {"not the leader", "too much is outstanding", "too large",
                                   "this node has stopped"};
  out << words[static_cast<int>(reason)];
  if (leader) out << ", ask " << leader->value;
}

}  // namespace detail

/// `voters 1 2 3 from index 4 of term 2 on`
template <text_stream Stream, std::size_t N>
Stream& operator<<(Stream& out, basic_configuration<N> const& one) {
  out << one.who << " from " << one.at << " on";
  return out;
}

/// `entries 3 to 17 of term 2 (payload)`
template <text_stream Stream>
Stream& operator<<(Stream& out, entry_run const& one) {
  detail::print_entries(out, one.first.index, one.last);
  out << " of term " << one.first.ballot.value << " (" << name_of(one.kind) << ")";
  return out;
}

/// `snapshot up to index 17 of term 2, 4096 bytes, voters 1 2 3`
template <text_stream Stream, std::size_t N>
Stream& operator<<(Stream& out, basic_snapshot_info<N> const& one) {
  out << "snapshot up to " << one.at << ", " << one.bytes << " bytes, " << one.who;
  return out;
}

/// `bytes 1024 to 2047 of 4096 of the snapshot up to index 17 of term 2`
template <text_stream Stream>
Stream& operator<<(Stream& out, snapshot_chunk const& part) {
  out << "bytes " << part.offset << " to " << part.offset + part.count - (part.count != 0) << " of "
      << part.total << " of the snapshot up to " << part.at;
  return out;
}

/// What a follower is known to have: `replicate: has up to 17, next 20`
template <text_stream Stream>
Stream& operator<<(Stream& out, progress const& peer) {
  out << name_of(peer.state) << ": has up to " << peer.match_index.value;
  if (peer.state == replication_state::snapshot) {
    out << " and " << peer.snapshot_offset() << " bytes of a snapshot";
  } else {
    out << ", next " << peer.next_index.value;
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI
