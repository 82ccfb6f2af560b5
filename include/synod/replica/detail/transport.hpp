// SPDX-License-Identifier: BSL-1.0
// The interface through which a replica sends messages.
// Its names are public; its path is not.
#pragma once

#include <concepts>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI {

/// `send(to, message, payload)` copies the message and payload and never blocks. Messages may be
/// lost, delayed, reordered or duplicated, but never corrupted (network frames have checksums).
template <class T, class Message>
concept transport = requires(T& net, node_id to, Message const& message, payload entries) {
  { net.send(to, message, entries) } noexcept;
};

}  // namespace synod::inline SYNOD_ABI
