// SPDX-License-Identifier: BSL-1.0
// Nodes of a plain or a sharded coordination service on loopback.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "synod/admin.hpp"
#include "synod/client.hpp"
#include "synod/coordination.hpp"
#include "synod/service.hpp"
#include "synod/sharded_service.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/log_script.hpp"

namespace admin_test {

using namespace std::chrono_literals;
namespace co = synod::coordination;
using synod::call_status;
using synod::test::eventually;

using plain = synod::service<co::machine>;
/// Small, because a sharded service compiles its state machine in the test.
using shard_state = synod::with_leases<co::lock_machine>;
using sharded = synod::sharded_service<shard_state>;

inline std::string free_address() {
  return "127.0.0.1:" + std::to_string(synod::test::free_port());
}

/// For `events`, by reference.
class audit_lines {
 public:
  void operator()(std::string_view event) {
    std::lock_guard const lock{mutex_};
    if (event.starts_with("audit: ")) lines_.emplace_back(event);
  }
  /// Those that have all the parts.
  std::ptrdiff_t count(std::initializer_list<std::string> parts) const {
    std::lock_guard const lock{mutex_};
    return std::ranges::count_if(lines_, [&](std::string const& line) {
      return std::ranges::all_of(parts,
                                 [&](auto const& one) { return line.find(one) != line.npos; });
    });
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;
};

template <class Node>
class rig {
 public:
  static constexpr bool is_sharded = std::is_same_v<Node, sharded>;
  using options_type =
      std::conditional_t<is_sharded, synod::sharded_options, synod::service_options>;

  explicit rig(std::uint64_t initial) : initial_(initial) {}

  std::string entry(std::uint64_t id) {
    return entries_.try_emplace(id, std::to_string(id) + "=" + free_address()).first->second;
  }
  /// Nodes beyond the initial ones join.
  options_type& options(std::uint64_t id) {
    if (options_.contains(id)) return options_[id];
    options_type& made = options_[id];
    made.id = id;
    made.data = synod::in_memory;
    made.joins = id > initial_;
    made.peers = entry(1);
    for (std::uint64_t other = 2; other <= initial_; ++other) made.peers += "," + entry(other);
    if (made.joins) made.peers += "," + entry(id);
    made.clients = free_address();
    made.call_timeout = synod::test::hang_guard();
    made.election_timeout = 300ms;
    made.events = {};
    if constexpr (is_sharded) {
      made.shards = 4;
      made.replicas = static_cast<std::uint32_t>(initial_);
    }
    return made;
  }
  synod::client_options client_of(std::uint64_t id) {
    return {
        .servers = options(id).clients, .call_timeout = synod::test::hang_guard(), .events = {}};
  }
  void start(std::uint64_t id) { nodes[id] = std::make_unique<Node>(options(id)); }
  void start_all() {
    for (std::uint64_t id = 1; id <= initial_; ++id) start(id);
  }

  synod::test::scratch_directory files;
  std::map<std::uint64_t, std::unique_ptr<Node>> nodes;

 private:
  std::uint64_t initial_;
  std::map<std::uint64_t, std::string> entries_;
  std::map<std::uint64_t, options_type> options_;
};

}  // namespace admin_test
