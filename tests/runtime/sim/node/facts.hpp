// SPDX-License-Identifier: BSL-1.0
// What really happened to each disk and process: the ground truth of the oracles.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/sim/detail/node_network.hpp"
#include "tests/runtime/sim/node/file_disk.hpp"
#include "tests/runtime/sim/node/options.hpp"
#include "tests/runtime/sim/node/service.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Hosts are numbered from 1. The last digit of a port is its host.
inline constexpr std::size_t max_hosts = 8;

/// A term and an index.
using progress_mark = std::pair<std::uint64_t, std::uint64_t>;

struct disk_record {
  std::size_t node = 0;
  std::shared_ptr<file_disk> store;
  chain_database database;  ///< of a machine on disk
  bool replaces_wiped = false;
  bool reuses_removed_id = false;
  bool forgot_join = false;
  bool joins = false;
  bool has_joined = false;
  difference differs = difference::none;  ///< from the next start on
  bool is_reverted = false;
  bool has_lost_state = false;  ///< to a revert: entries, a term or a vote
  ballot lost_term;             ///< the latest that it had entered before a revert
  bool is_fenced_for_good = false;
  bool is_removed = false;       ///< its node has stopped for that reason
  std::uint64_t history = 0;     ///< whose entries it has stored or applied; 0: not known
  std::uint64_t cluster_id = 0;  ///< as last shown
  chain_state synced;            ///< applied at the last stop that lost no write
  std::map<std::size_t, disk_record const*> admitted;
  std::map<std::size_t, bool> admitted_while_empty;
  bool has_met_a_founder = false;

  bool is_stray() const noexcept { return (replaces_wiped && !joins) || forgot_join; }
  bool is_innocent() const noexcept { return !replaces_wiped && !forgot_join && !is_reverted; }
  bool is_initial() const noexcept { return !joins && !forgot_join; }
  std::string name() const { return "node " + std::to_string(node); }
};

/// A node's process or a remote client.
struct caller {
  disk_record* disk = nullptr;  ///< null for a remote client
  instant last_write;           ///< when its latest successful write began
  instant last_read;
};

/// One member of a group, from a start to the next stop.
struct member_run : caller {
  network::endpoint* endpoint = nullptr;
  network::endpoint* client_port = nullptr;
  chain_machine::observer on_apply;
  std::unique_ptr<running_service> service;  ///< null once it has ended
  difference differs = difference::none;
  bool has_failed = false;
  instant started_at;
  std::map<std::uint64_t, progress_mark> acknowledged;  ///< to it, by the peer's incarnation
  std::vector<member_run const*> witnesses;             ///< of state that its disk has lost

  bool is_up() const noexcept { return service && !has_failed; }
};

struct node_slot {
  service_options options;
  service_tuning tuning;
  std::string attributes;  ///< in lists of peers
  chain_arguments arguments;
  disk_record* disk = nullptr;  ///< null: the node does not exist yet
  member_run* run = nullptr;    ///< the latest
  bool may_be_removed = false;
  std::uint32_t protocol = protocol_version;  ///< of its program, from the next start on
  bool has_older_machine = false;             ///< likewise

  bool is_learner() const noexcept { return attributes == "/learner"; }
  bool is_up() const noexcept { return run != nullptr && run->is_up(); }
};

struct group_facts {
  group_facts(world& in, network& links, service_kind const& runs_as, plain_features const& drawn)
      : sim(in), net(links), kind(runs_as), features(drawn) {}

  world& sim;
  network& net;
  service_kind const& kind;
  plain_features features;
  std::size_t initial_members = 0;  ///< 0 after a recovery
  bool waits_for_all = false;
  /// Of the programs that are installed from now on.
  std::uint32_t protocol = protocol_version;
  bool has_older_machine = false;  ///< likewise
  bool holds_upgrades = false;     ///< for the nodes that start from now on
  bool has_poison = false;         ///< `apply` is faulty, so nodes may stop
  std::string last_failure;        ///< of any node
  std::deque<disk_record> disks;
  std::deque<member_run> runs;
  std::array<node_slot, max_hosts> slots;
  bool has_admitted_stray = false;
  /// A node that lost state voted or acknowledged, and could reach no node that knew of the loss.
  bool has_unwitnessed_loss = false;
  /// After that, two leaders shared a term, or a leader lacked or overruled a committed entry.
  bool is_harmed = false;

  /// For the guarantees of consensus, which assume that no voter forgets.
  void violate_consensus(std::string const& what) const {
    is_harmed ? sim.exempt("exempt: harm by a loss that no peer could know") : sim.fail(what);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
