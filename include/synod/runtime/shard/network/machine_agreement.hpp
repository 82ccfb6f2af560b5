// SPDX-License-Identifier: BSL-1.0
// Which versions of the state machine a sharded node admits, and which one all nodes have.
//
// Nodes exchange their programs in the handshake. Once a node is connected to all others, it
// requires what they have in common, stores that and passes it on. Retired calls never become
// required, so that a node which still finds one in its log can get the call back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/equality.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/node/upgrade_report.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/machine/replay/first_signature.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class machine_agreement {
 public:
  struct verdict {
    std::string why;
    bool stops_this_node = false;
  };

  machine_agreement(group_storage& storage, node_id self) : storage_(storage), self_(self) {}

  /// `created_with` is the signature in the directory; empty on a node that has not joined yet.
  /// Returns why this program must not use the directory. Writes nothing.
  maybe_error open(local_program const& own, std::optional<std::uint64_t> created_with,
                   bool is_new = false) {
    own_ = own;
    client_signature_ = own.released.signature;
    types_ = own.types;
    calls_ = call_catalog{own.types};
    if (!created_with) return std::nullopt;
    if (auto stored = decode<machine_history>(storage_.record(record))) {
      set_history(*std::move(stored));
    } else if (is_new) {
      set_history({own_, own_});
    } else if (auto const original = replay::program_with(*created_with, own)) {
      set_history({*original, *original});
    } else {
      return service_error{
          "data: another machine type or version than the directory was created with. To "
          "upgrade the state machine, first run this version of synod with the previous one"};
    }
    std::string const fault = fault_of(own_, history_->required, types_);
    if (fault.empty()) return std::nullopt;
    return service_error{"data: this program has " + fault};
  }
  void save() {
    if (history_) storage_.put_record(record, mesh_bytes(*history_));
  }

  call_catalog const& calls() const noexcept { return calls_; }
  void hold_upgrades() noexcept { holds_upgrades_ = true; }
  /// The next `update` ignores that nodes hold upgrades.
  void finalize() noexcept { is_finalized_ = true; }
  upgrade_status const& upgrade() const noexcept { return upgrade_; }
  machine_notice notice() const {
    machine_notice made{own_, history_};
    if (holds_upgrades_ && !own_.versions.empty()) made.own.versions.front().hold();
    return made;
  }
  /// Null if no call to that node has to be described.
  peer_schemas const* schemas_of(node_id peer) const noexcept {
    auto const found = schemas_.find(peer);
    return found != schemas_.end() ? &found->second : nullptr;
  }
  /// See `shard_versions::set_original`.
  std::shared_ptr<machine_versions const> const& original() const noexcept { return original_; }
  version_goal const& goal() const noexcept { return goal_; }

  /// Repeats the signature of a client whose calls agree with this program's. Any other client gets
  /// the signature that the service was created with, which `check_hello` compares.
  mesh_hello hello_for(mesh_hello const& client, mesh_hello ours) const {
    bool const agrees = !client.calls.empty() &&
                        !runtime::first_difference(client.calls, runtime::calls_in(own_.versions));
    std::uint64_t const theirs = client.shard.settings.machine;
    bool const checks_itself = calls_.differs_from(client.peer.from.process);
    if (client.peer.from.process != 0) ours.peer.from.incarnation = calls_.hash();
    if (agrees || checks_itself || theirs == own_.signature || theirs == client_signature_)
      ours.shard.settings.machine = theirs;
    return ours;
  }

  /// For a node that has not served yet, before `check`. If the peer has the same program without
  /// names, so has the service, until all nodes record them. The peer accepts the next handshake.
  void follow_nameless_origin(machine_notice const& theirs) {
    if (!history_ || !theirs.history || !history_->original.has_names()) return;
    machine_program nameless = history_->original;
    for (machine_version& each : nameless.versions) detail::drop_names(each);
    if (!are_same(nameless, theirs.history->original)) return;
    set_history({nameless, nameless});
    save();
  }
  /// Both sides have the same evidence, so the one at fault stops by itself.
  std::optional<verdict> check(node_id peer, machine_notice const& theirs) const {
    if (history_ && theirs.history && !are_same(history_->original, theirs.history->original)) {
      if (history_->original.has_schemas() != theirs.history->original.has_schemas()) {
        return verdict{node_text(history_->original.has_schemas() ? self_ : peer) +
                       " has not taken part in the bootstrap of a cluster that an earlier release "
                       "created; replace it under a new ID"};
      }
      return verdict{"another machine: " + node_text(self_) + " and " + node_text(peer) +
                     " were created with different types or versions; bootstrap with one program"};
    }
    if (history_) {
      std::string const fault = fault_of(theirs.own, history_->required);
      if (!fault.empty()) return verdict{node_text(peer) + " has " + fault};
    }
    if (theirs.history) {
      std::string const fault = fault_of(own_, theirs.history->required, types_);
      if (!fault.empty()) return verdict{node_text(self_) + " has " + fault, true};
    }
    if (own_.agrees_with(theirs.own)) return std::nullopt;
    return verdict{"another machine: " + node_text(self_) + " and " + node_text(peer) +
                   " have appended different calls or members" +
                   mismatch_text(own_.versions, theirs.own.versions, types_)};
  }
  /// After `check`. Call `update` next.
  void learn(node_id peer, machine_notice const& theirs) {
    peers_.insert_or_assign(peer, theirs.own);
    std::vector<detail::type_words> schemas;
    for (machine_version const& each : theirs.own.versions)
      schemas.emplace_back(detail::schema_of(each).words().begin(),
                           detail::schema_of(each).words().end());
    schemas_.erase(peer);
    if (peer_schemas differing{calls_, std::move(schemas)})
      schemas_.emplace(peer, std::move(differing));
    if (!history_) {
      set_history(theirs.history.value_or(machine_history{own_, own_}));
      save();
    } else if (theirs.history) {
      // Nobody can tell which of two names is the newer.
      require(theirs.history->required, !history_->required.has_names());
    }
  }

  /// Returns whether `goal` has changed. Then the peers need a new `notice`.
  bool update(shard_map const* map, auto const& is_up, auto const& is_lost, event_log const& log) {
    if (map == nullptr || !history_) return false;
    std::erase_if(peers_, [&](auto const& each) { return map->is_removed(each.first); });
    std::vector<machine_program const*> programs;
    bool are_all_up = true;
    std::size_t expected = 0;
    std::vector<node_id> met;
    for (map_node const& each : map->nodes) {
      if (is_lost(each.id)) continue;
      ++expected;
      auto const found = peers_.find(each.id);
      if (each.id == self_) programs.push_back(&own_);
      if (found != peers_.end()) programs.push_back(&found->second);
      if (each.id == self_ || found != peers_.end()) met.push_back(each.id);
      are_all_up = are_all_up && is_up(each.id);
    }
    bool const has_met_all = programs.size() == expected && expected != 0;
    bool const is_finalized = std::exchange(is_finalized_, false);
    if (has_met_all && are_all_up) {
      machine_program const common = common_to(programs);
      if (is_finalized || !is_held(programs) ||
          extends(history_->required.versions, common.versions))
        require(common, true);
    }
    if (std::exchange(has_risen_, false))
      log.report("all nodes have the new state machine; older programs are rejected from now on");
    upgrade_ = upgrade_among(met, expected);
    if (std::string const line = upgrades_.note(upgrade_); !line.empty()) log.report(line);
    version_goal next = goal_for(programs, has_met_all);
    if (synod::equal(next, goal_)) return false;
    goal_ = std::move(next);
    return true;
  }

  /// Why the shards hold their commands (see `replay::awaits_schema`); empty if they do not.
  std::string obstacle(shard_map const* map, auto const& is_up, auto const& is_lost) const {
    if (map == nullptr || !history_ || history_->required.has_schemas() || !own_.has_schemas())
      return {};
    for (map_node const& each : map->nodes) {
      if (is_up(each.id) || is_lost(each.id)) continue;
      return "commands wait for " + node_text(each.id) +
             ", because the stored format changes once all nodes have connected; start or replace "
             "that node";
    }
    return {};
  }

 private:
  static constexpr std::string_view record = "machine";

  static bool are_same(machine_program const& a, machine_program const& b) {
    return a.signature == b.signature && synod::equal(a.versions, b.versions);
  }
  /// Empty if the program may run.
  static std::string fault_of(machine_program const& program, machine_program const& required,
                              detail::program_types types = {}) {
    std::string const where = mismatch_text(program.versions, required.versions, types);
    if (!program.agrees_with(required)) {
      return "another machine than the cluster" + where + ": " + remedy_of(program, required);
    }
    if (extends(program.versions, required.versions)) return {};
    return "an older state machine than the cluster" + where +
           ": it lacks a call, a member or the `version` "
           "that is in force. Run the program that the other nodes run";
  }

  static std::string remedy_of(machine_program const& program, machine_program const& required) {
    for (std::size_t n = 0; n < std::min(program.versions.size(), required.versions.size()); ++n) {
      if (!program.versions[n].agrees_with(required.versions[n]))
        return detail::remedy_for(detail::schema_of(program.versions[n]),
                                  detail::schema_of(required.versions[n]));
    }
    return "a call cannot gain or lose `prepare`: add a new call instead";
  }
  /// The first schema is never held, because commands wait for it.
  bool is_held(std::vector<machine_program const*> const& programs) const {
    auto const holds = [](auto const* each) {
      return each->has_schemas() && each->versions.front().is_held();
    };
    return history_->required.has_schemas() &&
           (holds_upgrades_ || std::ranges::any_of(programs, holds));
  }
  upgrade_status upgrade_among(std::vector<node_id> const& met, std::size_t members) const {
    if (history_->required.versions.empty()) return {};
    auto const sum_of = [](machine_versions const& all) {
      std::uint32_t sum = 0;
      for (machine_version const& each : all) sum += each.rules;
      return sum;
    };
    std::vector<node_program> nodes;
    for (node_id const id : met) {
      machine_versions versions = (id == self_ ? own_ : peers_.at(id)).versions;
      if (versions.empty()) continue;
      keep_retired_calls(versions);
      nodes.push_back({id.value, sum_of(versions), !extends(history_->required.versions, versions),
                       id == self_ ? holds_upgrades_ : versions.front().is_held()});
    }
    return upgrade_of(sum_of(history_->required.versions), std::move(nodes), members);
  }

  void set_history(machine_history history) {
    history_ = std::move(history);
    if (!are_same(history_->original, own_))
      original_ = std::make_shared<machine_versions const>(history_->original.versions);
  }
  void require(machine_program const& newer, bool takes_names) {
    machine_versions const& before = history_->required.versions;
    if (!extends(newer.versions, before)) return;
    bool const rises = !extends(before, newer.versions);
    if (!rises && (!takes_names || records(before, newer.versions))) return;
    history_->required = newer;
    has_risen_ = has_risen_ || rises;
    save();
  }

  machine_program common_to(std::vector<machine_program const*> const& programs) const {
    machine_program common{.versions = own_.versions};
    for (machine_program const* const each : programs) {
      // Two peers that reject each other have nothing in common beyond what is required.
      auto const differs = [&](auto const* other) {
        return !are_same(*other, *each) && !other->agrees_with(*each);
      };
      if (std::ranges::any_of(programs, differs)) return history_->required;
      common.versions.resize(std::min(common.versions.size(), each->versions.size()));
      for (std::size_t n = 0; n < common.versions.size(); ++n)
        common.versions[n].lower_to(each->versions[n]);
    }
    keep_retired_calls(common.versions);
    auto const add_hooks_of = [&](machine_program const& program) {
      for (detail::call_number const number : program.transactional) {
        if (find_call(common.versions, number) != nullptr &&
            std::ranges::count(common.transactional, number) == 0)
          common.transactional.push_back(number);
      }
    };
    add_hooks_of(history_->required);
    for (machine_program const* const each : programs) add_hooks_of(*each);
    return common;
  }
  void keep_retired_calls(machine_versions& in) const {
    for_each_call(in, [&](std::size_t number, struct_layout& call) {
      struct_layout const* const before = find_call(history_->required.versions, number);
      if (call.is_retired && before != nullptr) call = *before;
    });
  }

  version_goal goal_for(std::vector<machine_program const*> const& programs,
                        bool has_met_all) const {
    machine_versions const& required = history_->required.versions;
    version_goal goal{required, required, has_met_all};
    for_each_call(goal.offered, [&](std::size_t number, struct_layout& call) {
      for (machine_program const* const each : programs) {
        struct_layout const* const theirs = find_call(each->versions, number);
        if (theirs != nullptr && theirs->is_retired) call.is_retired = true;
      }
    });
    goal.is_original = synod::equal(goal.offered, history_->original.versions);
    return goal;
  }
  static void for_each_call(machine_versions& in, auto const& visit) {
    for (std::size_t n = 0; n < in.size(); ++n) {
      for (std::size_t place = 0; place < in[n].calls.size(); ++place)
        visit(n * detail::numbers_per_list + place, in[n].calls[place]);
    }
  }

  group_storage& storage_;
  node_id self_;
  machine_program own_;
  std::uint64_t client_signature_ = 0;  // that a client of the same source presents
  detail::program_types types_;
  call_catalog calls_;
  std::optional<machine_history> history_;  // empty until the node has joined
  std::shared_ptr<machine_versions const> original_;
  std::map<node_id, machine_program> peers_;  // as last connected
  version_goal goal_;
  std::map<node_id, peer_schemas> schemas_;
  upgrade_status upgrade_;
  upgrade_log upgrades_;
  bool has_risen_ = false;
  bool holds_upgrades_ = false;
  bool is_finalized_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
