// SPDX-License-Identifier: BSL-1.0
// Keeps the addresses of the backends current. Requests never wait for a lookup.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "apps/proxy/backends.hpp"
#include "synod/runtime/asio/name_lookup.hpp"

namespace synod_proxy {

class backend_names {
 public:
  /// Blocks for the first lookups. Throws if a name is unknown or leads to one of `listeners`.
  backend_names(backends& pool, std::vector<tcp_acceptor> const& listeners);

  /// Starts the lookups that are due.
  void tick();
  /// Makes all lookups due.
  void refresh();
  void stop() { entries_.clear(); }

  /// Reports new addresses and failed lookups.
  std::function<void(std::string const&)> log = [](std::string const&) {};

 private:
  struct entry {
    explicit entry(asio::io_context& loop) : lookup(loop) {}

    os::name_lookup lookup;
    synod::instant finished = now();
    std::string last_error;
    bool is_running = false;
    bool is_requested = false;
  };

  /// Empty if the result is usable.
  std::string error_of(backend const& one, os::lookup_result const& found) const;
  void on_result(std::uint32_t which, os::lookup_result const& found);

  backends& pool_;
  std::vector<tcp::endpoint> listening_;
  std::deque<entry> entries_;  // one for each backend
};

}  // namespace synod_proxy
