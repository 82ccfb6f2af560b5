// SPDX-License-Identifier: BSL-1.0
// What the proxy does, for people and for Prometheus.
#pragma once

#include <memory>

#include "apps/proxy/proxy.hpp"
#include "synod/runtime/asio/status_pages.hpp"

namespace synod_proxy {

using synod::adapters::status_pages;

/// Answers `/` with a page that renews itself every second, and `/metrics`, on a port of its own.
/// Throws where it cannot listen.
std::shared_ptr<status_pages> serve_status(proxy const& about, peer_address const& where,
                                           bool trusts_network);

}  // namespace synod_proxy
