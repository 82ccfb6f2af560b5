// SPDX-License-Identifier: BSL-1.0
// The log in the data directory: on plain files, or on RocksDB.
#pragma once

#include <functional>

#include "apps/daemon/log_figures.hpp"
#include "apps/daemon/node_options.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod_daemon {

struct opened_log {
  synod::any_log log;
  std::function<log_figures()> figures;
};

/// Opens the log of whichever kind is there, or founds one as `--store` says. Throws `failure`.
opened_log open_data_directory(node_options const& options, std::function<void()> on_progress);

/// Carries out --alone or a --recover flag. `service` has the node's options, without a log. Throws
/// `failure` or `synod::service_error`.
void recover(node_options const& options, synod::service_options service, event_log& out);

}  // namespace synod_daemon
