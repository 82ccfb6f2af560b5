// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/access.hpp"

#include <algorithm>

#include "synod/runtime/asio/status_http.hpp"

namespace synod_etcd {

rpc_status request_rules::check_origin(client_info const& from, request_head const& head) const {
  if (head.origin && *head.origin != (from.uses_tls ? "https://" : "http://") + head.host)
    return {status_code::permission_denied, "synod-etcd: a web page of another origin is rejected"};
  auto const is_named = [&](std::string const& name) {
    return name == "*" || synod::runtime::names_this_host(head.host, name);
  };
  if (from.uses_tls || is_named("") || std::ranges::any_of(hosts, is_named)) return {};
  return {status_code::permission_denied, "synod-etcd: unknown Host; add it to --host-whitelist"};
}

rpc_status request_rules::authorize(client_info const& from, method const& called,
                                    message const& request) const {
  if (requirement != nullptr && requirement->blocks_clients()) {
    return {status_code::unavailable,
            "synod-etcd: the cluster requires client certificates, and this node checks none"};
  }
  if (!called.audit_fields || !authorize_action) return {};
  auto const fields = called.audit_fields(request);
  if (!fields) return {};
  std::string const action = called.path.substr(called.path.rfind('/') + 1) + *fields;
  std::string const why = authorize_action(from.identity, action);
  if (why.empty()) return {};
  return {status_code::permission_denied, "synod-etcd: " + why};
}

}  // namespace synod_etcd
