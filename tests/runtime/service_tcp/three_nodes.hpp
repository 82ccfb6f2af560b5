// SPDX-License-Identifier: BSL-1.0
// A service on three nodes in this process, over TCP.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "synod/service.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/eventually.hpp"

namespace synod::test {

/// Three nodes on loopback, whose logs outlive them.
class three_nodes {
 public:
  three_nodes() {
    for (int id = 1; id <= 3; ++id) {
      if (id != 1) peers_ += ",", clients += ",";
      peers_ += std::to_string(id) + "=127.0.0.1:" + std::to_string(peers::free_port());
      client_addresses_.push_back("127.0.0.1:" + std::to_string(peers::free_port()));
      clients += client_addresses_.back();
      disks_.push_back(std::make_shared<memory_disk>(100 + id));
    }
  }
  service_options options(std::size_t id) const {
    service_options o;
    o.id = id;
    o.peers = peers_;
    o.clients = client_addresses_[id - 1];
    o.call_timeout = hang_guard();
    o.election_timeout = election_timeout;
    o.snapshot_entries = 500;
    o.events = {};
    o.bootstrap = bootstrap_policy::majority;  // tests start some nodes late
    o.open_log = [disk = disks_[id - 1]](log_opening const&, std::string&) {
      return any_log{disk};
    };
    return o;
  }

  std::string clients;
  duration election_timeout = milliseconds(100);

 private:
  std::string peers_;
  std::vector<std::string> client_addresses_;
  std::vector<std::shared_ptr<memory_disk>> disks_;
};

}  // namespace synod::test
