// SPDX-License-Identifier: BSL-1.0
// Makes the replicas of each group hash their state at the same index, within one CPU budget for
// the whole node (docs/data-safety.md).
//
// A replica with unchecked changes sends a request to its leader. The leader announces a random
// token and appends a marker entry with it. Each replica hashes when it applies that entry, and
// reports to the others. Markers that were not announced to this process are skipped, so replay
// costs nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/timer_queue.hpp"
#include "synod/runtime/node/group_table.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/runtime/node/state_check_formats.hpp"
#include "synod/runtime/node/state_hasher.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Whether a replica needs a check. `State` is the machine inside `sessions`. The sessions are not
/// hashed: their stored responses legitimately differ during an upgrade.
template <class State>
struct check_status {
  /// Changes when something expires: the machine's next deadline, and the number of sessions.
  using expiry_state = std::pair<std::optional<instant>, std::size_t>;

  bool is_unchecked = false;
  std::optional<instant> request_at;  ///< empty: not scheduled
  expiry_state expiry;                ///< at the last hash
  std::unique_ptr<state_hasher<State>> hasher;
  std::uint64_t format = 0;

  static expiry_state expiry_of(auto const& sessions) noexcept {
    expiry_state found{std::nullopt, sessions.open_sessions()};
    if constexpr (keeps_time<State> || expires<State>)
      found.first = sessions.inner().next_deadline();
    return found;
  }
  /// Before recovery, for a machine whose hashes may differ between programs.
  void describe_format(State const& initial) {
    if (synod::detail::features_of(initial).is_canonical) return;
    hashed_state const hashed = hash_state(initial);
    if (hashed.digest) format = hashed.digest->saved + mix64(hashed.digest->fingerprint);
    hasher->replaced(hashed.bytes);
  }
  /// `command` is not empty, and no marker.
  void applied(std::span<std::byte const> command, auto const& sessions) noexcept {
    using enum machine::session_verb;
    if (is_unchecked) return;
    auto const verb = static_cast<machine::session_verb>(command.front());
    is_unchecked = verb == request || verb == direct || verb == era || verb == set_limit ||
                   expiry_of(sessions) != expiry;
  }
  void restored(std::uint64_t bytes) noexcept {
    is_unchecked = true;
    if (hasher) hasher->replaced(bytes);
  }
};

/// `Group` is a `hosted_group`. All references outlive the check.
template <class Group>
class state_check {
 public:
  state_check(group_table<Group>& groups, host_environment& environment,
              host_settings const& settings, node_driver& driver)
      : groups_(groups), environment_(environment), settings_(settings), driver_(driver) {}

  bool is_enabled() const noexcept { return settings_.state_check_percent != 0; }
  /// Null for a group that was never checked.
  divergence_guard const* guard_of(group_id id) const noexcept {
    auto const found = entries_.find(id);
    return found == entries_.end() ? nullptr : &found->second.guard;
  }
  std::size_t alarms() const noexcept { return alarms_.size(); }
  bool has_alarm(group_id id) const noexcept { return alarms_.contains(id); }
  /// Empty unless some group has an alarm.
  std::string unready() const {
    if (alarms_.empty()) return {};
    return environment_.prefix_of(*alarms_.begin()) + guard_of(*alarms_.begin())->headline();
  }

  /// Before a replica starts. After an error it must not.
  error open(group_id id) {
    if (environment_.verdicts_of(id).read().empty()) return {};
    divergence_guard& guard = entry_of(id).guard;
    error const why = guard.open(is_enabled());
    if (guard.is_raised() && is_enabled()) alarms_.insert(id);
    return why;
  }
  /// The replica is deleted.
  void forget(Group& group) {
    group_id const id = group.id();
    verdict_store const store = environment_.verdicts_of(id);
    if (!store.read().empty()) store.write({});
    if (group.check.request_at) requests_.remove({*group.check.request_at, id});
    entries_.erase(id);
    jobs_.erase(id);
    undecided_.erase(id);
    alarms_.erase(id);
  }

  // --- events ---

  /// At the end of each turn in which the replica was used. `is_prompt` skips the usual wait.
  void update(Group& group, instant now, bool is_prompt = false) {
    if (group.check.is_unchecked && !group.check.request_at && is_enabled() &&
        !jobs_.contains(group.id()) && (is_prompt || is_possible(group)))
      schedule(group, is_prompt ? now : now + interval);
  }
  /// Digests are sent once, so those that were lost with a member's connection need a new check.
  void connected(Group& group, node_id node) const noexcept {
    divergence_guard const* const guard = guard_of(group.id());
    if (guard != nullptr && guard->lacks_digest_of(node)) group.check.is_unchecked = true;
  }
  void receive(Group const& group, node_id from, std::span<std::byte const> bytes, instant now) {
    auto const message = decode_check(bytes);
    if (!message) return;
    environment_.request_turn();
    if (message->step == check_step::request) return enqueue(group.id(), now);
    if (message->step == check_step::announce) return expect(group.id(), message->number, now);
    marker_at_ = std::max(marker_at_, now + std::min(message->pause, max_pause));
    if (!is_enabled()) return;
    entry_of(group.id()).guard.add(from, {message->number}, message->digest);
    undecided_.insert(group.id());
  }
  bool expects(group_id id, std::uint64_t token) const {
    auto const found = entries_.find(id);
    return is_enabled() && found != entries_.end() &&
           std::count(found->second.tokens.begin(), found->second.tokens.end(), token) != 0;
  }
  /// The replica has just applied a marker.
  void reached(Group& group, log_index index, std::uint64_t token, auto const& sessions) {
    if (awaited_ && awaited_->first == token) awaited_.reset();
    auto const found = entries_.find(group.id());
    bool const is_announced =
        found != entries_.end() && std::erase(found->second.tokens, token) != 0;
    if (!is_announced) return;
    instant const now = driver_.now();
    entry& own = entry_of(group.id());
    if (auto const queued = std::exchange(own.queued_at, {})) queue_.remove({*queued, group.id()});
    auto const members = group.log().configuration_before(next(index));
    group.check.is_unchecked = !is_enabled() || !members || now < own.retry_at ||
                               jobs_.size() >= max_jobs || jobs_.contains(group.id()) ||
                               (group.disk && !group.disk->has_view());
    if (group.check.is_unchecked) return;
    schedule(group, std::nullopt);
    group.check.expiry = group.check.expiry_of(sessions);
    jobs_[group.id()] = {index, members->who, now};
    poll_at_ = now;
    if (!group.check.hasher) group.check.hasher = group.make_hasher();
    group.check.hasher->begin(sessions.inner());
  }

  // --- turns ---

  void turn(instant now) {
    if (now < next_turn()) return;
    if (!jobs_.empty() && poll_at_ <= now) collect(now);
    for (group_id const id : std::exchange(undecided_, {})) judge(id, now);
    while (requests_.has_due(now)) request(groups_.at(requests_.front().second), now);
    if (awaited_ && awaited_->second <= now) awaited_.reset();
    while (can_begin() && begin_at() <= now) {
      group_id const id = queue_.pop();
      Group* const group = groups_.find(id);
      if (group == nullptr) continue;
      entry_of(id).queued_at.reset();
      if (group->leads() && is_possible(*group)) begin(groups_.touch(*group), now);
    }
  }
  instant next_turn() const noexcept {
    instant due{UINT64_MAX};
    if (!jobs_.empty()) due = poll_at_;
    if (!requests_.empty()) due = std::min(due, *requests_.next_deadline());
    if (awaited_ && !queue_.empty()) due = std::min(due, awaited_->second);
    if (can_begin()) due = std::min(due, begin_at());
    for (group_id const id : undecided_)
      due = std::min(due, guard_of(id)->next_deadline().value_or(instant{}));
    return due;
  }

 private:
  static constexpr duration interval = seconds(1);       // for one group
  static constexpr duration spacing = milliseconds(10);  // between groups
  static constexpr duration poll_interval = milliseconds(20);
  static constexpr duration min_patience = seconds(5);
  static constexpr duration retry_pause = seconds(10);
  static constexpr duration max_pause = seconds(86'400);
  static constexpr std::uint64_t scan_ns_per_byte = 4;
  /// Several leaders may begin at the same moment.
  static constexpr std::size_t max_jobs = 4;

  struct entry {
    entry(state_check& all, group_id id)
        : reports([&all, id](report_level level, std::string_view line) {
            all.environment_.report(level, all.environment_.prefix_of(id).append(line));
          }),
          guard(all.settings_.self, all.environment_.verdicts_of(id), reports) {}

    node_reports reports;
    divergence_guard guard;
    std::vector<std::uint64_t> tokens;  // announced, and not applied yet
    std::optional<instant> queued_at;
    instant announced_at;
    instant retry_at;  // after a hash has failed
  };
  struct hash_job {
    log_index index;
    synod::detail::wide_membership members;
    instant began;
  };

  entry& entry_of(group_id id) { return entries_.try_emplace(id, *this, id).first->second; }
  /// A replica without peers checks only to end an alarm, as the last voter.
  bool is_possible(Group const& group) const {
    return group.knows_state_check() && (group.has_peers() || alarms_.contains(group.id()));
  }

  // --- on every replica ---

  void schedule(Group& group, std::optional<instant> at) {
    if (auto const before = std::exchange(group.check.request_at, at))
      requests_.remove({*before, group.id()});
    if (at) requests_.add({*at, group.id()}, group.id());
  }
  /// Repeats until this replica has hashed, since requests and markers can be lost.
  void request(Group& group, instant now) {
    std::optional<node_id> const leader = group.leader();
    if (!is_possible(group) || !leader) return schedule(group, std::nullopt);
    instant const not_before = std::max(entry_of(group.id()).retry_at, budget_at_);
    duration const round{2 * spacing.ns * groups_.size()};
    schedule(group, std::max(now + std::max(interval, round), not_before));
    group.leads() ? enqueue(group.id(), now) : send(group, *leader, {});
  }
  void expect(group_id id, std::uint64_t token, instant now) {
    entry& own = entry_of(id);
    if (own.tokens.size() == divergence_guard::max_rounds) own.tokens.erase(own.tokens.begin());
    own.tokens.push_back(token);
    own.announced_at = now;
  }
  void collect(instant now) {
    poll_at_ = now + poll_interval;
    for (auto at = jobs_.begin(); at != jobs_.end();) {
      Group& group = groups_.at(at->first);
      std::optional<hashed_state> const hashed = group.check.hasher->take();
      auto const current = at++;
      if (hashed) conclude(group, jobs_.extract(current).mapped(), *hashed, now);
    }
  }
  void conclude(Group& group, hash_job job, hashed_state hashed, instant now) {
    entry& own = entry_of(group.id());
    // A scan mostly waits for the disk, and displaces the database's cache. One that is far slower
    // than a disk was paused, and must not suspend all checks for hours.
    if (group.disk != nullptr) {
      std::uint64_t const least = scan_ns_per_byte * hashed.bytes;
      hashed.cost =
          std::max(hashed.cost,
                   duration{std::clamp(hashed.elapsed.ns, least, 100 * least + seconds(10).ns)});
    }
    budget_at_ =
        std::max(budget_at_, job.began) +
        std::min(duration{hashed.cost.ns * 100 / settings_.state_check_percent}, max_pause);
    if (hashed.digest) {
      own.retry_at = {};
      hashed.digest->format = group.check.format;
      broadcast(group, {check_step::report, job.index.value, *hashed.digest, budget_at_ - now});
      for (group_member& each : job.members.members) each.node = Group::node_of(each.node);
      own.guard.add_own(job.index, *hashed.digest, job.members,
                        now + min_patience + duration{4 * (now - job.began).ns});
      undecided_.insert(group.id());
    } else {
      if (std::exchange(own.retry_at, now + retry_pause) == instant{})
        own.reports.warn("cannot hash the state: this node is not compared with the others");
      group.check.is_unchecked = true;
    }
    update(group, now);
  }
  void judge(group_id id, instant now) {
    divergence_guard& guard = entry_of(id).guard;
    guard.serve(now, [this](node_id node) { return environment_.is_up(node); });
    if (guard.next_deadline()) undecided_.insert(id);
    bool const had_alarm = alarms_.erase(id) != 0;
    if (guard.is_raised()) alarms_.insert(id);
    if (had_alarm != guard.is_raised()) groups_.at(id).set_alarm(guard.is_raised(), now);
    if (guard.is_fenced()) environment_.on_diverged(id, guard);
  }
  void broadcast(Group& group, check_message const& message) {
    for (node_id const peer : group.peers()) send(group, peer, message);
  }
  void send(Group& group, node_id to, check_message const& message) {
    if (!group.send_check(to, encode_check(message))) group.check.is_unchecked = true;
  }

  // --- on the leader ---

  void enqueue(group_id id, instant now) {
    entry& own = entry_of(id);
    if (own.queued_at) return;
    own.queued_at =
        own.announced_at == instant{} ? now : std::max(now, own.announced_at + interval);
    queue_.add({*own.queued_at, id}, id);
  }
  bool can_begin() const noexcept { return !queue_.empty() && !awaited_ && jobs_.empty(); }
  instant begin_at() const { return std::max({*queue_.next_deadline(), marker_at_, budget_at_}); }
  void begin(Group& group, instant now) {
    std::uint64_t const token = driver_.random_bits();
    awaited_ = {token, now + interval};
    marker_at_ = now + spacing;
    expect(group.id(), token, now);
    broadcast(group, {check_step::announce, token});
    group.propose_unanswered(framed_marker(token), now);
  }

  group_table<Group>& groups_;
  host_environment& environment_;
  host_settings const& settings_;
  node_driver& driver_;
  std::map<group_id, entry> entries_;              // of the groups that were ever checked
  synod::detail::timer_queue<group_id> requests_;  // to be sent
  synod::detail::timer_queue<group_id> queue_;     // received, as the leader
  std::optional<std::pair<std::uint64_t, instant>> awaited_;  // a marker's token, and its deadline
  std::map<group_id, hash_job> jobs_;
  std::set<group_id> undecided_;  // their guards have work
  std::set<group_id> alarms_;
  instant poll_at_;
  instant marker_at_;  // the earliest that the peers' budgets allow
  instant budget_at_;  // the earliest that this node's budget allows
};

}  // namespace synod::inline SYNOD_ABI::runtime
