// SPDX-License-Identifier: BSL-1.0
// Which requests synod-etcd rejects: those of foreign web pages, and administration by others than
// its administrators.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "apps/etcd/router.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/access_rules.hpp"

namespace synod_etcd {

struct client_info {
  synod::runtime::client_identity identity;
  bool uses_tls = false;
};

struct request_rules {
  synod::runtime::access_requirement const* requirement = nullptr;
  /// As `client_access::authorize`. Empty: nothing is reserved.
  std::function<std::string(synod::runtime::client_identity const&, std::string const&)>
      authorize_action{};
  std::vector<std::string> hosts{};  ///< this node's names; "*": any

  /// For the JSON gateway.
  rpc_status check_origin(client_info const& from, request_head const& head) const;
  /// Audits an administrative request.
  rpc_status authorize(client_info const& from, method const& called, message const& request) const;
};

}  // namespace synod_etcd
