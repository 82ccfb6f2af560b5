// SPDX-License-Identifier: BSL-1.0
// The replicated state of synod-etcd. Its layout is a stored format: only append.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "apps/etcd/machine_calls.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/machine/lease_table.hpp"

namespace synod::inline SYNOD_ABI {
struct service_tuning;
}

namespace synod_etcd {

/// Limits of the state. They decide results, so no option changes them.
inline constexpr std::uint64_t max_item_bytes = 2'000'000;
inline constexpr std::uint64_t max_txn_operations = 4096;
inline constexpr std::int64_t max_imported_revision = INT64_MAX / 2;  // leaves room to count on

/// Records a member's client URL, and forgets those of former members.
struct publish_member {
  static constexpr bool allowed_when_full = true;
  std::uint64_t id = 0;
  std::string client_url{};
  std::vector<std::uint64_t> former{};
};

/// Raises or clears a NOSPACE alarm by hand. Responds whether that member had one.
struct set_alarm {
  static constexpr bool allowed_when_full = true;
  std::uint64_t member = 0;
  bool is_raised = false;
};

/// Has no effect on a store that has reached `revision`.
struct advance_revision {
  static constexpr bool allowed_when_full = true;
  std::int64_t revision = 0;
};

struct machine {
  using calls =
      synod::calls_with_parts<publish_member, set_alarm, lease_calls::grant, lease_calls::renew,
                              lease_calls::revoke, lease_calls::inspect, import_calls::begin,
                              import_calls::add, import_calls::read, import_calls::finish,
                              lease_calls::renew_from, advance_revision>;
  using context = synod::context;
  using lease_outcome = synod::fallible<lease_calls::outcome>;
  static constexpr bool snapshot_by_copy = true;

  synod::part<synod::lease_table> leases{};
  synod::part<synod::coordination::store_machine> store{};
  std::map<std::uint64_t, std::string> client_urls{};
  pending_import incoming{};
  std::set<std::uint64_t> alarms{};

  void apply(publish_member const& command) {
    for (std::uint64_t const id : command.former) client_urls.erase(id);
    client_urls[command.id] = command.client_url;
  }
  bool apply(set_alarm const& command) {
    return command.is_raised ? !alarms.insert(command.member).second
                             : alarms.erase(command.member) != 0;
  }
  void apply(context const& in, advance_revision const& command) {
    if (command.revision <= max_imported_revision) store.state.advance_to(in, command.revision);
  }

  lease_outcome apply(context const& in, lease_calls::grant const& call);
  lease_outcome apply(context const& in, lease_calls::renew const& call);
  lease_outcome apply(context const& in, lease_calls::revoke const& call);
  lease_outcome apply(context const& in, lease_calls::inspect const& call);
  synod::lease_id apply(context const& in, lease_calls::renew_from const& call);

  synod::fallible<std::uint64_t> apply(context const& in, import_calls::begin const& call);
  synod::fallible<> apply(import_calls::add const& call);
  synod::fallible<synod::coordination::store_result> query(import_calls::read const& call) const;
  synod::fallible<> apply(context const& in, import_calls::finish const& call);
};

/// As in etcd, only the quota limits keys and leases, and history stays until it is compacted.
machine initial_state();
/// Makes room for the largest item in a call, and for two in a response.
void raise_limits(synod::service_tuning& tuning);

}  // namespace synod_etcd
