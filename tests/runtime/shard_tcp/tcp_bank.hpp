// SPDX-License-Identifier: BSL-1.0
// Sharded nodes on loopback, with real files.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "examples/machines/sharded_accounts.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_service.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/log_script.hpp"

namespace shard_tcp {

using namespace synod;
using namespace banking;
using synod::test::eventually;
using bank_node = sharded_service<sharded_accounts>;
using bank_client = sharded_client<sharded_accounts>;

inline std::string free_address() { return "127.0.0.1:" + std::to_string(test::free_port()); }

class tcp_bank {
 public:
  explicit tcp_bank(std::uint64_t count = 3) : count_(count) {
    for (std::uint64_t id = 1; id <= count; ++id) peers_ += (id == 1 ? "" : ",") + entry(id);
  }

  std::string entry(std::uint64_t id) {
    return entries_.try_emplace(id, std::to_string(id) + "=" + free_address()).first->second;
  }

  /// Nodes beyond the initial ones join.
  sharded_options& options(std::uint64_t id) {
    sharded_options const defaults{.id = id,
                                   .peers = id > count_ ? entry(1) + "," + entry(id) : peers_,
                                   .data = directory_ / std::to_string(id),
                                   .shards = 8,
                                   .replicas = static_cast<std::uint32_t>(count_),
                                   .joins = id > count_,
                                   .clients = free_address(),
                                   .call_timeout = test::hang_guard(),
                                   .events = recorder()};
    return options_.try_emplace(id, defaults).first->second;
  }
  client_options client_of(std::uint64_t id) {
    return {
        .servers = options(id).clients, .call_timeout = test::hang_guard(), .events = recorder()};
  }

  bank_node& start(std::uint64_t id) {
    return *(nodes_[id] = std::make_unique<bank_node>(options(id)));
  }
  void start_all() {
    for (std::uint64_t id = 1; id <= count_; ++id) start(id);
  }
  bank_node& operator[](std::uint64_t id) { return *nodes_.at(id); }

  bool reports(std::string const& part) {
    return eventually([&] {
      std::lock_guard const lock(mutex_);
      return events_.find(part) != std::string::npos;
    });
  }

 private:
  std::function<void(std::string_view)> recorder() {
    return [this](std::string_view event) {
      std::lock_guard const lock(mutex_);
      events_.append(event).push_back('\n');
    };
  }

  std::uint64_t count_;
  test::scratch_directory directory_;
  std::mutex mutex_;
  std::string events_;
  std::string peers_;
  std::map<std::uint64_t, std::string> entries_;
  std::map<std::uint64_t, sharded_options> options_;
  std::map<std::uint64_t, std::unique_ptr<bank_node>> nodes_;
};

}  // namespace shard_tcp
