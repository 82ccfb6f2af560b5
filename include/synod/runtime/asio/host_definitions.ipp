// SPDX-License-Identifier: BSL-1.0
// The definitions that every node and every client needs.
#pragma once

#include "synod/runtime/asio/host_runner.ipp"
#include "synod/runtime/asio/loop_host.ipp"
#include "synod/runtime/asio/loop_scheduler.ipp"
#include "synod/runtime/node/call_host.ipp"
