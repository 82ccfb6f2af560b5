// SPDX-License-Identifier: BSL-1.0
// The process around a node: its loop, signals, TLS, data directory and exit code.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include "apps/daemon/client_access.hpp"
#include "apps/daemon/log_figures.hpp"
#include "apps/daemon/node_options.hpp"
#include "synod/runtime/plain/service_tuning.hpp"

namespace synod_daemon {

/// How long a stopping node waits for the requests in progress.
inline constexpr std::chrono::milliseconds time_to_drain{2000};

/// Outlives the service and its threads. Signals that arrive during startup wait for `run`.
class node_process {
 public:
  /// Throws `failure`. SIGHUP must be blocked.
  node_process(node_options const& options, event_log& out);
  ~node_process();

  boost::asio::io_context& loop() noexcept { return loop_; }
  event_log& out() const noexcept { return out_; }
  /// Null without TLS.
  synod::adapters::encryption* tls() const noexcept { return tls_.get(); }
  /// --max-clients, or as many as the descriptor limit allows.
  std::uint32_t max_clients() const noexcept { return max_clients_; }

  synod::service_options service_options();
  synod::service_tuning tuning();
  /// For a program with a client protocol of its own.
  client_access access(bool authenticates) const {
    return {authenticates, options_.administrators, &requirement_};
  }
  /// `close_all` runs when the node learns that it lacks the rules that its cluster requires.
  void on_blocked(std::function<void()> close_all) { close_clients_ = std::move(close_all); }
  /// For an address without authentication. Throws `failure` unless it is loopback or trusted.
  void require_trust(char const* flag, synod::adapters::peer_address const& at,
                     std::string const& authentication);
  /// Only while the service runs.
  log_figures figures() const { return figures_(); }

  /// `reload` runs for each SIGHUP, before the certificates are reloaded.
  void on_reload(std::function<void()> reload) { reload_ = std::move(reload); }
  /// Runs the loop until `end`, and throws the error given there. A stop signal calls `drain`.
  void run(std::string const& clients_at, std::function<void()> const& drain);
  void end(synod::service_error const* failed);

 private:
  void wait_for_reload();

  node_options const& options_;
  event_log& out_;
  std::uint64_t descriptors_;
  std::uint32_t max_clients_;
  std::shared_ptr<synod::adapters::encryption> tls_;
  boost::asio::io_context loop_{1};
  boost::asio::signal_set stop_signals_;
  boost::asio::signal_set reload_signal_;
  synod::runtime::access_requirement requirement_;
  std::function<void()> close_clients_;
  std::function<void()> reload_;
  std::function<log_figures()> figures_;
  std::optional<synod::service_error> failed_;
};

/// Carries out --alone or a --recover flag, or calls `serve`. Logs any failure.
exit_code run_node(node_options const& options, std::function<void(node_process&)> const& serve);

}  // namespace synod_daemon
