// SPDX-License-Identifier: BSL-1.0
// What is said of a service and of its clients when they start.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters {
class encryption;  // wire/detail/encryption.hpp
}

/// What `events` does unless it is told otherwise: a line on the standard error.
inline void print_event(std::string_view event) {
  std::string const line = "synod: " + std::string(event) + "\n";
  std::fwrite(line.data(), 1, line.size(), stderr);
}

/// For whom connections are to be encrypted.
struct encryption_opening {
  bool is_node = false;                          ///< otherwise a client
  std::function<void(std::string_view)> events;  ///< hears one line for each event
};
/// Opens the encryption of a service or a client; an empty one, with the reason in the second
/// argument, where it cannot.
using open_encryption =
    std::function<std::shared_ptr<adapters::encryption>(encryption_opening const&, std::string&)>;

/// What a node does with an empty log, unless it joins.
enum class bootstrap_policy : std::uint8_t {
  majority,  ///< unsafe: a majority of `peers` forms a new cluster, even if it has lost its disks
  all,       ///< wait for all of `peers`, so that one remaining disk prevents a second cluster
  never,     ///< fail to start
};

/// `.data = synod::in_memory`: the node stores nothing. What it has acknowledged is lost when it
/// stops, and it must not restart under the same ID.
inline constexpr struct in_memory_t {
  /// No path, command-line argument or environment variable can hold this text.
  operator std::string() const { return {"\0in memory", 10}; }
  friend bool operator==(std::string const& data, in_memory_t memory) {
    return data == memory.operator std::string();
  }
} in_memory;

namespace adapters::detail {
inline bool is_directory(std::string const& data) { return !data.empty() && data != in_memory; }
}  // namespace adapters::detail

struct service_options {
  /// Of this node, as in `peers`; not 0. For all time: a node that lost its disk needs a new one.
  std::uint64_t id = 0;
  /// All nodes, this one too: "1=10.0.0.1:7379,2=10.0.0.2:7379,3=10.0.0.3:7379". At most 16. The
  /// same on all of them. A node listens at its own address. Once `service::change_nodes` was
  /// called, the log tells the others. "/learner" behind an address: that node has the state and
  /// serves calls, but does not vote. "/priority=1" (up to 9): the highest leads while it runs.
  std::string peers;
  /// The directory of this node, which is created if necessary, or `in_memory`. Required, unless
  /// there is an `open_log`.
  std::string data = {};
  /// For a node that comes to a service which runs: it asks those in `peers` to take it in, and
  /// they fill its log. Without effect at later starts.
  bool joins = false;
  /// The same, and the node of this number leaves when this one has caught up. 0: none does.
  std::uint64_t replaces = 0;
  /// Where programs that are no nodes may ask (`synod::client`): "10.0.0.1:8379". Empty: nowhere.
  std::string clients = {};
  /// Where tools may ask over HTTP how this node is: "10.0.0.1:9379". `/metrics` is for Prometheus,
  /// `/readyz` says whether the node knows a leader and has caught up, `/livez` whether it runs.
  /// `/` is a page for people. With `tls`, they show only totals. Empty: nowhere.
  std::string status = {};
  /// `synod::tls` (synod/tls.hpp): nodes and clients show certificates, and nobody else is heard.
  /// The same on all nodes. Empty: every address must be on loopback, unless `trusts_network`.
  open_encryption tls = {};
  /// Nodes and clients that say another name are not let in. At most 64 characters.
  std::string cluster = "synod";
  /// A call that was not answered for so long ends. At most an hour.
  clamped_duration call_timeout = seconds(10);
  /// A follower that heard of no leader for once to twice so long starts an election. 10 ms to a
  /// minute.
  clamped_duration election_timeout = milliseconds(1000);
  /// Calls that wait at a time, of 64 MiB together; more are `overloaded`.
  std::size_t max_calls = 100'000;
  /// A snapshot is taken after so many commands, or 16 MiB of them.
  std::uint64_t snapshot_entries = 100'000;
  /// Hears one line for each event, in the thread of the service: who leads, who is lost, who
  /// cannot be reached. Nobody hears where it is empty.
  std::function<void(std::string_view)> events = print_event;
  /// Opens another log than that of `data`; an empty one, with the reason in the second argument,
  /// where it cannot.
  std::function<any_log(log_opening const&, std::string&)> open_log = {};
  /// Once the cluster exists, a majority is enough for every restart.
  bootstrap_policy bootstrap = bootstrap_policy::all;
  /// The address to bind for peers, such as "0.0.0.0:7379". Empty: this node's address in `peers`,
  /// which the others dial in either case.
  std::string peer_listen = {};
  /// The share of one core, 0 to 100, that may go into comparing state hashes. 0: no comparison.
  std::uint32_t state_check_percent = 2;
  /// Once the saved state has this size, commands end as `over_quota`, unless their struct has
  /// `static constexpr bool allowed_when_full = true`. The lowest quota among the nodes applies. 0:
  /// none.
  std::uint64_t quota_bytes = 0;
  /// Disk space to keep free, on top of what the next snapshots need. With less on any node, the
  /// same commands end as `disk_full`. At least two log segments; 0: free space is not watched.
  std::uint64_t disk_reserve_bytes = std::uint64_t{32} << 20;
  /// Connections to this node's `clients` address.
  std::uint32_t max_clients = 10'000;
  /// This node opens no session for a new client while the service has this many. At most
  /// 1,000,000.
  std::uint32_t max_sessions = 32'768;
  /// Memory on this node for queries that `wait_on` keys, about 500 bytes each. Further ones are
  /// polled instead, and counted in `synod_keyed_overflows_total`.
  std::size_t max_keyed_bytes = std::size_t{128} << 20;
  /// The rate at which this node sends snapshots to each peer. 0: as fast as the link allows.
  std::uint64_t snapshot_bytes_per_second = 0;
  /// For this long after a majority has confirmed it, this node, as the leader, answers queries
  /// alone. Its successor waits as long before it serves. Every node's clock must run within 5% of
  /// the true rate (docs/calls.md). 0: off; otherwise 10 ms to 10 s.
  clamped_duration read_lease = duration{};
  /// With `tls`: the names of the client certificates that may make administrative calls
  /// (docs/security.md). Empty: no client may. "*": every client may.
  std::vector<std::string> administrators = {};
  /// The memory that this node may use, at least 128 MiB. It sets a quota, caps the log, and lowers
  /// the limits that have their default values (docs/capacity.md). 0: no limit.
  std::uint64_t memory_bytes = 0;
  /// The buffers of all connections to `clients` together; at least 8 MiB.
  std::uint64_t max_client_bytes = std::uint64_t{256} << 20;
  /// Without `tls`: whoever reaches this node's addresses may read and change everything.
  bool trusts_network = false;
  /// With `tls`: whoever reaches `status` may see the names of members, locks, topics and groups.
  bool status_shows_names = false;
  /// While any node has this, a newer state machine comes into force only with
  /// `admin::finalize_upgrade`. Until then, all nodes can run it and still roll back.
  bool holds_upgrades = false;
};

struct client_options {
  /// The `clients` addresses of some or all nodes: "10.0.0.1:8379,10.0.0.2:8379". One that runs is
  /// enough.
  std::string servers;
  open_encryption tls = {};                                    ///< where the service has it
  std::string cluster = "synod";                               ///< as that of the service
  clamped_duration call_timeout = seconds(10);                 ///< as of `service_options`
  std::size_t max_calls = 100'000;                             ///< as of `service_options`
  std::function<void(std::string_view)> events = print_event;  ///< as of `service_options`
};

}  // namespace synod::inline SYNOD_ABI
