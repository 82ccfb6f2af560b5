// SPDX-License-Identifier: BSL-1.0
// Compares the states of each group's replicas, within one CPU budget for the whole node.
//
// Markers, messages and verdicts are those of a plain service (node/detail/state_check.hpp). Only
// the schedule differs: a leader checks its groups in turn, and an unchanged group costs nothing.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/hash/xxh3.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/node/detail/divergence_guard.hpp"
#include "synod/shard/detail/frozen_states.hpp"
#include "synod/shard/detail/group_reports.hpp"
#include "synod/shard/detail/hosted_group.hpp"
#include "synod/shard/detail/node_records.hpp"
#include "synod/shard/detail/shard_map.hpp"
#include "synod/shard/options.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class group_checker {
  using check_message = adapters::detail::check_message;
  using check_step = adapters::detail::check_step;
  using guard_type = adapters::detail::divergence_guard;

 public:
  class owner : public group_owner {
   public:
    /// Null if this node has no running replica.
    virtual hosted_group* replica(group_id) const = 0;
    virtual hosted_group& touch(group_id) = 0;
    virtual void request_turn() = 0;
    virtual void report(adapters::report_level, std::string_view line) = 0;
    virtual void fail(failure_kind, std::string const& why) = 0;

   protected:
    ~owner() = default;
  };

  /// The references outlive this object.
  group_checker(owner& groups, adapters::detail::cluster_node& node, group_storage& storage,
                sharded_options const& options, background_workers const& workers)
      : owner_(groups), node_(node), storage_(storage), options_(options), workers_(workers) {}

  /// Before a replica starts. Returns why it must not; empty if it may.
  std::string open(group_id id) {
    if (storage_.record(divergence_record(id)).empty()) return {};
    guard_type& guard = entry_of(id).guard;
    error const why = guard.open(is_enabled());
    if (guard.is_raised() && is_enabled()) alarms_.insert(id);
    if (why.code == errc::ok) return {};
    return group_label(id) + ": " + (guard.is_fenced() ? guard.explanation() : why.what);
  }
  void forget(group_id id) {
    if (!storage_.record(divergence_record(id)).empty())
      storage_.put_record(divergence_record(id), {});
    groups_.erase(id);
    hashing_.erase(id);
    undecided_.erase(id);
    alarms_.erase(id);
  }

  /// Call it at the end of each turn in which the replica was used.
  void update(hosted_group& group, instant now) {
    auto const& s = group.raft_state();
    if (!group.check.is_due || group.check.requested_in == s.term || !s.leader || !is_enabled() ||
        group.replica().machine().protocol() < history_version ||
        (s.member_count() == 1 && !alarms_.contains(group.id())))
      return;
    group.check.requested_in = s.term;
    group.leads() ? enqueue(group.id(), now) : send(group, *s.leader, {});
  }
  void receive(hosted_group const& group, node_id from, byte_view bytes, instant now) {
    auto const message = adapters::detail::decode_check(bytes);
    if (!message) return;
    owner_.request_turn();
    if (message->step == check_step::request) return enqueue(group.id(), now);
    if (message->step == check_step::announce) return expect(group.id(), message->number);
    marker_at_ = std::max(marker_at_, now + std::min(message->pause, max_pause));
    if (!is_enabled()) return;
    entry_of(group.id()).guard.add(node_of(from), {message->number}, message->digest);
    undecided_.insert(group.id());
  }
  /// A marker that was not announced to this process is skipped, so a replay costs nothing.
  void on_marker(group_id id, log_index index, std::uint64_t token, group_sessions const& state) {
    if (awaited_ && awaited_->group == id && awaited_->token == token) awaited_.reset();
    auto const found = groups_.find(id);
    hosted_group* const group = owner_.replica(id);
    if (group == nullptr || found == groups_.end() || std::erase(found->second.tokens, token) == 0)
      return;
    auto const members = group->log().configuration_before(next(index));
    if (!is_enabled() || !members) return;
    group->check.is_due = hashing_.size() >= max_jobs || hashing_.contains(id);
    if (group->check.is_due) return;
    group->check.deadline = state.next_deadline();
    hash({id, index, members->who, node_.now()}, state.inner(), found->second.is_slow);
  }

  /// Call it before the touched replicas are settled.
  void turn(instant now) {
    for (group_id const id : std::exchange(undecided_, {})) judge(id, now);
    if (awaited_ && now >= awaited_->until) enqueue(std::exchange(awaited_, {})->group, now);
    for (; can_begin() && begin_at() <= now; queue_.pop_front()) {
      group_id const id = queue_.front().second;
      queued_.erase(id);
      if (hosted_group const* const group = owner_.replica(id); group != nullptr && group->leads())
        begin(owner_.touch(id), now);
    }
  }
  std::optional<instant> next_turn() const {
    std::optional<instant> due;
    auto const or_at = [&](instant other) { due = std::min(due.value_or(other), other); };
    if (awaited_) or_at(awaited_->until);
    if (can_begin()) or_at(begin_at());
    for (group_id const id : undecided_)
      or_at(groups_.at(id).guard.next_deadline().value_or(instant{}));
    return due;
  }

  /// Empty unless some group has an alarm.
  std::string unready() const {
    if (alarms_.empty()) return {};
    return group_label(*alarms_.begin()) + ": " + groups_.at(*alarms_.begin()).guard.headline();
  }
  void add_metrics(metrics_text& out, std::span<hosted_group const* const> all) const {
    auto const each = [&](std::string_view name, log_index (guard_type::*index)() const noexcept) {
      out.add_each(name, all, [&](hosted_group const& one) {
        auto const found = groups_.find(one.id());
        return found != groups_.end() ? (found->second.guard.*index)().value : 0;
      });
    };
    out.add("groups_diverged", alarms_.size());
    each("shard_state_verified_index", &guard_type::verified);
    each("shard_state_diverged_index", &guard_type::diverged);
  }

 private:
  static constexpr duration interval = seconds(1);       // for one group
  static constexpr duration spacing = milliseconds(10);  // between groups
  static constexpr duration min_patience = seconds(5);
  static constexpr duration max_pause = seconds(86'400);
  static constexpr duration max_in_place_cost = milliseconds(20);
  /// Several leaders may begin at the same moment.
  static constexpr std::size_t max_jobs = 4;

  struct entry {
    entry(group_checker& all, group_id id)
        : reports([&all, id](adapters::report_level level, std::string_view line) {
            all.owner_.report(level, group_label(id) + ": " + std::string{line});
          }),
          guard({all.options_.id}, all.store_for(id), reports) {}

    adapters::node_reports reports;
    guard_type guard;
    std::vector<std::uint64_t> tokens;  // announced, and not applied yet
    bool is_slow = false;               // to hash, although it seems small
  };
  struct hash_job {
    group_id group = 0;
    log_index index;
    membership members;
    instant began;
  };
  struct awaited_marker {
    group_id group = 0;
    std::uint64_t token = 0;
    instant until;
  };

  bool is_enabled() const noexcept { return options_.state_check_percent != 0; }
  entry& entry_of(group_id id) { return groups_.try_emplace(id, *this, id).first->second; }
  adapters::detail::verdict_store store_for(group_id id) {
    return {[this, id] {
              byte_view const text = storage_.record(divergence_record(id));
              return std::string{reinterpret_cast<char const*>(text.data()), text.size()};
            },
            [this, id](std::string const& text) -> std::optional<std::string> {
              storage_.put_record(divergence_record(id), std::as_bytes(std::span{text}));
              if (storage_.sync().code == errc::ok) return std::nullopt;
              return storage_.failure_text();
            }};
  }

  // --- on the leader ---

  void enqueue(group_id id, instant now) {
    if (queued_.insert(id).second) queue_.emplace_back(now + interval, id);
  }
  bool can_begin() const noexcept { return !queue_.empty() && !awaited_ && hashing_.empty(); }
  instant begin_at() const { return std::max({queue_.front().first, marker_at_, budget_at_}); }
  void begin(hosted_group& group, instant now) {
    std::uint64_t const token = node_.driver().random_bits();
    awaited_ = awaited_marker{group.id(), token, now + interval};
    marker_at_ = now + spacing;
    expect(group.id(), token);
    broadcast(group, {check_step::announce, token});
    std::vector<std::byte> const marker = adapters::detail::framed_marker(token);
    group.replica().propose(payload{marker, 1}, now);
  }

  // --- on every replica ---

  void expect(group_id id, std::uint64_t token) {
    std::vector<std::uint64_t>& tokens = entry_of(id).tokens;
    if (tokens.size() == guard_type::max_rounds) tokens.erase(tokens.begin());
    tokens.push_back(token);
  }
  static std::vector<std::byte> digest_of(group_machine const& state) {
    std::vector<std::byte> bytes;
    state.save(bytes);
    std::uint64_t const sum =
        xxh3::hash(std::string_view{reinterpret_cast<char const*>(bytes.data()), bytes.size()}, 0);
    return map_format::encoded(sum);
  }
  void hash(hash_job const& job, group_machine const& state, bool& is_slow) {
    if (!workers_.thread || (!is_slow && state.saves_within(options_.snapshot_in_place_bytes))) {
      conclude(job, digest_of(state));
      is_slow = node_.now() - job.began > max_in_place_cost;
      return;
    }
    auto& frozen =
        hashing_.try_emplace(job.group, workers_, std::vector{&state}, state.state().can_freeze())
            .first->second;
    frozen.run<&digest_of>(0, [this, job](std::optional<std::vector<std::byte>> const& digest) {
      conclude(job, digest.value_or(std::vector<std::byte>{}));
      if (node_.now() - job.began <= max_in_place_cost) entry_of(job.group).is_slow = false;
      hashing_.erase(job.group);
    });
    frozen.release();
  }
  /// The elapsed time stands in for the CPU time, which it exceeds.
  void conclude(hash_job job, byte_view encoded) {
    instant const now = node_.now();
    duration const cost = now - job.began;
    budget_at_ = std::max(budget_at_, job.began) +
                 std::min(duration{cost.ns * 100 / options_.state_check_percent}, max_pause);
    owner_.request_turn();
    entry& own = entry_of(job.group);
    auto const sum = decode<std::uint64_t>(encoded);
    if (!sum) return own.reports.warn("cannot hash the state: this replica was not compared");
    adapters::detail::state_digest const digest{*sum, *sum};
    broadcast(*owner_.replica(job.group),
              {check_step::report, job.index.value, digest, budget_at_ - now});
    for (group_member& each : job.members.members) each.node = node_of(each.node);
    own.guard.add_own(job.index, digest, job.members, now + min_patience + duration{4 * cost.ns});
    undecided_.insert(job.group);
  }
  void judge(group_id id, instant now) {
    guard_type& guard = groups_.at(id).guard;
    guard.serve(now, [this](node_id node) { return owner_.is_up(node); });
    if (guard.next_deadline()) undecided_.insert(id);
    alarms_.erase(id);
    if (guard.is_raised()) alarms_.insert(id);
    if (SYNOD_MUTANT(diverged_shard_keeps_serving, guard.is_fenced(), false))
      owner_.fail(failure_kind::data, group_label(id) + ": " + guard.explanation());
  }

  void broadcast(hosted_group const& group, check_message const& message) {
    for (group_member const& each : group.members().members) {
      if (each.node != group.self()) send(group, each.node, message);
    }
  }
  void send(hosted_group const& group, node_id to, check_message const& message) {
    if (!owner_.is_up(node_of(to))) return;
    std::vector<std::byte> const bytes = adapters::detail::encode_check(message);
    owner_.send({group.id(), group.self(), to, sleep_signal::state_check, {}, {bytes, 0}});
  }

  owner& owner_;
  adapters::detail::cluster_node& node_;
  group_storage& storage_;
  sharded_options const& options_;
  background_workers const& workers_;
  std::map<group_id, entry> groups_;  // those that were ever checked
  std::deque<std::pair<instant, group_id>> queue_;
  std::set<group_id> queued_;
  std::optional<awaited_marker> awaited_;
  std::map<group_id, frozen_states<group_machine>> hashing_;
  std::set<group_id> undecided_;  // their guards have work
  std::set<group_id> alarms_;
  instant marker_at_;  // the earliest that the peers' budgets allow
  instant budget_at_;  // the earliest that this node's budget allows
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
