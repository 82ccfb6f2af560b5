// SPDX-License-Identifier: BSL-1.0
// Runs in which `apply` throws or computes another state on some hosts, under the usual oracles.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/machine/detail/failed_command.hpp"
#include "synod/service/reject_command.hpp"
#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

/// The machine is typed.
class faulty_apply_run final : script_base, reply_handler {
 public:
  static constexpr std::array<std::string_view, 8> outcomes{
      "seen: a rejection takes effect",     "seen: a rejection is cancelled",
      "seen: a rejection with a lost node", "seen: a rejection waits",
      "seen: a diverged minority stops",    "seen: calls under the alarm",
      "seen: a removal ends the alarm",     "seen: a backup under the alarm"};

  static node_sim::run_result run(node_sim::service_kind const& kind, std::uint64_t seed,
                                  node_sim::trace_sink const& trace) {
    node_sim::world sim{seed, trace};
    detail::halts_after_throw = true;
    {
      faulty_apply_run one{sim, kind};
      sim.one_in(3) ? one.diverge() : one.poison();
    }
    detail::halts_after_throw = false;
    return sim.outcome();
  }

 private:
  struct node_record {
    bool is_down = false;  // by a fault of this run
    bool is_lost = false;
    instant alarm_since{UINT64_MAX};
    instant leads_since{UINT64_MAX};
    instant last_write{};  // at the last sample
  };

  faulty_apply_run(node_sim::world& in, node_sim::service_kind const& kind)
      : script_base(in, kind, protocol_version) {
    group_.features.forgets_commits = sim_.one_in(3);
    group_.features.has_leases = sim_.one_in(3);
    group_.features.broadcasts_commits = sim_.one_in(3);
    group_.has_poison = true;
  }
  ~faulty_apply_run() { group_.retire(); }

  void begin(std::size_t fewest) {
    for (std::size_t n = fewest + sim_.below(6 - fewest); n != 0; --n)
      ids_.push_back(ids_.size() + 1);
    if (ids_.size() > 2 && sim_.one_in(3)) group_.slots[ids_.back()].attributes = "/learner";
    bootstrap(ids_);
    sim_.run_for(sim_.up_to(seconds(2)));
    for (std::size_t const id : ids_) fault(id).token = group_.calls().next_token();
  }
  node_sim::apply_fault& fault(std::size_t id) { return group_.slots[id].disk->database.fault; }
  bool is_up(std::size_t id) const { return group_.slots[id].is_up(); }
  std::size_t any_node() { return ids_[sim_.below(ids_.size())]; }
  bool reports(std::size_t id, std::string_view part) {
    return is_up(id) && running(id).unready().find(part) != std::string::npos;
  }
  void crash(std::size_t id) {
    if (!is_up(id)) return;
    nodes_[id] = {.is_down = true};
    group_.stop(id, static_cast<node_sim::ending>(sim_.below(3)));
  }
  void disturb() {
    if (sim_.one_in(4)) crash(any_node());
    if (!sim_.one_in(4)) return;
    std::size_t const from = any_node();
    std::size_t const to = any_node();
    net_.between(from, to).cut_until = sim_.now() + sim_.up_to(seconds(2));
  }
  /// Fails if the node responds from its state, which it does within the turn.
  void expect_no_stale_read(std::size_t id) {
    has_stale_response_ = false;
    running(id).add({.how = delivery::question,
                     .until = hosts_[id].now() + milliseconds(50),
                     .handler = this,
                     .id = {++probes_},
                     .min_index = log_index{}},
                    group_.kind.encode(node_sim::chain_call::query, 0));
    running(id).turn();
    if (has_stale_response_) sim_.fail("node " + std::to_string(id) + " serves a stale query");
  }
  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const>) noexcept override {
    if (call.id.value == probes_ && status == call_status::done) has_stale_response_ = true;
  }

  // --- a command that throws ---

  /// The call oracle fails the run if a command that any node has executed is undone.
  void poison() {
    begin(1);
    bool const fails_everywhere = sim_.one_in(2);
    for (std::size_t const id : ids_) fault(id).throws = fails_everywhere || !sim_.one_in(3);
    if (fails_everywhere && group_.slots[ids_.back()].is_learner() && sim_.one_in(2))
      fault(ids_.back()).throws = false;
    group_.call(any_node(), delivery::exactly_once, false, seconds(2));
    sim_.run_for(sim_.up_to(milliseconds(100)));
    for (std::size_t const id : ids_) {
      if (fault(id).has_executed && sim_.one_in(2)) crash(id);
    }
    sim_.run_for(seconds(3));  // the call has ended
    if (fails_everywhere && !is_executed() && ids_.size() > 3 && sim_.one_in(2)) {
      lost_.push_back(any_node());
      crash(lost_[0]);
      nodes_[lost_[0]].is_lost = true;
    }
    for (std::size_t round = sim_.below(16); round != 0 && !sim_.is_over(); --round) {
      disturb();
      operate(true);
      sim_.run_for(sim_.up_to(milliseconds(sim_.one_in(2) ? 100 : 1000)));
    }
    instant const healed = sim_.now();
    auto const serves = [&](std::size_t id) {
      group_.call(id, delivery::exactly_once, false);
      return nodes_[id].is_lost || (is_up(id) && group_.slots[id].run->last_write >= healed);
    };
    await("the nodes to pass the command", [&] {
      operate(false);
      sim_.run_for(milliseconds(500));
      return std::ranges::count_if(ids_, serves) == std::ssize(ids_);
    });
    if (command_.empty()) return;
    sim_.count(is_executed() ? outcomes[1] : lost_.empty() ? outcomes[0] : outcomes[2]);
  }
  bool is_executed() {
    return std::ranges::any_of(ids_, [this](std::size_t id) { return fault(id).has_executed; });
  }
  /// Rejects the command on the nodes that have failed, and on some others, without checking
  /// whether it was executed. Hosts are repaired at random, and in the end if it was.
  void operate(bool is_erratic) {
    if (auto const id = detail::failed_command_in(group_.last_failure))
      command_ = detail::command_id_text{*id}.text;
    for (std::size_t const id : ids_) {
      if (reports(id, "rejection of command")) {
        sim_.count(outcomes[3]);
        expect_no_stale_read(id);
      }
      if (is_erratic && fault(id).has_executed && sim_.one_in(2)) crash(id);
      if (is_up(id) || nodes_[id].is_lost || (is_erratic && sim_.one_in(3))) continue;
      kill(id);
      if (is_erratic ? sim_.one_in(8) : is_executed()) fault(id).throws = false;
      bool const has_failed = !std::exchange(nodes_[id].is_down, false);
      if (!command_.empty() && (has_failed && !is_erratic ? true : !sim_.one_in(3))) reject(id);
      group_.start(id);
    }
  }
  void reject(std::size_t id) {
    group_.slots[id].disk->store->run_tool([&](any_log& log) {
      error const outcome = reject_command(log, command_, lost_);
      group_.trace(id, outcome.code == errc::ok ? "is to reject " + command_ : outcome.what);
      if (outcome.code != errc::ok && !is_executed()) sim_.fail(outcome.what);
    });
  }

  // --- states that differ ---

  void diverge() {
    begin(2);
    std::size_t const variants = 2 + sim_.below(4);
    for (std::size_t const id : ids_) fault(id).variant = static_cast<char>(sim_.below(variants));
    busy_until_ = sim_.now() + seconds(3);
    group_.call(1, delivery::exactly_once, false, seconds(2));
    call_for(sim_.up_to(seconds(2)));
    for (std::size_t round = sim_.below(16); round != 0 && !sim_.is_over(); --round) {
      restart_crashed(3);
      disturb();
      call_for(sim_.up_to(milliseconds(600)));
    }
    restart_crashed(1);
    call_for(seconds(9));
    std::size_t const best = *std::ranges::max_element(
        ids_, {}, [this](std::size_t id) { return group_.slots[id].is_learner() ? 0 : votes(id); });
    if (2 * votes(best) <= votes(0)) return resolve_alarm(best);
    for (std::size_t const id : ids_) {
      if (fault(id).variant == fault(best).variant) {
        is_up(id) ? write(id) : sim_.fail("a node with the majority's state has stopped");
      } else {
        is_up(id) ? sim_.fail("a diverged node runs") : sim_.count(outcomes[4]);
      }
    }
  }
  /// The voters with that node's state; 0: all.
  std::ptrdiff_t votes(std::size_t like) {
    return std::ranges::count_if(ids_, [&](std::size_t id) {
      return !group_.slots[id].is_learner() &&
             (like == 0 || fault(id).variant == fault(like).variant);
    });
  }
  void restart_crashed(std::size_t odds) {
    for (std::size_t const id : ids_) {
      if (!nodes_[id].is_down || !sim_.one_in(odds)) continue;
      nodes_[id].is_down = false;
      bool const had_alarm = !group_.slots[id].disk->store->note("divergence").value_or("").empty();
      group_.start(id);
      if (had_alarm) expect_no_stale_read(id);
    }
  }
  void call_for(duration span) {
    for (instant const end = sim_.now() + span; sim_.now() < end && !sim_.is_over();) {
      if (sim_.one_in(12))
        group_.call(any_node(), sim_.one_in(2) ? delivery::question : delivery::exactly_once,
                    false);
      for (std::size_t const id : ids_) {
        if (leads(id) && sim_.now() < busy_until_ && sim_.one_in(4))
          group_.call(id, delivery::exactly_once, false);
      }
      sim_.run_for(milliseconds(3));
      for (std::size_t const id : ids_) sample(id);
    }
  }
  /// No node responds under its alarm. A follower may pass on a leader's response to an older call.
  void sample(std::size_t id) {
    node_record& node = nodes_[id];
    if (!is_up(id)) return;
    node_sim::member_run const& run = *group_.slots[id].run;
    node.leads_since = leads(id) ? std::min(node.leads_since, sim_.now()) : instant{UINT64_MAX};
    bool const has_led_a_write = std::exchange(node.last_write, run.last_write) != run.last_write &&
                                 run.last_write >= node.leads_since;
    if (!reports(id, "state diverged")) return void(node.alarm_since = {UINT64_MAX});
    if (std::max(run.last_write, run.last_read) >= node.alarm_since ||
        (has_led_a_write && node.alarm_since < sim_.now()))
      sim_.fail("node " + std::to_string(id) + " responds under its alarm");
    node.alarm_since = std::min(node.alarm_since, sim_.now());
    if (sim_.one_in(100)) expect_no_stale_read(id);
  }
  /// The operator takes a backup at the node whose state is to stay, and removes those with others.
  void resolve_alarm(std::size_t kept) {
    for (std::size_t const id : ids_) {
      if (!reports(id, "state diverged")) return sim_.fail("a node has no alarm");
    }
    sim_.count(outcomes[5]);
    node_sim::backup_copy copy;
    running(kept).begin_backup(seconds(10));
    await("a backup", [&] { return running(kept).continue_backup(1, copy); });
    running(kept).end_backup();
    sim_.count(outcomes[7]);
    for (std::size_t const id : ids_) {
      if (fault(id).variant == fault(kept).variant) continue;
      group_.slots[id].may_be_removed = true;
      await("a removal", [&] {
        running(kept).amend_nodes({}, {id});  // has no effect if its list is out of date
        sim_.run_for(milliseconds(500));
        return !has_member(kept, id);
      });
    }
    write(kept);
    sim_.count(outcomes[6]);
  }

  std::vector<std::size_t> ids_;
  std::array<node_record, node_sim::max_hosts> nodes_{};
  std::vector<std::uint64_t> lost_;
  std::string command_;  // the ID of the one that throws
  instant busy_until_;   // the leader has commands in flight when it raises the alarm
  std::uint64_t probes_ = 0;
  bool has_stale_response_ = false;
};

}  // namespace synod::test
