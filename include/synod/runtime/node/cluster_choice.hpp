// SPDX-License-Identifier: BSL-1.0
// Decides which cluster a client belongs to, and which servers it therefore rejects
// (docs/calls.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/cluster_identity.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A client with several servers first surveys them. It then keeps to one cluster and its
/// successors. Servers are named by their addresses.
class cluster_choice {
 public:
  /// Stands for a node of 0.3.0, which sends none.
  static cluster_identity of_older_node() { return {.id = older_id}; }
  /// Stands for a sharded node, to a client that speaks the plain protocol.
  static cluster_identity of_sharded_node() {
    return {.id = sharded_id, .excludes_older_nodes = true};
  }

  // --- the survey ---

  /// It counts until the same server shows another cluster, even if that server fails meanwhile.
  void note(std::string const& server, cluster_identity const& shown) {
    surveyed_[server] = shown;
    if (shown.id == 0 && shown.disks.empty()) surveyed_.erase(server);
    note_response(server, shown);
  }
  /// A connection to the server has failed.
  void lose(std::string const& server) { responding_.erase(server); }
  /// Whether more than half of the `listed` servers have shown one cluster.
  bool has_majority(std::size_t listed) const {
    return std::any_of(surveyed_.begin(), surveyed_.end(),
                       [&](auto const& each) { return 2 * votes_for(each.second) > listed; });
  }
  /// Chooses the cluster that all noted servers agree with, or else that of a majority of the
  /// `listed` ones. Returns why there is none; otherwise nothing.
  std::string choose(std::size_t listed) {
    std::string conflict;
    for (bool const is_older : {false, true}) {
      for (auto const& [server, shown] : surveyed_) {
        if (shown.is_waiting || (shown.id == older_id) != is_older) continue;
        auto const rival =
            std::find_if(surveyed_.begin(), surveyed_.end(),
                         [&own = shown](auto const& each) { return !covers(own, each.second); });
        if (rival == surveyed_.end() ? !is_older || conflict.empty()
                                     : 2 * votes_for(shown) > listed) {
          if (has_successor(shown)) continue;
          std::string const source = running_predecessor(shown);
          if (source.empty()) return adopt(server, shown), std::string{};
          conflict = server + " serves a restored or recovered copy of the cluster at ";
          conflict += source +
                      ", which still runs, and calls would reach either. Stop one side, or remove "
                      "it from the list of servers";
        } else if (conflict.empty() && rival != surveyed_.end()) {
          conflict = server + " and " + rival->first +
                     " belong to different clusters, and calls would reach either. Remove the "
                     "wrong address from the list of servers";
        }
      }
    }
    return conflict;
  }

  // --- afterwards ---

  /// Returns why the server is rejected; otherwise nothing. The choice follows a successor.
  std::string check(std::string const& server, cluster_identity const& shown) {
    note_response(server, shown);
    if (shown.is_blank())
      return chosen_ ? "it is not part of the cluster of " + chosen_at_ + " yet" : "";
    if (!chosen_ || is_upgrade(server, shown)) return adopt(server, shown), std::string{};
    switch (relation(shown, *chosen_)) {
      case kinship::same: return merge(server, shown), std::string{};
      case kinship::possible_successor:
        if (was_surveyed(shown)) break;  // and has lost
        [[fallthrough]];
      case kinship::successor:
        if (!outnumbers(*chosen_, shown)) return adopt(server, shown), std::string{};
        return "it serves a restored or recovered copy, which this client follows only once the "
               "cluster at " +
               chosen_at_ + " no longer responds";
      case kinship::predecessor:
        return "it belongs to the cluster before the restore or recovery of " + chosen_at_ +
               ", and lacks later writes. Stop it, or remove it from the list of servers";
      case kinship::unrelated: break;
    }
    return "it belongs to another cluster than the one that this client has used at " + chosen_at_ +
           ", and has other data. Remove it from the list of servers; if the cluster was created "
           "again on purpose, restart this client";
  }
  /// Whether a server that was admitted with this identity may stay connected.
  bool is_current(cluster_identity const& shown) const {
    return !chosen_ || shown.is_blank() || relation(shown, *chosen_) == kinship::same;
  }

 private:
  static constexpr std::uint64_t older_id = UINT64_MAX;
  static constexpr std::uint64_t sharded_id = UINT64_MAX - 1;

  static kinship relation(cluster_identity const& other, cluster_identity const& known) {
    if (other.id == older_id || known.id == older_id) {
      return other.excludes_older_nodes || known.excludes_older_nodes ? kinship::unrelated
                                                                      : kinship::same;
    }
    if (other.id != known.id && (other.id == sharded_id || known.id == sharded_id))
      return kinship::unrelated;
    return kinship_of(other, known);
  }
  static bool covers(cluster_identity const& own, cluster_identity const& other) {
    // An initial member that is late is not known to its cluster yet.
    if (other.is_waiting)
      return own.id == older_id || (!own.disks.empty() && disk_balance(own, other) >= 0);
    kinship const found = relation(own, other);
    return found == kinship::same || found == kinship::successor;
  }
  /// An older node could belong to any cluster, so it votes only for its like.
  std::size_t votes_for(cluster_identity const& own) const {
    std::size_t votes = 0;
    for (auto const& each : surveyed_) {
      bool const is_alike = (each.second.id == older_id) == (own.id == older_id);
      if (is_alike && !each.second.is_waiting && covers(own, each.second)) ++votes;
    }
    return votes;
  }
  bool has_successor(cluster_identity const& own) const {
    return std::any_of(surveyed_.begin(), surveyed_.end(), [&](auto const& each) {
      return relation(each.second, own) == kinship::successor;
    });
  }
  void note_response(std::string const& server, cluster_identity const& shown) {
    shown.is_blank() ? lose(server) : void(responding_[server] = shown);
  }
  /// Whether `earlier` responds at as many addresses as its successor, which may then be a copy.
  /// A recovery of shards continues on the same disks, so it is none.
  bool outnumbers(cluster_identity const& earlier, cluster_identity const& later) const {
    if (share_origin(earlier, later)) return false;
    int lead = 0;
    bool responds = false;
    for (auto const& [server, shown] : responding_) {
      if (relation(shown, earlier) == kinship::same) {
        ++lead;
        responds = true;
      } else if (relation(shown, later) == kinship::same) {
        --lead;
      }
    }
    return responds && lead >= 0;
  }
  /// A server of a predecessor that `outnumbers` this cluster; otherwise nothing.
  std::string running_predecessor(cluster_identity const& own) const {
    for (auto const& [server, shown] : responding_) {
      if (relation(own, shown) == kinship::successor && outnumbers(shown, own)) return server;
    }
    return {};
  }
  bool was_surveyed(cluster_identity const& own) const {
    return std::any_of(surveyed_.begin(), surveyed_.end(),
                       [&](auto const& each) { return share_origin(each.second, own); });
  }
  /// Whether this is the first identity from a cluster whose nodes sent none so far.
  bool is_upgrade(std::string const& server, cluster_identity const& shown) const {
    auto const before = surveyed_.find(server);
    return chosen_->id == older_id && shown.id != sharded_id &&
           (before == surveyed_.end() || covers(*chosen_, before->second));
  }
  void adopt(std::string const& server, cluster_identity const& shown) {
    chosen_ = shown;
    chosen_at_ = server;
  }
  /// Nodes learn these facts at different times.
  void merge(std::string const& server, cluster_identity const& shown) {
    if (shown.id == older_id) return;
    cluster_identity& known = *chosen_;
    chosen_at_ = server;
    if (known.id == 0) known.id = shown.id;
    if (known.ancestor == 0) known.ancestor = shown.ancestor;
    known.restored = std::max(known.restored, shown.restored);
    known.excludes_older_nodes = known.excludes_older_nodes || shown.excludes_older_nodes;
    if (shown.disks.size() >= known.disks.size()) known.disks = shown.disks;
    for (std::uint64_t const name : shown.names) {
      if (std::find(known.names.begin(), known.names.end(), name) == known.names.end())
        known.names.push_back(name);
    }
  }

  std::map<std::string, cluster_identity> surveyed_;
  std::map<std::string, cluster_identity> responding_;  // and not lost since
  std::optional<cluster_identity> chosen_;
  std::string chosen_at_;  // the server that showed it last
};

}  // namespace synod::inline SYNOD_ABI::runtime
