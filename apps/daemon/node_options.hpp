// SPDX-License-Identifier: BSL-1.0
// The options and exit codes that synod-server and synod-etcd share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "apps/daemon/log.hpp"
#include "synod/service/detail/era_options.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod_daemon {

/// Why the program ended; each has a last line that says more.
enum exit_code : int {
  exit_clean = 0,
  exit_internal = 1,      ///< a defect of the program, or the machine is out of memory
  exit_command_line = 2,  ///< an option is wrong, or does not fit what is in the data directory
  exit_data = 3,          ///< the data directory: damaged, another node's, in use, unwritable
  exit_address = 4,       ///< an address cannot be listened on
  exit_disk = 5,          ///< a write failed while the node ran
  exit_removed = 6,       ///< the node belongs to its cluster no more
};

/// What a new log is kept on.
enum class store_kind : std::uint8_t { files, rocksdb };

struct node_options {
  std::uint64_t id = 0;
  synod::adapters::peer_address listen;
  std::vector<synod::adapters::peer_location> peers;
  std::optional<synod::adapters::peer_address> status;
  std::string data;
  store_kind store = store_kind::files;
  /// Of TLS, for clients and nodes: all three, or none.
  std::string certificate;
  std::string key;
  std::string authorities;
  std::string peer_authorities;
  std::vector<std::string> node_names;
  std::vector<std::string> administrators;
  bool trusts_network = false;
  bool status_shows_names = false;
  /// The flag that restricts this program's clients, and whether it is given.
  std::string rules_flag;
  bool has_rules = false;
  bool drops_rules = false;
  std::string backup_dir;
  std::optional<synod::adapters::peer_address> peer_listen;
  synod::bootstrap_policy bootstrap = synod::bootstrap_policy::all;
  std::uint32_t state_check_percent = 2;
  std::uint32_t snapshot_kib_per_second = 0;
  bool joins = false;
  std::uint64_t replaces = 0;
  bool alone = false;
  std::string report_file;  ///< --recover-collect
  std::string plan_file;    ///< --recover-apply
  bool cancels_recovery = false;
  synod::era_options next_era;
  std::string cluster = "synod";
  log_level least = log_level::info;
  std::uint32_t election_timeout_ms = 1000;
  std::uint32_t heartbeat_ms = 100;
  /// Longer than an election; shorter than the 3 s or 5 s after which go-redis sends a command
  /// again.
  std::uint32_t request_timeout_ms = 2500;
  std::uint32_t max_clients = 10'000;
  std::uint32_t client_memory_mib = 128;
  std::uint32_t snapshot_entries = 100'000;
  std::uint32_t keep_entries = 10'000;
  std::uint32_t sync_delay_ms = 0;
  std::uint32_t memory_mib = 0;
  std::uint32_t quota_mib = 0;
  std::uint32_t disk_reserve_mib = 32;
  /// How this program's operators change the list of nodes; for messages.
  std::string change_nodes_advice = "send SYNOD NODES";

  /// Whether the program changes or reads the directory and exits, instead of serving.
  bool recovers() const {
    return alone || cancels_recovery || drops_rules || !report_file.empty() || !plan_file.empty();
  }
  std::uint64_t memory_bytes() const { return std::uint64_t{memory_mib} << 20; }
  /// Where this node listens for the others.
  synod::adapters::peer_address const& own_address() const;
};

}  // namespace synod_daemon
