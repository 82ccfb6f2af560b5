// SPDX-License-Identifier: BSL-1.0
// What a node stores about itself and its cluster, and which peers it admits.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/placement.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/runtime/shard/network/machine_agreement.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/runtime/shard/recovery/execute_plan.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Why a handshake fails.
struct peer_verdict {
  std::string why;
  std::string fence = {};  ///< why this node must stop; empty if it continues
};

/// Begins with the name of the option; empty if they match.
inline std::string settings_mismatch(cluster_settings const& found,
                                     cluster_settings const& expected) {
  auto const instead = [](std::uint32_t a, std::uint32_t b) {
    return " (" + std::to_string(a) + " instead of " + std::to_string(b) + ")";
  };
  if (found.machine != expected.machine) return "data: another machine type or version";
  if (found.shards != expected.shards)
    return "shards: another shard count" + instead(found.shards, expected.shards);
  if (found.replicas != expected.replicas)
    return "replicas: another replica count" + instead(found.replicas, expected.replicas);
  if (found.limits != expected.limits) return "max_sessions or transactions: other limits";
  if (found.origin != 0 && expected.origin != 0 && found.origin != expected.origin)
    return "peers: another list of initial nodes; a node that is added later needs `joins`";
  return {};
}

class node_identity {
 public:
  node_identity(group_storage& storage, sharded_options const& options)
      : storage_(storage), options_(options), self_{options.id} {}

  /// Loads or creates the records, and makes this boot durable.
  maybe_error open(std::vector<map_node> const& peers, local_program const& machine,
                   std::uint64_t process) {
    cluster_settings const wanted{machine.signature, options_.shards, options_.replicas,
                                  hash_of(mesh_bytes(limits_))};
    bool const is_new = storage_.record("identity").empty();
    if (auto failed = is_new ? create(wanted, peers) : load(wanted)) return failed;
    std::optional<std::uint64_t> created_with;
    if (stored_.settings.origin != 0) created_with = stored_.settings.machine;
    if (auto failed = machines_.open(machine, created_with, is_new)) return failed;
    machines_.save();
    storage_.put_record("protocol", mesh_bytes(stored_protocol));
    storage_.put_record("limits", mesh_bytes(limits_));
    stored_.ledger.add_boot(
        self_, {storage_.disk_id(), storage_.boot_count().value, process, written_mark_});
    if (save_and_sync()) return std::nullopt;
    return service_error("data: " + storage_.failure_text(), failure_kind::data);
  }

  node_id self() const noexcept { return self_; }
  machine_agreement& machines() noexcept { return machines_; }
  machine_agreement const& machines() const noexcept { return machines_; }
  disk_ledger const& ledger() const noexcept { return stored_.ledger; }
  shard_map const* map() const noexcept { return map_ ? &*map_ : nullptr; }
  shard_map const* first_map() const noexcept { return first_map_ ? &*first_map_ : nullptr; }
  std::uint64_t map_version() const noexcept { return map_ ? map_->version : 0; }
  bool is_removed(node_id node) const { return map_ && map_->is_removed(node); }
  /// Whether a forced recovery has given the node up.
  bool is_lost(node_id node) const {
    return std::ranges::count(lost_, node) != 0 || recovery_.history().lost.contains(node);
  }
  recovery_state& recovery() noexcept { return recovery_; }
  recovery_state const& recovery() const noexcept { return recovery_; }
  /// False, as for the next: the storage has failed.
  bool sync() { return storage_.sync().code == errc::ok; }
  bool finish_recovery() {
    execute_plan(storage_, recovery_, stored_, self_);
    return load_map("map", map_) && save_and_sync();
  }
  /// Whether enough initial nodes are known to accept this disk, according to `bootstrap`. A
  /// removal proves that the bootstrap has ended, and the removed node will never be seen.
  bool may_serve() const noexcept {
    return map_ &&
           (is_bootstrapped_ || !map_->removed.empty() || !recovery_.history().plans.empty());
  }

  /// Why this node does not serve yet.
  std::string obstacle() const {
    if (!map_) return "waiting to be added";
    if (!needs_all()) return "waiting for more of the initial nodes";
    runtime::node_list missing;
    for (node_id const node : ledger().initial_nodes) {
      if (!ledger().disks.contains(node)) missing.push_back({node, {}});
    }
    return missing.empty() ? std::string{runtime::listening_text}
                           : runtime::bootstrap_wait_text(missing);
  }
  /// Whether this is a new initial node, in its `listening_period`. Nobody can dial port 0.
  bool is_listening() const {
    return needs_all() && !is_bootstrapped_ && !has_listened_ &&
           adapters::detail::is_directory(options_.data) &&
           !first_map_->nodes[0].address.ends_with(":0");
  }
  bool end_listening() {
    has_listened_ = true;
    return save_and_sync();
  }
  /// Call this from the `bootstrap_probation` after a start on.
  void end_probation() {
    if (is_on_probation() && map_->nodes.size() > 1)
      storage_.put_record("probation", mesh_bytes(false));
  }

  bootstrap_limits const& first_limits() const noexcept { return limits_; }
  /// Whether this is an initial node whose directory has recorded its bootstrap.
  bool has_bootstrapped() const { return !storage_.record("bootstrap").empty(); }
  /// Whether this node has joined, and the metadata group has yet to assign its ID to this disk.
  bool must_claim_id() const { return map_ && !first_map_ && storage_.record("claim").empty(); }
  void set_claimed() { storage_.put_record("claim", mesh_bytes(storage_.disk_id())); }
  /// 0 while the cluster is provisional. Knowing all initial disks is not enough for an initial
  /// node: another one may have met the successor of a wiped disk.
  std::uint64_t cluster_id() const {
    bootstrap_notice const own = bootstrap();
    return has_bootstrapped() && !own.is_settled ? 0 : own.cluster_id;
  }
  std::uint64_t origin() const noexcept { return stored_.settings.origin; }
  bootstrap_notice bootstrap() const {
    if (auto const id = decode<std::uint64_t>(storage_.record("settled"))) return {*id, 0, true};
    std::vector<node_id> const nodes = remaining_initial_nodes();
    return {ledger().hash_of_disks(nodes), nodes.size(), false};
  }
  /// For this node's own notice too. Returns whether it has written a record.
  bool confirm(node_id from, bootstrap_notice const& notice) {
    bootstrap_notice const own = bootstrap();
    if (own.is_settled) return false;
    confirmed_[from] = notice;
    auto const agrees = [&](node_id node) { return confirmed_[node] == own; };
    if (!notice.is_settled &&
        (own.cluster_id == 0 || !std::ranges::all_of(remaining_initial_nodes(), agrees)))
      return false;
    storage_.put_record("settled", mesh_bytes((notice.is_settled ? notice : own).cluster_id));
    return true;
  }

  /// The encoded map; empty unless it is newer.
  byte_view map_after(std::uint64_t version) const {
    return version < map_version() ? storage_.record("map") : byte_view{};
  }

  /// False unless it is newer.
  bool adopt(shard_map const& newer) {
    if (newer.version <= map_version() || newer.shards() != options_.shards) return false;
    map_ = newer;
    storage_.put_record("map", encode_map(newer));
    return true;
  }

  mesh_hello hello(node_id to) const {
    mesh_hello ours;
    ours.peer.from.cluster = options_.cluster;
    ours.peer.from.node = self_;
    ours.peer.from.process = ledger().boots.back().process;
    ours.peer.from.agrees_by = mesh_protocol;
    ours.peer.to = to;
    ours.shard.settings = stored_.settings;
    ours.shard.map_version = map_version();
    if (to == node_id{}) return ours;
    ours.history = {.limits = limits_, .has_bootstrapped = has_bootstrapped()};
    ours.recovery = recovery_.hello();
    ours.bootstrap = {may_serve(), ledger().disks.contains(to) ? ledger().disks.at(to).disk : 0};
    return ours;
  }

  mesh_hello hello_for_client(mesh_hello const& theirs) const {
    return machines_.hello_for(theirs, hello({}));
  }

  /// The first step of the handshake.
  std::optional<adapters::peer_refusal> check(mesh_hello const& theirs) const {
    node_id const peer = theirs.peer.from.node;
    if (auto wrong = check_hello(theirs, hello(peer))) return wrong;
    if (peer == node_id{}) return mesh_refusal("this is a peer port; use the `clients` address");
    if (auto const wrong = adapters::judge(theirs.peer, hello(peer).peer.from, {}, anybody))
      return mesh_refusal(adapters::to_text(*wrong));
    if (is_lost(peer)) {
      return mesh_refusal(
          "a forced recovery has given up " + node_text(peer) + "; replace it under a new ID",
          adapters::hello_refusal::another_incarnation);
    }
    if (!theirs.history) return mesh_refusal("its hello is incomplete");
    cluster_settings found = theirs.shard.settings;
    bool const one_joins = found.origin == 0 || stored_.settings.origin == 0;
    if (theirs.history->limits.max_sessions == 0) return mesh_refusal("max_sessions: zero");
    if (one_joins) found.limits = stored_.settings.limits;  // see `learn`
    found.machine = stored_.settings.machine;               // `check_hello` has compared them
    std::string const mismatch = settings_mismatch(found, stored_.settings);
    if (may_serve() && found.origin != 0 && found.origin != stored_.settings.origin)
      return mesh_refusal(mismatch, adapters::hello_refusal::another_history);
    if (!mismatch.empty()) return mesh_refusal(mismatch);
    if (auto wrong = recovery_.check(self_, map_.has_value(), theirs)) return wrong;
    if (recovery_.is_pending()) return std::nullopt;
    bool const is_known = map_ && (map_->find(peer) != nullptr || is_removed(peer));
    if (is_known || theirs.shard.map_version > map_version()) return std::nullopt;
    return mesh_refusal(
        node_text(peer) +
        " is not a member yet; call add_node or replace_node, or run `synodctl members add`");
  }

  /// Whether this node must stop: one of its initial nodes has never been part of its bootstrap,
  /// and serves another history. Together with others, this node would serve empty shards.
  bool yields_to(node_id peer, adapters::peer_refusal const& why) const {
    return why.why == adapters::hello_refusal::another_history && ledger().is_initial(peer) &&
           !ledger().disks.contains(peer);
  }

  /// If this node's recovery rests on a map that lacks this survivor, it fences this node, and
  /// returns why. A further recovery of this side then gives the survivor up.
  std::optional<std::string> fence_if_overlooked(mesh_hello const& theirs) {
    node_id const peer = theirs.peer.from.node;
    if (theirs.peer.from.cluster != options_.cluster ||
        theirs.shard.settings.origin != stored_.settings.origin || !recovery_.is_rival(theirs) ||
        map_->find(peer) != nullptr || is_removed(peer) || is_lost(peer))
      return std::nullopt;
    lost_.push_back(peer);
    storage_.put_record(lost_record, to_bytes(lost_));
    fence("the forced recovery of " + node_text(self_) + " did not know of the survivor " +
          node_text(peer) +
          ", which may have newer data. Stop all survivors, and recover one side again, with the "
          "other in --lost; see `synodctl recover --help`");
    return stored_.fence;
  }

  /// During the `bootstrap_probation`: fences this node for a survivor of an earlier cluster, and
  /// returns why.
  std::optional<std::string> fence_if_replaced(mesh_hello const& theirs) {
    node_id const peer = theirs.peer.from.node;
    auto const [has_served, known] = theirs.bootstrap;
    if (!is_on_probation() || theirs.peer.from.cluster != options_.cluster ||
        theirs.peer.to != self_ || !has_served || known == 0 || known == storage_.disk_id() ||
        ledger().is_initial(peer))
      return std::nullopt;
    fence(node_text(self_) + " has another disk than the one known for it by " + node_text(peer) +
          ", which has the data of an earlier cluster; check `data` and `peers`, or replace the "
          "node under a new ID");
    return stored_.fence;
  }

  /// The second step. Both sides have the same evidence, so the one at fault stops by itself.
  std::optional<peer_verdict> judge(mesh_hello const& from, disk_ledger const& theirs) const {
    node_id const peer = from.peer.from.node;
    auto const blame = [&](node_id node, char const* fault) {
      std::string const why =
          node_text(node) + " " + fault + "; check `data`, or replace the node under a new ID";
      return peer_verdict{why, node == self_ ? why : ""};
    };
    auto const text_of = [&](runtime::admission_fault const& fault) {
      if (fault.subject != node_id{}) return blame(fault.subject, fault_text(fault.reason.why)).why;
      return "the cluster was bootstrapped twice: " + node_text(self_) + " and " + node_text(peer) +
             " come from different bootstraps";
    };
    auto own = ledger().evidence(self_, peer);
    own.is_provisional = cluster_id() == 0 && !ledger().initial_nodes.empty();
    auto other = theirs.evidence(peer, self_);
    if (needs_all()) {
      own.has_entries = may_serve();
      other.has_entries =
          from.bootstrap.has_served || theirs.initial_disks() == theirs.initial_nodes.size();
    }
    auto [rejects, fences] = admit(own, other);
    // A new disk that has found a majority is part of a second history.
    if (fences && own.has_entries && ledger().is_initial(self_) &&
        fences->reason.why == adapters::hello_refusal::another_incarnation)
      fences->subject = {};
    if (rejects) return peer_verdict{text_of(*rejects), fences ? text_of(*fences) : ""};
    char const* const reused = "joins under the ID of an initial node";
    if (!map_ && theirs.is_initial(self_)) return blame(self_, reused);
    if (from.shard.map_version == 0 && ledger().is_initial(peer)) return blame(peer, reused);
    return std::nullopt;
  }

  /// Records what an admitted peer knows. False: the storage has failed.
  bool learn(mesh_hello const& from, disk_ledger const& theirs) {
    if (stored_.settings.origin == 0) {
      stored_.settings.origin = from.shard.settings.origin;
      stored_.ledger.initial_nodes = theirs.initial_nodes;
      stored_.settings.machine = from.shard.settings.machine;
      stored_.settings.limits = from.shard.settings.limits;
      limits_ = from.history->limits;
      storage_.put_record("limits", mesh_bytes(limits_));
    }
    std::size_t const known_disks = ledger().disks.size();
    witnessed_.erase(from.peer.from.node);  // `judge` has checked its boots
    bool const has_changed = stored_.ledger.merge(theirs, witnessed_);
    witnessed_.insert(from.peer.from.node);
    // Its cluster may have been bootstrapped under `majority`.
    bool const ends_wait = from.bootstrap.has_served && needs_all() && !is_bootstrapped_;
    is_bootstrapped_ = is_bootstrapped_ || ends_wait;
    if (ends_wait || ledger().disks.size() != known_disks) return save_and_sync();
    if (has_changed) save();
    return true;
  }

  void fence(std::string const& why) {
    stored_.fence = why;
    recovery_.keep_fence();
    save_and_sync();
  }

  void save() { storage_.put_record("identity", mesh_bytes(stored_)); }

  std::uint64_t durable_mark() const { return ledger().disks.at(self_).mark; }
  bool is_mark_pending() const { return durable_mark() != written_mark_; }
  void raise_mark() { storage_.put_record("mark", mesh_bytes(++written_mark_)); }
  void confirm_mark() {
    if (storage_.are_records_durable()) note_mark(self_, written_mark_);
  }
  void note_mark(node_id node, std::uint64_t mark) {
    std::uint64_t& known = stored_.ledger.disks.at(node).mark;
    known = std::max(known, mark);
  }

 private:
  /// All of them, if none remains.
  std::vector<node_id> remaining_initial_nodes() const {
    std::vector<node_id> nodes = ledger().initial_nodes;
    std::erase_if(nodes, [this](node_id node) { return is_removed(node); });
    return nodes.empty() ? ledger().initial_nodes : nodes;
  }

  /// Disks are compared in the second step.
  static constexpr adapters::known_peer anybody{{}, {}, 0, true};

  static std::uint64_t hash_of(byte_view bytes) {
    return hash_key<xxh3>(
        std::string_view{reinterpret_cast<char const*>(bytes.data()), bytes.size()});
  }

  maybe_error create(cluster_settings const& wanted, std::vector<map_node> const& peers) {
    stored_.settings = wanted;
    if (options_.joins) return std::nullopt;
    if (options_.bootstrap == bootstrap_policy::never)
      return service_error("bootstrap: is `never`, and the directory is empty", failure_kind::data);
    shard_map first;
    if (auto const failed = initial_map(peers, options_.shards, options_.replicas, first))
      return service_error(std::string{"peers: "} + failed->what());
    runtime::memory_plan memory{options_.memory_bytes};
    std::uint64_t replicas = 0;
    for (group_id shard = 0; shard < first.shards(); ++shard)
      replicas += first.replica_on(shard, self_) != node_id{} ? 1U : 0U;
    memory.fit_replicas(replicas);
    if (auto failed = memory.failure()) return failed;
    storage_.put_record("probation", mesh_bytes(true));
    first_map_ = std::move(first);
    std::vector<std::byte> const encoded = encode_map(*first_map_);
    storage_.put_record("first-map", encoded);
    storage_.put_record("bootstrap", mesh_bytes(stored_protocol));
    adopt(*first_map_);
    stored_.settings.origin = hash_of(encoded) | 1;
    for (map_node const& each : peers) stored_.ledger.initial_nodes.push_back(each.id);
    return std::nullopt;
  }

  maybe_error load(cluster_settings wanted) {
    auto const found = decode<stored_identity>(storage_.record("identity"));
    if (!found || !found->is_valid_for(self_) || !recovery_.load() || !load_map("map", map_) ||
        !load_map("first-map", first_map_)) {
      return service_error("data: the directory belongs to another node or to a newer version",
                           failure_kind::data);
    }
    stored_ = *found;
    if (recovery_.plan() != nullptr) forgive_suspects(*recovery_.plan(), stored_.ledger, self_);
    if (!stored_.fence.empty() && !(recovery_.is_pending() && recovery_.pending()->lifts_fence))
      return service_error("data: the directory is fenced: " + stored_.fence, failure_kind::data);
    if (is_removed(self_))
      return service_error("id: " + node_text(self_) + " was removed from the cluster",
                           failure_kind::removed);
    if (stored_.settings.origin == 0) stored_.settings = wanted;  // it has not joined yet
    // A directory of protocol 8 has only the hash, so its options must still match.
    auto const first = decode<bootstrap_limits>(storage_.record("limits"));
    if (first && hash_of(mesh_bytes(*first)) == stored_.settings.limits) {
      limits_ = *first;
      wanted.limits = stored_.settings.limits;
    }
    wanted.machine = stored_.settings.machine;  // see `machine_agreement::open`
    lost_ = lost_nodes(storage_);
    // Before this record, the default was a majority.
    auto const has_served = decode<bool>(storage_.record("served"));
    is_bootstrapped_ = has_served ? *has_served : knows_a_majority();
    std::string const mismatch = settings_mismatch(wanted, stored_.settings);
    if (!mismatch.empty()) return service_error(mismatch + " than the directory was created with");
    if (auto const mark = decode<std::uint64_t>(storage_.record("mark"))) written_mark_ = *mark;
    return std::nullopt;
  }

  bool load_map(std::string_view name, std::optional<shard_map>& into) const {
    if (storage_.record(name).empty()) return true;
    if (auto found = decode_map(storage_.record(name))) into = std::move(*found);
    return into.has_value();
  }

  bool needs_all() const { return options_.bootstrap != bootstrap_policy::majority && first_map_; }
  bool is_on_probation() const {
    auto const stored = decode<bool>(storage_.record("probation"));
    return stored && *stored;
  }
  bool knows_a_majority() const {
    return 2 * ledger().initial_disks() > ledger().initial_nodes.size();
  }
  bool save_and_sync() {
    save();
    bool const knows_all =
        ledger().initial_disks() == ledger().initial_nodes.size() && !is_listening();
    if (needs_all() ? knows_all : knows_a_majority()) is_bootstrapped_ = true;
    storage_.put_record("served", mesh_bytes(is_bootstrapped_));
    return storage_.sync().code == errc::ok;
  }

  static char const* fault_text(adapters::hello_refusal why) noexcept {
    if (adapters::is_for_a_copy(why)) return "has run on another copy of its directory";
    return why == adapters::hello_refusal::lost_state
               ? "has less on its disk than it acknowledged: state was lost"
               : "has another disk than the one known for it";
  }

  group_storage& storage_;
  sharded_options const& options_;
  node_id self_;
  stored_identity stored_;
  recovery_state recovery_{storage_};
  machine_agreement machines_{storage_, self_};
  bootstrap_limits limits_{options_.max_sessions, options_.transactions};
  std::optional<shard_map> map_;
  std::optional<shard_map> first_map_;
  std::vector<node_id> lost_;
  std::map<node_id, bootstrap_notice> confirmed_;
  std::set<node_id> witnessed_;  // admitted by this process
  std::uint64_t written_mark_ = 0;
  bool has_listened_ = false;
  bool is_bootstrapped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
