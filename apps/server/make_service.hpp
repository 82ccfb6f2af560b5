// SPDX-License-Identifier: BSL-1.0
// The service of the server, by the protocol that the command line names.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "apps/server/options.hpp"
#include "apps/server/redis_machine.hpp"
#include "synod/service.hpp"

namespace synod_server {

using kv_service = synod::basic_service;

/// Throws as the constructor of a service does, and `failure`.
std::unique_ptr<kv_service> make_service(boost::asio::io_context& loop,
                                         server_options const& options,
                                         synod::service_options const& chosen, redis_machine keys,
                                         synod::service_tuning const& tuning);

}  // namespace synod_server
