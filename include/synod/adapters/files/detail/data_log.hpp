// SPDX-License-Identifier: BSL-1.0
// The log behind `service_options::data`: the one place that chooses it.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/files/file_log.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Opens the log in a directory, or founds it; makes the directory. Empty where that fails, and
/// `why` says it.
inline any_log open_data(std::string const& directory, log_opening const& by, std::string& why) {
  file_log_options options;
  options.entropy = by.entropy;
  options.on_progress = by.on_progress;
  options.max_snapshot_version = snapshot_version;
  using store = sized_file_log<largest_group_size>;
  auto log = store::open(directory, {by.cluster, by.node}, options, why);
  if (!log) return {};
  return any_log{std::make_shared<store>(std::move(log).value())};
}

}  // namespace synod::inline SYNOD_ABI::adapters

#endif
