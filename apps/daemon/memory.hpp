// SPDX-License-Identifier: BSL-1.0
// Compares the memory that a node's settings need with what the system allows it.
#pragma once

#include <cstdint>
#include <filesystem>

#include "apps/daemon/log.hpp"
#include "apps/daemon/node_options.hpp"

namespace synod_daemon {

/// The lowest limit of this process's cgroup and its ancestors, in version 1 or 2; `UINT64_MAX` if
/// there is none.
std::uint64_t cgroup_memory_limit(std::filesystem::path const& root = "/");

/// Warns of a limit that is too low, and tunes the allocator. Call it before any thread starts.
void prepare_memory(node_options const& options, event_log& out);

}  // namespace synod_daemon
