// SPDX-License-Identifier: BSL-1.0
// The shared log, under the server's namespace.
#pragma once

#include "apps/daemon/log.hpp"

namespace synod_server {

using synod_daemon::event_log;
using synod_daemon::log_level;
using synod_daemon::log_line;
using synod_daemon::repeated_event;
using synod_daemon::text_of;

}  // namespace synod_server
