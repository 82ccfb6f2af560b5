// SPDX-License-Identifier: BSL-1.0
// How `service` starts its node. adapters/asio/service_host.hpp has the definition.
#pragma once

#include <boost/asio/io_context.hpp>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/running_host.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/plain/any_core.hpp"
#include "synod/runtime/plain/service_node.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class plain_node;

/// All that a node knows of the types of its service.
struct plain_program {
  any_machine initial;
  std::span<detail::call_type const> calls;
  core_kind core;
};

/// Opens the log and takes part. Throws `service_error`. It is a template so that one translation
/// unit can compile it.
template <class Node = plain_node>
started_host<adapters::service_node> start_service(boost::asio::io_context&, service_options const&,
                                                   service_tuning const&, plain_program);

}  // namespace synod::inline SYNOD_ABI::runtime
