// SPDX-License-Identifier: BSL-1.0
// What one node has stored of forced recoveries, and which peers that lets it admit.
//
// Applying a plan only stores it. The node runs no replica until all survivors have stored the same
// plan, and then executes its part.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/runtime/shard/recovery/recovery_files.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct pending_recovery {
  byte_string request{};  ///< an encoded `recovery_request` of 0.3.0, or empty
  std::optional<recovery_plan> plan{};
  bool lifts_fence = true;
};

class recovery_state {
 public:
  /// The storage outlives this object.
  explicit recovery_state(group_storage& storage) : storage_(storage) {}

  /// False if the records are unreadable.
  bool load() {
    if (!read(state_record, stored_) || stored_.format != sharded_recovery_format) return false;
    pending_id_ = plan() != nullptr ? plan()->id() : 0;
    bool const is_readable = read(progress_record, progress_);
    follow_history();
    return is_readable;
  }

  recovery_history const& history() const noexcept { return stored_.history; }
  recovery_progress const& progress() const noexcept { return progress_; }
  pending_recovery const* pending() const { return stored_.pending ? &*stored_.pending : nullptr; }
  bool is_pending() const noexcept { return stored_.pending.has_value(); }
  /// Null unless one is pending.
  recovery_plan const* plan() const {
    return stored_.pending && stored_.pending->plan ? &*stored_.pending->plan : nullptr;
  }
  std::uint64_t pending_id() const noexcept { return pending_id_; }
  /// Whether the shard has lost all its replicas, and has not been recreated.
  bool is_lost(group_id shard) const {
    return history().emptied.contains(shard) && !progress_.recreated.contains(shard);
  }

  void set_pending(std::optional<pending_recovery> next) {
    stored_.pending = std::move(next);
    pending_id_ = plan() != nullptr ? plan()->id() : 0;
    save();
  }
  void set_history(recovery_history next) {
    stored_.history = std::move(next);
    follow_history();
    save();
  }
  void keep_fence() {
    if (stored_.pending && std::exchange(stored_.pending->lifts_fence, false)) save();
  }
  /// Returns whether anything was new.
  bool merge(recovery_progress other) {
    if (other.plan != progress_.plan) return false;
    std::size_t const before = progress_.size();
    progress_.recreated.merge(other.recreated);
    progress_.dismissed.merge(other.dismissed);
    progress_.committed.merge(other.committed);
    progress_.aborted.merge(other.aborted);
    if (progress_.size() == before) return false;
    storage_.put_record(progress_record, to_bytes(progress_));
    return true;
  }

  recovery_hello hello() const {
    return {history().last_plan(), history().plans.size(), is_pending(), pending_id_};
  }
  std::optional<adapters::peer_refusal> check(node_id self, bool has_map,
                                              mesh_hello const& from) const {
    node_id const peer = from.peer.from.node;
    recovery_hello const& theirs = from.recovery;
    if (is_pending() || theirs.is_pending) return check_pending(self, peer, theirs);
    if (history().plans.empty() || !has_map) return std::nullopt;
    if (from.shard.map_version == 0) return std::nullopt;
    if (from.shard.map_version < history().map_version) {
      return mesh_refusal(node_text(peer) + " has a history from before the forced recovery of " +
                              node_text(self) + "; see `synodctl members replace`",
                          history().survivors.contains(peer)
                              ? adapters::hello_refusal::another_incarnation
                              : adapters::hello_refusal::other_members);
    }
    if (!is_fork(theirs)) return std::nullopt;
    return mesh_refusal(node_text(self) + " and " + node_text(peer) +
                        " come from different forced recoveries; stop one side for good");
  }
  /// Whether the peer takes part in another recovery than the one that this node has finished.
  bool is_rival(mesh_hello const& from) const {
    if (is_pending() || from.shard.map_version == 0) return false;
    recovery_hello const& theirs = from.recovery;
    return is_fork(theirs) || (theirs.is_pending && from.shard.map_version < history().map_version);
  }

 private:
  static constexpr std::string_view state_record = "recovery";
  static constexpr std::string_view progress_record = "recovery-progress";

  struct stored {
    std::uint32_t format = sharded_recovery_format;
    recovery_history history;
    std::optional<pending_recovery> pending;
  };

  template <class T>
  bool read(std::string_view name, T& into) const {
    if (storage_.record(name).empty()) return true;
    auto found = decode<T>(storage_.record(name));
    if (!found) return false;
    into = *std::move(found);
    return true;
  }
  bool is_fork(recovery_hello const& theirs) const {
    return theirs.plans != 0 && theirs.plans <= history().plans.size() &&
           !history().has_plan(theirs.last_plan);
  }
  void save() { storage_.put_record(state_record, to_bytes(stored_)); }
  void follow_history() {
    if (progress_.plan != history().last_plan()) progress_ = {history().last_plan()};
  }
  std::optional<adapters::peer_refusal> check_pending(node_id self, node_id peer,
                                                      recovery_hello const& theirs) const {
    std::uint64_t const own = is_pending() ? pending_id_ : history().last_plan();
    std::uint64_t const other = theirs.is_pending ? theirs.pending_plan : theirs.last_plan;
    if (own != 0 && own == other) return std::nullopt;
    if (is_pending() != theirs.is_pending) {
      return mesh_refusal(
          node_text(is_pending() ? peer : self) + " takes no part in the forced recovery of " +
          node_text(is_pending() ? self : peer) + "; see `synodctl recover --help`");
    }
    if (own == 0 || other == 0) return std::nullopt;
    return mesh_refusal(
        node_text(self) + " and " + node_text(peer) +
        " have different recovery plans; start over with `synodctl recover collect`");
  }

  group_storage& storage_;
  stored stored_;
  recovery_progress progress_;
  std::uint64_t pending_id_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
