// SPDX-License-Identifier: BSL-1.0
// Why the server cannot start, or go on.
#pragma once

#include <string>
#include <string_view>

#include "apps/daemon/node_options.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod_daemon {

/// The last line of the log, and the exit code.
struct failure {
  exit_code code = exit_internal;
  std::string text;
};

/// What the service says, in the words of the command line.
failure failure_of(synod::service_error const& why, node_options const& options);

/// Replaces the names of service options in a message by the server's flags.
std::string with_flag_names(std::string_view message, node_options const& options);

}  // namespace synod_daemon
