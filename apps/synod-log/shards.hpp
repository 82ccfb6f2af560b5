// SPDX-License-Identifier: BSL-1.0
// The subcommands on the directory of a sharded node.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>

#include "synod/runtime/shard/log/log_replay.hpp"
#include "synod/store/detail/log_identity.hpp"

namespace synod_log {

/// The groups in a shared log. All members throw `tool::bad_input`.
class shard_logs {
 public:
  /// Consumes the batches.
  shard_logs(synod::detail::wide_log_table& batches, std::string const& directory);

  void show(synod::log_identity const& owner, std::ostream& out) const;
  /// `name` is a shard's number, or "metadata".
  synod::log_table const& log_of(std::string const& name) const;
  /// 0 without a replica.
  synod::log_index applied(std::uint32_t shard) const;

 private:
  synod::runtime::sharding::log_replay stored_;
};

/// Throws `tool::bad_input`. `logs` were read from the directory.
void reject_in_shard(std::string const& directory, shard_logs const& logs, std::string const& id,
                     std::vector<std::uint64_t> const& lost);

}  // namespace synod_log
