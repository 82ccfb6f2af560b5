// SPDX-License-Identifier: BSL-1.0
// SYNOD NODES, REMOVE and TRANSFER: who belongs to the cluster, and who leads it.
#pragma once

#include <string>

#include "apps/server/database.hpp"
#include "apps/server/node.hpp"

namespace synod_server {

/// Translates SYNOD NODES with a list, and SYNOD REMOVE. False: it is another SYNOD command.
bool translate_change(node const& behind, argument_list words, translation& into);

/// Begins SYNOD TRANSFER. Gives the error to reply, if any.
std::string transfer(node const& behind, argument_list words);

}  // namespace synod_server
