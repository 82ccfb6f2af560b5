// SPDX-License-Identifier: BSL-1.0
// Finds the session IDs that reach remote clients, in the frames of a node's client port.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <tuple>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/runtime/calls/proposal_filter.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/runtime/wire/peer_link.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// For `network::endpoint::watch`.
struct session_watch {
  std::function<void(log_index)> on_opened;
  /// The link, the request and the entry in it.
  std::set<std::tuple<void const*, std::uint64_t, std::uint32_t>> opening = {};

  void operator()(runtime::peer_link const& link, bool is_incoming, runtime::frame_kind kind,
                  std::span<std::byte const> body) {
    if (kind != runtime::frame_kind::forwarded) return;
    auto const frame = adapters::read_forwarded(body).value();
    forwarded_request const& what = frame.what;
    if (is_incoming && what.type == forwarded_type::propose) {
      std::uint32_t offset = 0;
      for (payload_reader each{parse_payload(frame.bytes).value()}; !each.done(); ++offset) {
        if (runtime::has_verb(each.next(), machine::session_verb::open))
          opening.emplace(&link, what.number, offset);
      }
    } else if (!is_incoming && opening.erase({&link, what.number, what.offset}) != 0 &&
               what.outcome == outcome::response) {
      auto const said = machine::read_response(frame.bytes);
      if (said && said->status == machine::session_status::ok) on_opened(said->session);
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
