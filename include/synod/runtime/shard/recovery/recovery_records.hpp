// SPDX-License-Identifier: BSL-1.0
// The reports and the plan of a forced recovery, and what nodes keep of it. All are stored.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/recovery_file.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/protocol/stored_identity.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The result of all recoveries so far. Nodes that join later get a copy.
struct recovery_history {
  std::vector<std::uint64_t> plans;  ///< oldest first
  // Of the last plan:
  std::uint64_t map_version = 0;
  std::uint64_t era_floor = 0;
  std::set<node_id> survivors;

  std::set<node_id> lost;
  std::set<group_id> emptied;       ///< shards that had no replica left
  std::set<transaction> committed;  ///< whatever their deciders now say
  std::set<transaction> aborted;    ///< as some log shows
  std::set<transaction> held;       ///< for the operator to resolve
  std::vector<torn_transaction> torn;
  std::uint64_t unlisted_torn = 0;

  std::uint64_t last_plan() const noexcept { return plans.empty() ? 0 : plans.back(); }
  bool has_plan(std::uint64_t id) const { return std::ranges::count(plans, id) != 0; }
};

enum class repair : std::uint8_t {
  reconfigured,  ///< has all committed entries, but members that the map cannot describe
  forced,        ///< may have lost any entries after the keeper's last
  emptied,       ///< starts with a new log
};
constexpr repair last_value(repair) { return repair::emptied; }

struct group_repair {
  repair kind = repair::forced;
  node_id keeper{};  ///< the replica that continues, at first as the only voter
  std::uint64_t last_index = 0;
  std::set<node_id> copies{};  ///< other replicas with the keeper's log, which continue as learners

  bool keeps(node_id replica) const { return replica == keeper || copies.contains(replica); }
};

struct planned_node {
  std::uint64_t fingerprint = 0;  ///< of its report
  /// Set if its disk has lost state, but has the best replica of a shard. Its peers forget what
  /// they know beyond this.
  std::optional<disk_record> trusted_as{};
  std::string suspicion{};  ///< the evidence for that
};

struct recovery_plan {
  static constexpr std::uint32_t format = sharded_recovery_format;
  static constexpr bool is_plan = true;

  std::string cluster;
  std::uint64_t origin = 0;
  std::uint64_t cluster_id = 0;
  std::uint64_t base_version = 0;  ///< of the newest map in the reports
  byte_string map;
  std::uint64_t term = 0;  ///< of the entries that it appends
  std::map<node_id, planned_node> nodes;
  std::map<node_id, std::string> given_up;  ///< despite their reports, with the reasons
  std::map<group_id, group_repair> repairs;
  recovery_history history;          ///< without this plan's ID
  std::uint64_t compacted_logs = 0;  ///< which may hide torn transactions
  std::set<group_id> still_lost;     ///< since an earlier recovery

  std::uint64_t id() const { return record_hash(to_bytes(*this)); }
};

/// What one log shows of a transaction with several shards.
struct transaction_trace {
  transaction id{};
  std::optional<group_id> decider{};  ///< set if a write was prepared here
  std::vector<std::string> keys{};
  std::vector<group_id> writers{};  ///< the others, in the decider's log
  bool is_decided = false;          ///< the commit was requested
  bool is_aborted = false;          ///< the abort was requested before that
  bool is_committed = false;        ///< the sender of some entry knew that
  /// The number of traces in this log when it first showed that all shards had prepared; or 0.
  std::uint64_t prepared_by = 0;

  bool is_open() const noexcept { return decider && !is_decided && !is_aborted && !is_committed; }
};

struct replica_report {
  node_id id{};
  bool is_erased = false;
  bool has_diverged = false;
  std::uint64_t term = 0;
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  std::map<node_id, std::uint8_t> roles{};  ///< `group_member::bits` in the last configuration
  bool has_all_transactions = false;        ///< since the group was created
  std::vector<transaction_trace> transactions{};  ///< the latest, in the order of the log

  auto position() const noexcept { return std::tuple{last_term, last_index}; }
  membership members() const {
    membership who;
    for (auto const& [replica, bits] : roles)
      who.members.push_back(group_member::of(replica, bits));
    return who;
  }
};

struct node_report {
  static constexpr std::uint32_t format = sharded_recovery_format;
  static constexpr bool is_plan = false;

  std::string cluster;
  node_id node;
  std::uint64_t cluster_id = 0;
  stored_identity identity;
  std::uint64_t mark = 0;
  std::uint64_t era_floor = 0;
  byte_string map;  ///< empty on a node that has not been added
  std::vector<node_id> lost;
  recovery_history history;
  std::set<transaction> dismissed;
  std::set<group_id> recreated;
  std::optional<recovery_plan> pending;
  std::map<group_id, replica_report> replicas;

  /// A survivor that its last recovery did not know, if it has met one. There may be more.
  std::optional<node_id> overlooked_survivor() const {
    for (node_id const each : lost) {
      if (!history.plans.empty() && !history.lost.contains(each)) return each;
    }
    return std::nullopt;
  }
  /// Changes whenever the node starts.
  std::uint64_t fingerprint() const {
    byte_string all = to_bytes(node, identity.ledger, mark, map, history.plans, pending);
    for (auto const& [group, each] : replicas)
      machine::detail::append(all, group, each.id, each.term, each.last_term, each.last_index);
    return record_hash(all);
  }
};

/// The operator's part of a plan.
struct recovery_terms {
  std::set<node_id> lost{};
  std::uint64_t era_floor = 0;
};

/// What `synod-log alone` of 0.3.0 has stored. It is only read, to cancel it.
struct recovery_request {
  recovery_terms terms;
  bool is_unattended = false;
  node_report report;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
