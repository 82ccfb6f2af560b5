// SPDX-License-Identifier: BSL-1.0
// The definitions that every node and every client needs.
#pragma once

#include "synod/adapters/asio/detail/call_host.ipp"
#include "synod/adapters/asio/detail/host_runner.ipp"
#include "synod/adapters/asio/detail/loop_host.ipp"
#include "synod/adapters/asio/detail/loop_scheduler.ipp"
