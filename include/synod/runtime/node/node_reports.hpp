// SPDX-License-Identifier: BSL-1.0
// What happens to a node and its connections, in words, for logs.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/counters.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "synod/wire/detail/peer_handler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

enum class report_level : std::uint8_t { info, warning };

/// Takes one line for each event.
using reporter = std::function<void(report_level, std::string_view)>;

/// Says what is new, and not what was said already.
class node_reports {
 public:
  explicit node_reports(reporter to) : to_(std::move(to)) {}

  void info(std::string const& what) const { to_(report_level::info, runtime::single_line(what)); }
  void warn(std::string const& what) const {
    to_(report_level::warning, runtime::single_line(what));
  }

  // --- connections, as a `peer_listener` is told of them ---

  void connected(node_id peer, life in) {
    at_rest_.erase(peer);
    info("connected with " + name(peer) + " (boot count " + std::to_string(in.value) + ")");
  }
  void disconnected(node_id peer, adapters::parting how, std::string_view why) {
    if (how == adapters::parting::goodbye) {
      at_rest_.insert(peer);
      info(name(peer) + " is shutting down");
    } else {
      warn("connection with " + name(peer) + " lost: " + std::string(why));
    }
  }
  void unreachable(node_id peer, std::string_view why) const {
    to_(at_rest_.contains(peer) ? report_level::info : report_level::warning,
        name(peer) + " cannot be reached: " + runtime::single_line(why) + "; retrying");
  }
  /// `own`: this node, and where it listens.
  void unmet(std::span<node_id const> peers, adapters::peer_location const& own) const {
    std::string which;
    for (node_id const peer : peers) {
      which += (which.empty() ? "" : ", ") + std::to_string(peer.value);
    }
    warn("no contact since startup with node " + which +
         ": is it running at the configured address, and does its node list include " +
         name(own.node) + " at " + to_text(own.at) + "?");
  }
  void refused(std::string_view where, std::string_view why) const {
    if (where == "*") return warn(std::string(why));  // concerns no particular peer
    warn("no connection with " + std::string(where) + ": " + std::string(why));
  }

  // --- the protocol, after each turn ---

  /// `campaigns`: it asks to lead.
  void leads(leadership const& now, bool campaigns) {
    if (now == seen_ && campaigns == campaigned_) return;
    std::string const in_term = " in term " + std::to_string(now.ballot.value);
    if (now.leads && !seen_.leads) info("leads" + in_term);
    if (!now.leads && seen_.leads) warn("no longer the leader," + in_term);
    if (!now.leads && now.leader && (now.leader != seen_.leader || now.ballot != seen_.ballot)) {
      info("follows " + name(*now.leader) + in_term);
    }
    if (campaigns && !campaigned_) info("no leader: starting an election," + in_term);
    campaigned_ = campaigns;
    seen_ = now;
  }
  void snapshots(replica_counters const& now, log_index applied) {
    if (std::exchange(failed_, now.snapshots_failed) != now.snapshots_failed) {
      warn(
          "a snapshot failed and will be retried: check the limits on descriptors, threads, "
          "processes and memory");
    }
    if (std::exchange(abandoned_, now.catch_ups_abandoned) != now.catch_ups_abandoned) {
      warn(
          "a follower needs more log than `catch_up_bytes` or the free disk space allows, and will "
          "need a new snapshot");
    }
    if (now.snapshots_taken == taken_ && now.snapshots_installed == installed_) return;
    std::string const upto = std::to_string(applied.value);
    if (now.snapshots_taken != taken_) info("taking a snapshot at " + upto);
    if (now.snapshots_installed != installed_) {
      info("took over a snapshot of the leader, up to " + upto);
    }
    taken_ = now.snapshots_taken;
    installed_ = now.snapshots_installed;
  }

 private:
  static std::string name(node_id node) { return "node " + std::to_string(node.value); }

  reporter to_;
  std::set<node_id> at_rest_;  // said goodbye, and have not come back
  leadership seen_;
  bool campaigned_ = false;
  std::uint64_t taken_ = 0;
  std::uint64_t installed_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t abandoned_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
