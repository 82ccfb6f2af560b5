// SPDX-License-Identifier: BSL-1.0
// Human-readable output for a replica's answers, options and counters.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/consensus/detail/print.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/counters.hpp"
#include "synod/replica/detail/options.hpp"

namespace synod::inline SYNOD_ABI {

/// Prints e.g. `refused: not the leader, ask 2`, `response of 17 bytes` or `superseded: another
/// entry stands in its place`. Response bytes are opaque to the replica and are not printed.
template <text_stream Stream>
Stream& operator<<(Stream& out, answer const& one) {
  switch (one.what) {
    case outcome::response:
      return out << "response of " << std::uint64_t{one.response.size()} << " bytes", out;
    case outcome::refused:
      out << "refused: ";
      return detail::print_refusal(out, one.reason, one.leader), out;
    case outcome::superseded:
      return out << "superseded: another entry was committed at its index", out;
    case outcome::unknown: return out << "unknown: applied or not", out;
    case outcome::response_too_large: return out << "applied, but the response is too large", out;
    case outcome::pending: return out << "no answer yet", out;
  }
  return out;
}

template <text_stream Stream>
Stream& operator<<(Stream& out, replica_options const& o) {
  out << "batches of " << std::uint64_t{o.max_batch_bytes} << " bytes, delayed by " << o.batch_delay
      << " at most; " << std::uint64_t{o.max_waiting_bytes}
      << " bytes may wait; answers of a leader within " << o.answer_timeout << "; responses of "
      << std::uint64_t{o.max_response_bytes} << " bytes; a snapshot every " << o.snapshot_entries
      << " entries or " << o.snapshot_bytes << " bytes";
  return out;
}

template <text_stream Stream>
Stream& operator<<(Stream& out, replica_counters const& c) {
  out << c.applied << " entries applied; of clients " << c.commands << " in " << c.batches
      << " batches; " << c.questions << " questions in " << c.read_rounds << " rounds; " << c.syncs
      << " syncs; snapshots: " << c.snapshots_taken << " taken, " << c.snapshots_installed
      << " installed; forwarded " << c.forwarded << ", served for others " << c.served_for_others;
  return out;
}

}  // namespace synod::inline SYNOD_ABI
