// SPDX-License-Identifier: BSL-1.0
// The servers behind the proxy: who gets a request, whose connections wait, who is ejected.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/proxy/backend_connection.hpp"
#include "apps/proxy/balancing.hpp"
#include "apps/proxy/options.hpp"
#include "apps/proxy/socket.hpp"
#include "synod/resilience.hpp"

namespace synod_proxy {

synod::instant now();

struct backend {
  std::string name;
  peer_address address;
  std::vector<tcp::endpoint> endpoints{};  ///< the one that connected last comes first
  std::vector<std::unique_ptr<backend_connection>> idle;

  std::uint64_t attempts = 0;
  std::uint64_t failures = 0;
  std::uint64_t ejections = 0;
  std::uint64_t connects = 0;
  std::uint32_t active = 0;
  bool is_down = false;        ///< from an ejection to the first success after it
  bool has_succeeded = false;  ///< with the attempt that ended last
  synod::instant next_probe{};
  bool was_unreachable = false;                 ///< since its last success
  std::unique_ptr<backend_connection> probe{};  ///< while one is under way
  synod::latency_histogram latencies;
};

class backends {
 public:
  /// `backend_names` supplies the endpoints.
  backends(asio::io_context& loop, proxy_options const& options);

  /// One that has not been tried for this request, or else the one that was longest ago. But
  /// one that has recovered since goes before an ejected one. `tried` grows by it.
  balancing::permit pick(std::vector<std::uint32_t>& tried);
  /// The permit is given back. Once an attempt.
  void finished(balancing::permit& call, synod::call_outcome how, synod::instant began);
  /// The same after the `nth` failed connection of an attempt; a local shortage is not held against
  /// the backend. True: the attempt continues with another one, which is not a retry.
  bool connect_failed(balancing::permit& call, error_code why, synod::instant began,
                      std::size_t nth);
  /// From time to time: connects to ejected backends. One that was unreachable and is no more has
  /// been restarted, and is back. One that was reachable all along waits for its time.
  void probe();

  /// Drops pooled connections to other endpoints, and lets a probe end an ejection.
  void set_endpoints(std::uint32_t which, std::vector<tcp::endpoint> const& endpoints);
  /// Whether `max_sockets` allows one more. Closes a pooled connection if that is necessary.
  bool make_room();
  /// Calls `then` later, unless the connection is closed or destroyed first.
  std::unique_ptr<backend_connection> connect(std::uint32_t which,
                                              std::function<void(error_code)> then);
  /// Returns false if no backend has a pooled connection.
  bool close_one_idle();
  /// A connection that waits and that the backend has not closed; null: there is none.
  std::unique_ptr<backend_connection> idle_connection(std::uint32_t which);
  void keep(std::uint32_t which, std::unique_ptr<backend_connection> connection);
  /// Those that wait, and from now on those that would; probes too.
  void close_idle();

  std::uint32_t sockets = 0;  ///< open connections, including those of clients
  std::vector<backend> all;
  asio::io_context& loop;
  synod::splitmix64 random;
  /// Hears when `is_down` of one has changed.
  std::function<void(backend const&)> on_change;

  /// It returns with the first request after its time.
  bool is_ejected(std::uint32_t which) const { return balancing_.is_ejected(which); }

 private:
  balancing balancing_;
  std::chrono::milliseconds connect_timeout_;
  std::uint64_t max_sockets_;
  bool is_closed_ = false;
};

}  // namespace synod_proxy
