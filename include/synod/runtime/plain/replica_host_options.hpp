// SPDX-License-Identifier: BSL-1.0
// The settings of one member of a group.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/any_duration.hpp"
#include "synod/replica/options.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct replica_host_options {
  std::string cluster;
  node_id self;
  std::vector<adapters::peer_location> nodes;  ///< all of the cluster, this one too
  bool joins = false;  ///< an empty log is not founded: the others will fill it
  node_id replaces;    ///< of a node that joins: who is to leave for it; 0: nobody
  std::string about;   ///< `peer_identity::about`
  any_duration election_timeout = seconds(1);
  any_duration heartbeat = milliseconds(100);
  std::shared_ptr<adapters::encryption>
      tls;                  ///< of the connections with the other nodes; none: plain
  replica_options replica;  ///< but for `max_response_bytes`, which the machine knows
  reporter reports;         ///< hears what people are to know
  bootstrap_policy bootstrap = bootstrap_policy::all;
  std::optional<adapters::peer_address> peer_listen = {};  ///< empty: its address in `nodes`
  std::uint32_t state_check_percent = 2;                   ///< see `service_options`
  std::uint64_t snapshot_bytes_per_second = 0;             ///< see `service_options`
  std::size_t least_response_bytes = 0;           ///< of the buffer, if the machine asks for less
  std::string platform = {};                      ///< see `service_tuning`
  runtime::access_requirement* access = nullptr;  ///< likewise
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
