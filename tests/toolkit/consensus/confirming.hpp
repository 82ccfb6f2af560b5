// SPDX-License-Identifier: BSL-1.0
#pragma once

#include "synod/consensus/detail/durability.hpp"

namespace synod::test {

/// Confirms writes as a storage does: only what derives from completes_writes can.
struct confirming : completes_writes {
  static completion confirm(write_id id) { return complete(id); }
  static constexpr completion confirm(life of, std::uint64_t sequence) {
    return complete({of, sequence});
  }
  /// The watermark of a life whose first writes, up to this one, are on disk.
  static durable everything_upto(write_id id) {
    write_ledger ledger{id.life};
    while (ledger.latest().sequence < id.sequence) ledger.persisted(confirm(ledger.issue()));
    return ledger.upto();
  }
};

/// The watermark of a life whose first n writes are on disk.
inline durable first_writes(life of, std::uint64_t n) {
  write_ledger ledger{of};
  for (std::uint64_t i = 1; i <= n; ++i) {
    ledger.issue();
    ledger.persisted(confirming::confirm(of, i));
  }
  return ledger.upto();
}

}  // namespace synod::test
