// SPDX-License-Identifier: BSL-1.0
// SYNOD NODES, REMOVE and TRANSFER: who belongs to the cluster, and who leads it.
#pragma once

#include <string>

#include "apps/server/database.hpp"
#include "apps/server/node.hpp"

namespace synod_server {

/// Translates one of them to a read barrier, because this node's list and leader may be stale.
/// False: it is another SYNOD command.
bool translate_node_command(argument_list words, translation& into);

/// After the barrier. Either responds, or turns `asked` into the entry to propose and returns true.
bool run_node_command(node const& behind, translation& asked, reply_writer& reply);

}  // namespace synod_server
