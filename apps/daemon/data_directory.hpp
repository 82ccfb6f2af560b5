// SPDX-License-Identifier: BSL-1.0
// The log in the data directory: on plain files, or on RocksDB.
#pragma once

#include <functional>

#include "apps/daemon/log_figures.hpp"
#include "apps/daemon/node_options.hpp"
#include "synod/service/any_log.hpp"

namespace synod_daemon {

struct opened_log {
  synod::any_log log;
  std::function<log_figures()> figures;
};

/// Opens the log of whichever kind is there, or founds one as `--store` says. Throws `failure`.
opened_log open_data_directory(node_options const& options, std::function<void()> on_progress);

/// Reports a restored node whose options list other nodes. Throws `failure` for etcd's options.
void check_restored_node(node_options const& options, synod::any_log const& log, event_log& out);

/// Changes the log in the data directory: from now on the cluster is this node alone. Throws
/// `failure`.
void leave_alone(node_options const& options, event_log& out);

}  // namespace synod_daemon
