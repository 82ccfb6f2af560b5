// SPDX-License-Identifier: BSL-1.0
// Sends requests to a node whose nested structs differ from those of this program.
#pragma once

#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/shard/machine/request_adapter.hpp"
#include "synod/runtime/shard/protocol/mesh_frames.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// As `mesh_link::send_call`. `describe` may be null. `respond(record)` gets the responses for
/// entries that no longer fit, which their sender repeats.
bool send_described(mesh_link& to, call_record record, peer_schemas const* describe,
                    auto const& respond) {
  bool const is_proposal = record.verb == call_verb::propose;
  if (describe == nullptr || record.group == metadata_group ||
      (!is_proposal && record.verb != call_verb::query)) [[likely]]
    return to.send_call(record);
  auto const each = [&](byte_view request) { return adapted_request(request, *describe); };
  byte_string const bytes =
      is_proposal ? adapted_entries({record.bytes, record.count}, each) : each(record.bytes);
  if (bytes.empty()) return to.send_call(record);
  record.bytes = bytes;
  if (!is_proposal) return to.send_call(record);
  std::vector<answer> deferred;
  payload const fitting = fitting_prefix({bytes, record.count}, max_peer_frame_bytes / 4,
                                         [&](answer const& what) { deferred.push_back(what); });
  record.bytes = fitting.bytes;
  record.count = fitting.entries;
  if (!to.send_call(record)) return false;
  for (answer const& what : deferred) respond(response_record(record.group, record.number, what));
  return true;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
