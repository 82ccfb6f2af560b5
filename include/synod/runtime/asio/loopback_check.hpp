// SPDX-License-Identifier: BSL-1.0
// Keeps a listener without authentication off the network, unless that is declared trusted.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Blocks while it resolves the host. One that cannot be resolved cannot be bound either.
inline bool is_loopback(adapters::peer_address const& at) {
  auto const found = look_up_now(at.host, at.port);
  return std::all_of(found.endpoints.begin(), found.endpoints.end(), [](auto const& each) {
    namespace ip = boost::asio::ip;
    ip::address const address = each.address();
    return address.is_v6() && address.to_v6().is_v4_mapped()
               ? ip::make_address_v4(ip::v4_mapped, address.to_v6()).is_loopback()
               : address.is_loopback();
  });
}

/// `authentication` names the options that would protect the listener.
inline std::string open_listener_text(adapters::peer_address const& at,
                                      std::string const& authentication) {
  return to_text(at) + " is not a loopback address, and would serve anyone who reaches it. Set " +
         authentication + ", or declare that everyone on that network is trusted with " +
         "`trusts_network`";
}

}  // namespace synod::inline SYNOD_ABI::runtime
