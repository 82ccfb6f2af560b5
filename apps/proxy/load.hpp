// SPDX-License-Identifier: BSL-1.0
// Servers and clients for trying the proxy out, in the same loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "apps/proxy/socket.hpp"
#include "synod/resilience.hpp"

namespace synod_proxy {

/// How a demo server behaves.
struct manners {
  std::chrono::microseconds takes{};
  std::uint32_t failing_percent = 0;  ///< with status 503, at once
};

/// Answers every request with its name. Ends all connections when it is destroyed.
class demo_server {
 public:
  demo_server(asio::io_context& loop, std::string name, manners how, std::uint16_t port = 0);
  ~demo_server();
  std::uint16_t port() const;

 private:
  struct shared;
  std::shared_ptr<shared> all_;
};

/// What clients have seen that send one request after the other.
struct load_report {
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;  ///< any status but 200, and connections that ended
  synod::latency_histogram latencies;
};

/// Sends requests over so many connections until then; `report` must live until the loop is idle.
void send_load(asio::io_context& loop, std::uint16_t port, std::uint32_t connections,
               std::chrono::steady_clock::time_point until, load_report& report);

}  // namespace synod_proxy
