// SPDX-License-Identifier: BSL-1.0
// The Asio host of all plain services.
#pragma once

#include "synod/adapters/asio/service_host.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template started_host<adapters::service_node> start_service<>(boost::asio::io_context&,
                                                              service_options const&,
                                                              service_tuning const&, plain_program);

}  // namespace synod::inline SYNOD_ABI::runtime
