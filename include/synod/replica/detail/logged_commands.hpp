// SPDX-License-Identifier: BSL-1.0
// Reads the commands in a range of a log.
#pragma once

#include <algorithm>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Calls `each(bytes)` for those after `after`, up to `last` or the end of the log.
void for_each_logged_command(auto const& log, log_index after, log_index last, auto const& each) {
  while (after < last) {
    std::optional<entry_run> const run = log.run_at(next(after));
    if (!run) return;
    entry_run const piece =
        one_piece(log, {{next(after), run->first.ballot}, std::min(run->last, last), run->kind});
    after = piece.last;
    if (piece.kind != entry_kind::payload) continue;
    std::optional<payload> const stored = log.read(piece);
    SYNOD_EXPECTS(stored.has_value(), "replica: the store cannot read an entry of its log");
    for (payload_reader entries{*stored}; !entries.done();) each(entries.next());
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
