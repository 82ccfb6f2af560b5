// SPDX-License-Identifier: BSL-1.0
// The servers behind the proxy: who gets a request, whose connections wait, who is ejected.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/proxy/balancing.hpp"
#include "apps/proxy/message.hpp"
#include "apps/proxy/options.hpp"
#include "apps/proxy/socket.hpp"
#include "synod/resilience.hpp"

namespace synod_proxy {

synod::instant now();

struct backend_connection {
  explicit backend_connection(asio::io_context& loop) : socket(loop.get_executor()) {}

  tcp_socket socket;
  input in;
};

struct backend {
  std::string name;
  tcp::endpoint at;
  std::vector<std::unique_ptr<backend_connection>> idle;

  std::uint64_t attempts = 0;
  std::uint64_t failures = 0;
  std::uint64_t ejections = 0;
  std::uint64_t connects = 0;
  std::uint32_t active = 0;
  bool is_down = false;        ///< from an ejection to the first success after it
  bool has_succeeded = false;  ///< with the attempt that ended last
  synod::instant next_probe{};
  bool was_unreachable = false;         ///< since its last success
  std::unique_ptr<tcp_socket> probe{};  ///< while one is under way
  synod::latency_histogram latencies;
};

class backends {
 public:
  /// Resolves their names; throws where one is unknown.
  backends(asio::io_context& loop, proxy_options const& options);

  /// One that has not been tried for this request, or else the one that was longest ago. But
  /// one that has recovered since goes before an ejected one. `tried` grows by it.
  balancing::permit pick(std::vector<std::uint32_t>& tried);
  /// The permit is given back. Once an attempt.
  void finished(balancing::permit& call, synod::call_outcome how, synod::instant began);
  /// The same where it has refused the connection, which was the `nth` of an attempt. True: the
  /// attempt goes on with another backend. That is no retry, since no backend has any work by it.
  bool refused(balancing::permit& call, synod::instant began, std::size_t nth);
  /// From time to time: connects to ejected backends. One that was unreachable and is no more has
  /// been restarted, and is back. One that was reachable all along waits for its time.
  void probe();

  /// A connection that waits and that the backend has not closed; null: there is none.
  std::unique_ptr<backend_connection> idle_connection(std::uint32_t which);
  void keep(std::uint32_t which, std::unique_ptr<backend_connection> connection);
  /// Those that wait, and from now on those that would; probes too.
  void close_idle();

  std::vector<backend> all;
  asio::io_context& loop;
  synod::splitmix64 random;
  /// Hears when `is_down` of one has changed.
  std::function<void(backend const&)> on_change;

  /// It returns with the first request after its time.
  bool is_ejected(std::uint32_t which) const { return balancing_.is_ejected(which); }

 private:
  balancing balancing_;
  bool is_closed_ = false;
};

}  // namespace synod_proxy
