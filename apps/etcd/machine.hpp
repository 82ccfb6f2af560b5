// SPDX-License-Identifier: BSL-1.0
// The replicated state of synod-etcd. Its layout is a stored format: only append.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "synod/coordination/store_machine.hpp"
#include "synod/machine/lease_table.hpp"

namespace synod_etcd {

/// Records a member's client URL, and forgets those of former members.
struct publish_member {
  static constexpr bool allowed_when_full = true;
  std::uint64_t id = 0;
  std::string client_url{};
  std::vector<std::uint64_t> former{};
};

/// A query whose response shows that this node has applied all earlier writes.
struct read_barrier {};

struct machine {
  using calls = synod::calls_with_parts<publish_member, read_barrier>;
  static constexpr bool snapshot_by_copy = true;

  synod::part<synod::lease_table> leases{};
  synod::part<synod::coordination::store_machine> store{};
  std::map<std::uint64_t, std::string> client_urls{};

  void apply(publish_member const& command) {
    for (std::uint64_t const id : command.former) client_urls.erase(id);
    client_urls[command.id] = command.client_url;
  }
  bool query(read_barrier const&) const { return true; }
};

}  // namespace synod_etcd
