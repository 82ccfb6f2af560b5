// SPDX-License-Identifier: BSL-1.0
// A node that has joined a cluster belongs to it for good.
#pragma once

#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Stores the initial members that a peer names and presents them in later handshakes, unless this
/// node knows its own. Returns whether it knows them now. A failed write stops the node.
bool adopt_founders(any_log& log, auto& transport, std::string const& founders) {
  if (log.note(founders_note)) return true;
  if (founders.empty() || founders == adapters::any_founders) return false;
  transport.set_founders(founders);
  return write_note(log, founders_note, founders).code == errc::ok;
}

}  // namespace synod::inline SYNOD_ABI::runtime
