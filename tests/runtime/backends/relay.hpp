// SPDX-License-Identifier: BSL-1.0
// Addresses on loopback, and the relay of the conformance suite.
#pragma once

#include <cstdint>
#include <string>

#include "synod/adapters/conformance/detail/tcp_relay.hpp"
#include "tests/support/free_port.hpp"

namespace synod::test {

using tcp_relay = adapters::detail::conformance::tcp_relay;

inline int connect_to_loopback(std::uint16_t port) {
  return adapters::detail::conformance::connect_to_loopback(port);
}
inline std::string loopback(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }

}  // namespace synod::test
