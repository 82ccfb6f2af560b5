// SPDX-License-Identifier: BSL-1.0
// One seed of `--recoveries`: up to three disasters during moves, edits and transactions. No run is
// exempt from any check.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/runtime/sim/shard/backup.hpp"
#include "tests/runtime/sim/shard/disaster.hpp"
#include "tests/runtime/sim/shard/taps.hpp"

namespace synod::test::shard_sim {

class recovery_run {
 public:
  recovery_run(std::uint64_t seed, detail::node_sim::trace_sink const& trace)
      : world_(seed, trace) {}
  recovery_run(recovery_run const&) = delete;
  recovery_run& operator=(recovery_run const&) = delete;
  ~recovery_run() { hosts_.kill_all(); }

  detail::node_sim::run_result run() {
    if (world_.one_in(12)) {
      world_.count("fault: recovery during the bootstrap");
      start_users();
      world_.pass(world_.up_to(milliseconds(world_.one_in(2) ? 50 : 500)));
      oracle_.map();
    } else {
      oracle_.expect_deposits("before the faults", work_, *admin_);
      if (features_.has_backup) take_backup();
      start_users();
      disturb(world_.up_to(seconds(4)));
      if (world_.one_in(12)) grow_without_first_node();
    }
    for (std::size_t left = 1 + world_.below(3); left-- != 0 && !world_.is_over();) {
      disaster_.strike(left != 0 && world_.one_in(4));
      coordination_.begin_era();
      if (world_.one_in(2)) start_users();
      for (std::size_t const id : disaster_.living())
        start_after(world_.up_to(milliseconds(600)), id);
      disturb(world_.up_to(world_.one_in(2) ? milliseconds(900) : seconds(4)));
    }
    is_working_ = false;
    if (!world_.is_over() && heal() && repair_shards() && replace_lost_nodes()) check();
    return world_.outcome();
  }

 private:
  struct user {
    user(shard_process& own, tapped_calls::delay_function delay_of)
        : process(own), tap(own.calls(), std::move(delay_of)) {}
    shard_process& process;
    tapped_calls tap;
    bank_client bank{tap};
    std::size_t in_flight = 0;
  };

  shard_hosts_setup random_setup() {
    shard_hosts_setup setup = draw_setup(world_, features_);
    if (keeps_logs_) setup.options.snapshot_entries = 10'000;
    program const which = features_.has_coordination ? program::coordinated : program::plain;
    setup.machine = describe(which);
    setup.make_state = state_factory_of(which, {}, setup.options.transactions);
    return setup;
  }
  void take_backup() {
    backup_ = directory_.emplace().subdirectory("backups") + "/all";
    image_transfer from{runner_of(*admin_), {seconds(30)}, std::source_location::current()};
    save_shards(from, review().view()->versions, backup_, {});
  }

  // --- work and faults ---

  void start_users() {
    for (user& each : users_) each.process.kill(true);
    // A disaster then finds transactions that have committed in only some of their shards.
    auto const delay_of = [this](group_id /*shard*/, std::string_view step) {
      bool const is_late = delays_commits_ && step == "commit" && world_.one_in(2);
      return is_late ? world_.up_to(seconds(4)) : duration{};
    };
    for (int i = 0; i < 2; ++i) schedule(users_.emplace_back(hosts_.start_client(), delay_of));
  }
  void schedule(user& one) {
    world_.after(world_.up_to(milliseconds(120)), [this, &one] {
      if (!is_working_ || !one.process.is_alive()) return;
      schedule(one);
      if (features_.has_coordination && world_.one_in(4))
        coordination_.use_locks({&one.process, &one.bank});
      if (one.in_flight >= 3) return;
      ++one.in_flight;
      work_.issue_random(one.bank, {world_.up_to(seconds(3))},
                         [&one](call_status) { --one.in_flight; });
    });
  }
  void start_after(duration delay, std::size_t id) {
    world_.after(delay, [this, id, epoch = epoch_] {
      if (epoch == epoch_ && !hosts_.at(id).process->is_alive()) hosts_.start(id);
    });
  }
  void disturb(duration span) {
    for (instant const end = world_.now() + span; world_.now() < end && !world_.is_over();) {
      std::vector<std::size_t> const living = disaster_.living();
      std::size_t const id = living[world_.below(living.size())];
      std::size_t const kind = world_.below(8);
      oracle_.map();
      if (kind <= 1) {
        world_.trace("node " + std::to_string(id) + " crashes");
        hosts_.kill(id, world_.one_in(2));
        if (world_.one_in(2)) disaster_.copy_disk(id);
        start_after(world_.up_to(world_.one_in(3) ? seconds(6) : milliseconds(200)), id);
      } else if (kind == 2) {
        std::size_t const other = living[world_.below(living.size())];
        hosts_.net().between(id, other).cut_until = hosts_.net().between(other, id).cut_until =
            world_.now() + world_.up_to(seconds(3));
      } else if (kind <= 5) {
        change_nodes();
      }
      world_.pass(world_.up_to(milliseconds(world_.one_in(2) ? 200 : 900)));
    }
    ++epoch_;
  }
  /// Then all nodes that the first one knows are lost.
  void grow_without_first_node() {
    if (!hosts_.at(1).runs()) return;
    hosts_.kill(1, true);
    std::vector<std::size_t> const known = disaster_.living();
    std::size_t const fresh = hosts_.nodes().size() + 1;
    (void)admin_->add_node(hosts_.start_joining(fresh, hosts_.zone_of(fresh)), {seconds(3)});
    world_.pass(world_.up_to(seconds(4)));
    oracle_.map();
    for (std::size_t const id : known) {
      if (id == 1) continue;
      hosts_.kill(id, world_.one_in(2));
      disaster_.lost.insert(id);
    }
  }
  /// Any outcome will do.
  void change_nodes() {
    std::size_t const fresh = hosts_.nodes().size() + 1;
    node_id const node{1 + world_.below(fresh - 1)};
    std::string const id = std::to_string(node.value);
    auto const request = [&](char const* what, metadata::command const& command) {
      metadata::admin_request{runner_of(*admin_).calls(), {seconds(1)}}.change(
          command, [this, what, id](reply<void> const& outcome) {
            if (outcome.done()) world_.count(what);
            world_.trace(what + (" (" + id + "): ") + outcome.what());
          });
    };
    switch (world_.below(fresh < 9 ? 7 : 4)) {
      case 0: return request("change: remove", metadata::drain_node{leaving_ = node});
      case 1: return request("change: cancel a drain", metadata::cancel_drain{leaving_});
      case 2:
        return request(
            "change: weight",
            metadata::update_nodes{id + "/weight=" + std::to_string(1 + world_.below(5))});
      case 3:
        return request("change: zone",
                       metadata::update_nodes{id + "/zone=z" + std::to_string(world_.below(5))});
      case 4:
        return request("change: replace",
                       metadata::replace_node{leaving_ = node, hosts_.start_joining(fresh, "")});
      default:
        return request("change: join",
                       metadata::add_node{hosts_.start_joining(fresh, hosts_.zone_of(fresh))});
    }
  }

  // --- the rest of the runbook ---

  bool heal() {
    world_.trace("the faults end");
    hosts_.net().heal();
    for (std::size_t const id : disaster_.living()) {
      if (!hosts_.at(id).process->is_alive()) hosts_.start(id);
    }
    world_.pass(seconds(3));
    admin_ = &admins_.emplace_back(hosts_.start_client().calls());
    return rest_.await(seconds(60), [this]() -> std::string {
      if (!admin_->status({seconds(2)})) return "the metadata group does not serve";
      auto const seen = review().view();
      return seen && seen->health.unavailable == seen->lost_shards ? "" : "a shard has no majority";
    });
  }
  transaction_review review() const {
    return transaction_review{runner_of(*admin_), {seconds(20)}};
  }

  bool repair_shards() {
    return rest_.await(seconds(120), [this]() -> std::string {
      try {
        auto const seen = review().view();
        if (!seen) return seen.what();
        if (!backup_.empty() && seen->lost_shards.size() < hosts_.shards()) take_partial_backup();
        if (!resolve_doubts()) return "a transaction stays in doubt";
        if (seen->lost_shards.empty()) return "";
        image_transfer to{runner_of(*admin_), {seconds(20)}, std::source_location::current()};
        recreate_shards(to, {}, backup_, disaster_.clock());
        world_.count(backup_.empty() ? "seen: a shard recreated empty"
                                     : "seen: a shard from a backup");
        return "a shard stays lost";
      } catch (service_error const& failure) {
        world_.trace(failure.what());
        return failure.what();
      }
    });
  }
  void take_partial_backup() {
    if (has_partial_backup_) return;
    auto const taken =
        synod::backup(*admin_, backup_ + "-partial", sharded_backup_options{true}, {seconds(20)});
    has_partial_backup_ = true;
    if (taken.omitted_transactions != 0)
      world_.count("seen: a backup beside a transaction in doubt");
  }
  bool resolve_doubts() {
    auto const shards = review().reachable_shards();
    auto const parts = review().prepared(shards ? *shards : std::vector<group_id>{}, true);
    return parts && std::ranges::all_of(*parts, [this](auto const& each) {
             if (review().resolve(each.first, false) != call_status::done) return false;
             world_.count("seen: a transaction resolved by the operator");
             return true;
           });
  }
  bool replace_lost_nodes() {
    return rest_.await(seconds(120), [this]() -> std::string {
      shard_map const map = rest_.map();
      for (map_node const& each : map.nodes) {
        auto const id = static_cast<std::size_t>(each.id.value);
        if (!disaster_.lost.contains(id)) {
          auto const& failure = hosts_.at(id).failure;
          if (failure && !each.is_draining)
            world_.fail(node_label(each.id) + " has stopped: " + failure->what());
          continue;
        }
        if (each.is_draining || (world_.one_in(2) && admin_->drain_node(id).done())) continue;
        (void)admin_->replace_node(id, hosts_.start_joining(hosts_.nodes().size() + 1, ""));
        world_.pass(milliseconds(300));
        return node_label(each.id) + " is not replaced";
      }
      return rest_.unrest();
    });
  }

  void check() {
    admin_ = &admins_.emplace_back(hosts_.start_client().calls());
    if (!admin_->wait_until_balanced({seconds(60)})) return world_.fail("the moves never end");
    auto const listed = review().torn(0);
    if (!listed) return world_.fail(std::string{"the torn transactions: "} + listed.what());
    std::size_t torn = 0;
    work_.on_torn = [&](std::uint32_t id, workload::access_list const& left,
                        workload::access_list const& lost) {
      ++torn;
      world_.count("seen: a torn transaction");
      // An era compacts the log, which a second recovery then lacks.
      if (!keeps_logs_ || disaster_.recoveries > 1) return;
      std::string const key = hashed_key_name(lock_key(work_.key(left[0].account)));
      auto const names_it = [&](torn_transaction const& each) {
        return std::ranges::any_of(
            each.keys, [&](auto const& keys) { return std::ranges::count(keys.second, key) != 0; });
      };
      if (torn > listed->size() || std::ranges::none_of(*listed, names_it))
        world_.fail("operation #" + std::to_string(id) + " is torn, but not listed");
      auto const names_the_losses = [&](torn_transaction const& each) {
        auto const is_named = [&](account_access const& write) {
          return each.missing_from.contains(static_cast<group_id>(write.account % hosts_.shards()));
        };
        return names_it(each) && (each.missing_from.empty() || std::ranges::all_of(lost, is_named));
      };
      if (std::ranges::none_of(*listed, names_the_losses))
        world_.fail("operation #" + std::to_string(id) +
                    " is missing from a shard that is not listed");
      world_.count("seen: a torn transaction is listed");
    };
    if (rest_.expect_deposits("after the recovery", work_, *admin_))
      rest_.check_history(work_, *admin_);
    work_.on_torn = nullptr;
  }

  shard_world world_;
  shard_features features_ = detail::node_sim::draw_features<shard_features>(world_);
  bool keeps_logs_ = !features_.has_tiny_limits && !features_.has_quota && world_.one_in(2);
  bool delays_commits_ = world_.one_in(2);
  coordination_users coordination_{world_};
  shard_hosts hosts_{world_, random_setup()};
  workload work_{world_, hosts_.shards(), 3};
  cluster_oracle oracle_{world_, hosts_};
  cluster_oracle rest_{world_, hosts_};  // has not seen the maps of lost nodes
  disaster disaster_{world_, hosts_, oracle_, work_};
  std::deque<bank_client> admins_;
  bank_client* admin_ = &admins_.emplace_back(hosts_.start_client().calls());
  std::deque<user> users_;
  std::optional<detail::scratch_directory> directory_;
  std::string backup_;
  node_id leaving_;
  std::size_t epoch_ = 0;  // ends the planned restarts
  bool is_working_ = true;
  bool has_partial_backup_ = false;
};

}  // namespace synod::test::shard_sim
