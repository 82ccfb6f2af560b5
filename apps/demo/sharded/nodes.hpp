// SPDX-License-Identifier: BSL-1.0
// The bank's processes on loopback: this program, started again with the subcommand `node`.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "apps/demo/process.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace demo::sharded {

/// Runs a node in this process until a signal arrives. Throws if it fails.
void serve(synod::sharded_options options);

class nodes {
 public:
  /// Starts the initial nodes, with their data and logs in `folder`.
  explicit nodes(std::string folder);

  /// Returns the argument for `add_node`.
  std::string start_joining(std::uint64_t id);
  /// Sends SIGKILL.
  void kill(std::uint64_t id) { running_.erase(id); }
  /// Throws if a node has exited by itself.
  void check();
  /// The client addresses of the initial nodes.
  std::string const& servers() const noexcept { return servers_; }

 private:
  void start(std::uint64_t id, std::string const& peers, std::uint16_t client_port);

  std::string folder_;
  std::string peers_;
  std::string servers_;
  std::map<std::uint64_t, process> running_;
};

}  // namespace demo::sharded
