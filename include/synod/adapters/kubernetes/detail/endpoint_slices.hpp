// SPDX-License-Identifier: BSL-1.0
// The ready endpoints of a Service.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/http/detail/json.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

inline bool has_only_other_ports(json const& slices, std::string const& port_name) {
  bool has_any = false;
  for (json const& slice : slices) {
    for (json const& each : member(slice, "ports")) {
      if (text_at(each, "name") == port_name) return false;
      has_any = true;
    }
  }
  return has_any;
}

/// From a list of EndpointSlices. An empty `port_name` selects the only port: `invalid_argument` if
/// there are several. A pod with two address families is listed once, with IPv4.
inline reply<instance_list> read_endpoint_slices(json const& slices, std::string const& port_name) {
  std::map<std::string, instance> by_pod;
  for (json const& slice : slices) {
    json const& ports = member(slice, "ports");
    if (port_name.empty() && ports.size() > 1) return call_status::invalid_argument;
    std::optional<std::uint16_t> port;
    if (port_name.empty() && ports.empty()) port = 0;
    for (json const& each : ports) {
      if (port_name.empty() || text_at(each, "name") == port_name)
        port = static_cast<std::uint16_t>(number_at(each, "port"));
    }
    if (!port) continue;
    for (json const& each : member(slice, "endpoints")) {
      json const& first = first_of(member(each, "addresses"));
      if (!first.is_string() || member(member(each, "conditions"), "ready") == false) continue;
      std::string address = first.get<std::string>();
      if (*port != 0) address = adapters::to_text(peer_address{address, *port});
      std::string const pod = text_at(member(each, "targetRef"), "name");
      instance& listed = by_pod[pod.empty() ? address : pod];
      if (listed.address.empty() || text_at(slice, "addressType") == "IPv4")
        listed = {address, 1, text_at(each, "zone"), pod};
    }
  }
  std::map<std::string, instance> by_address;
  for (auto const& each : by_pod) by_address.emplace(each.second.address, each.second);
  by_address.erase("");
  std::vector<instance> all;
  all.reserve(by_address.size());
  for (auto& each : by_address) all.push_back(std::move(each.second));
  return with_version(std::move(all));
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
