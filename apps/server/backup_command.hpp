// SPDX-License-Identifier: BSL-1.0
// SYNOD BACKUP NAME: writes NAME.backup into --backup-dir.
#pragma once

#include "apps/server/database.hpp"

namespace synod_server {

class clients;
class connection;

/// Replies with the file's path once it is durable and verified.
void run_backup_command(clients& all, connection& from, argument_list words);

}  // namespace synod_server
