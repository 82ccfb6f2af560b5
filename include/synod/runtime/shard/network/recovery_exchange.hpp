// SPDX-License-Identifier: BSL-1.0
// The messages of a forced recovery between nodes: agreement on the plan, and news of its
// aftermath.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/shard/network/node_mesh.hpp"
#include "synod/runtime/shard/recovery/recovery_agreement.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class recovery_exchange {
 public:
  struct handlers {
    std::function<void()> on_written;
    std::function<void()> on_executed;
    std::function<void()> on_disk_failure;
  };

  /// The references outlive this object.
  recovery_exchange(runtime::alarm_queue& node, node_identity& identity, node_mesh& mesh,
                    event_log& log, handlers events)
      : node_(node), identity_(identity), mesh_(mesh), log_(log), events_(std::move(events)) {}

  /// After the mesh has started.
  void start() {
    if (!state().is_pending()) return;
    agreement_.emplace(state(), identity_.self());
    if (state().plan() != nullptr) mesh_.meet(decode_map(state().plan()->map).value());
    step_.set(node_.now());
  }
  void stop() { step_.cancel(); }
  /// Empty unless a recovery is pending.
  std::string obstacle() const { return agreement_ ? agreement_->obstacle() : ""; }

  void on_up(node_id peer) {
    peers_.insert(peer);
    if (agreement_ || !state().history().plans.empty()) send(peer, true);
  }
  void on_down(node_id peer) { peers_.erase(peer); }
  /// False if the notice is malformed.
  bool receive(node_id from, recovery_notice const& theirs) {
    if (agreement_) {
      step_.set(node_.now());
      if (theirs.progress.plan != 0 && theirs.progress.plan == state().pending_id())
        early_.push_back(theirs.progress);
      agreement_->receive(from, theirs);
      return true;
    }
    if (!theirs.history.empty()) {
      auto history = decode<recovery_history>(theirs.history);
      if (!history) return false;
      if (history->plans.size() > state().history().plans.size()) {
        state().set_history(*std::move(history));
        events_.on_written();
        for (node_id const peer : peers_) send(peer, true);
      }
    }
    share(theirs.progress);
    return true;
  }
  void share(recovery_progress const& news) {
    if (!state().merge(news)) return;
    events_.on_written();
    step_.set(node_.now() + milliseconds(10));
  }

 private:
  recovery_state& state() const { return identity_.recovery(); }

  void send(node_id to, bool is_first) const {
    mesh_link* const link = mesh_.link_to(to);
    if (link == nullptr) return;
    recovery_hello const theirs = link->hello.recovery;
    byte_string history;
    if (is_first && !theirs.is_pending && theirs.plans < state().history().plans.size())
      history = to_bytes(state().history());
    link->send_notice(recovery_notice{state().pending_id(), {}, history, state().progress()});
  }
  void announce() const {
    for (node_id const peer : peers_) send(peer, false);
  }

  void step() {
    if (!agreement_) return announce();
    if (agreement_->is_agreed()) return execute(*agreement_);
    if (std::string why = obstacle(); why != reported_) log_.report(reported_ = std::move(why));
  }
  void execute(recovery_agreement const& agreement) {
    for (node_id const peer : std::set{peers_}) {
      if (!agreement.has_stored_the_plan(peer))
        mesh_.reconnect(peer, "it may have another recovery plan");
    }
    for (auto const& [group, how] : state().plan()->repairs) {
      if (group == metadata_group || node_of(how.keeper) != identity_.self()) continue;
      if (how.kind == repair::forced) {
        log_.report("warning: " + group_label(group) + " continues from this node's entry " +
                    std::to_string(how.last_index) + "; later writes are lost");
      } else if (how.kind == repair::emptied) {
        log_.report("warning: " + group_label(group) +
                    " has no replica left; see `synodctl shards recreate`");
      }
    }
    if (!identity_.finish_recovery()) return events_.on_disk_failure();
    agreement_.reset();
    for (recovery_progress const& each : std::exchange(early_, {})) state().merge(each);
    log_.report("all survivors agree, and the forced recovery is complete");
    announce();
    events_.on_executed();
  }

  runtime::alarm_queue& node_;
  node_identity& identity_;
  node_mesh& mesh_;
  event_log& log_;
  handlers events_;
  std::optional<recovery_agreement> agreement_;
  std::set<node_id> peers_;  // that are up, and know these messages
  std::vector<recovery_progress> early_;
  std::string reported_;
  runtime::alarm_queue::alarm step_{node_, [this] { step(); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
