// SPDX-License-Identifier: BSL-1.0
// The replica of a plain node with its log, as the only group of a `group_host`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/description.hpp"
#include "synod/runtime/node/hosted_group.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/rejection_ledger.hpp"
#include "synod/runtime/plain/history_watch.hpp"
#include "synod/runtime/plain/log_measure.hpp"
#include "synod/runtime/plain/node_settings.hpp"
#include "synod/runtime/plain/plain_ports.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A base class, so that the log is constructed before the `hosted_group` that refers to it.
struct log_owner {
  wide_log owned_log;
};

/// Has a replica from `start` to `close`.
class plain_group final : private log_owner,
                          public hosted_group<plain_group, any_core, plain_state>,
                          private host_environment {
  using base = hosted_group<plain_group, any_core, plain_state>;

 public:
  /// The references outlive the group.
  plain_group(node_settings const& settings, node_driver& driver, plain_workers workers,
              any_log opened, turn_trigger& turns)
      : log_owner{wide_log{std::move(opened)}},
        base(0, owned_log),
        settings_(settings),
        driver_(driver),
        workers_(std::move(workers)),
        turns_(turns),
        host_(driver, *this, host_settings_of(settings)) {}

  /// Receives the outcome of every request, perhaps before the request returns.
  std::function<void(ticket, answer const&)> respond;

  // --- start and stop ---

  void attach(group_links& links) noexcept { links_ = &links; }
  /// After the log has been bootstrapped.
  error open_state_check() { return host_.check.open(id()); }
  /// Opens the database, if any, and recovers.
  error start(core_kind const& kind, plain_state initial) {
    if (initial.inner().is_typed()) load_rejections(initial);
    if (initial.inner().is_saveable()) like_.emplace(initial);
    if (auto* const database = disk_of(initial)) {
      workers_.open_database(*database);
      if (error const why = database->drain(); why.code != errc::ok) return why;
    }
    any_core::options const core = core_options(kind);
    replica_options const chosen = replica_options_for(initial);
    history_.start(initial);
    note_clock(settings_.self, driver_.unix_ms());
    if (host_.check.is_enabled()) {
      check.hasher = make_hasher();
      check.describe_format(initial.inner());
    }
    return start_replica(core, chosen, std::move(initial), now());
  }
  /// After `start`.
  void join_host() {
    check.is_unchecked = true;
    host_.add(*this);
    host_.space.update(*this, now());
    host_.space.turn(now());
    is_restart_ = !is_unused(log());
  }
  /// Responds to all that waits.
  void stop() noexcept {
    end_background_work();
    if (replica_) replica_->abandon();
  }
  /// What was written is on disk afterwards.
  void close() noexcept {
    end_background_work();
    replica_.reset();
    if (disk) disk->close();
    owned_log = {};
  }

  // --- events ---

  void receive(node_id from, plain_message const& message, payload entries) noexcept {
    instant const at = now();
    replica_->receive(from, message, entries, at);
    catch_up_.received(*replica_, message, at);
  }
  void on_disconnected(node_id peer) noexcept {
    may_be_cut_off_ = true;
    replica_->disconnected(peer, now());
  }
  void poll() noexcept {
    instant const at = now();
    bool const has_output = log().next_completion().value_or(group_timers::never) <= at;
    replica_->poll(at, false);
    host_.fire_timers(at, has_output);
  }
  /// A log that completes writes immediately needs no timer. Returns whether it has.
  bool complete_writes() noexcept {
    if (!is_running()) return false;
    instant const at = now();
    if (log().next_completion().value_or(group_timers::never) > at) return false;
    replica_->poll(at, false);
    return true;
  }
  /// A leader without connections to a quorum rejects commands: once they are in its log, nobody
  /// can tell their outcome.
  void propose(ticket id, payload entries, flow_id flow) noexcept {
    if (!replica_) return on_answer(id, refused(refusal::stopped));
    may_be_cut_off_ = may_be_cut_off_ && is_cut_off();
    if (may_be_cut_off_) return on_answer(id, refused(refusal::full));
    replica_->propose(id, entries, now(), flow);
  }
  /// One framed entry, or none. It gets no response, and is lost unless this node leads.
  void propose_here(std::span<std::byte const> entry) noexcept {
    if (!entry.empty() && replica_) propose_unanswered(entry, now());
  }
  /// If this node leads, that one is to lead; 0: any.
  void hand_over(node_id to) noexcept {
    if (is_running() && core().synod_changes_members()) replica_->transfer_leadership(to, now());
  }
  /// Before a stop, after which nobody may know the time since the last entry.
  void log_time() noexcept {
    if (is_running()) replica_->synod_log_time(replicated_clock::granularity, now());
  }
  void note_clock(node_id of, std::uint64_t unix_ms) { clock_.note(of, unix_ms, now()); }
  /// False as `replica::take_snapshot`, or if it would not fit on the disk. After `stop`, it is
  /// taken in place.
  bool take_snapshot() noexcept {
    return replica_ && host_.space.has_room_for_snapshot(*this) &&
           host_.compactor.take_snapshot(*this, now());
  }

  // --- the phases of a turn, while it runs ---

  /// `is_ready` is asked rarely.
  void watch_history(std::function<bool()> const& is_ready, node_reports const& reports) {
    history_.turn(state(), is_ready, log(), reports);
  }
  /// Returns this node's wall clock, if that is due to be sent to the peers.
  std::optional<std::uint64_t> read_clock(instant at) {
    if (!clock_.is_due(at)) return std::nullopt;
    if (is_typed()) replica_->synod_log_time(longest_unlogged_time, at);
    if (!uses_dates()) return std::nullopt;
    note_clock(settings_.self, driver_.unix_ms());
    if (std::string const why = clock_.take_warning(settings_.self, state().unix_ms(), at);
        !why.empty())
      report(report_level::warning, why);
    return driver_.unix_ms();
  }
  void end_turn(instant at) noexcept {
    if (is_restart_ && links_->connected() != 0 && leader())
      host_.check.update(*this, at, std::exchange(is_restart_, false));
    host_.groups.touch(*this);
    host_.end_turn(at, [this](plain_group const&) { return is_running(); });
    host_.disk.turn(core(), at);
  }

  // --- how it stands ---

  group_host<plain_group>& services() noexcept { return host_; }
  group_host<plain_group> const& services() const noexcept { return host_; }
  any_core const& core() const noexcept { return replica_->core(); }
  plain_state const& state() const noexcept { return replica_->machine(); }
  bool has_replica() const noexcept { return replica_.has_value(); }
  /// False once it has stopped by itself, too.
  bool is_running() const noexcept { return replica_ && replica_->stopped().code == errc::ok; }
  bool has_leader() const noexcept { return replica_ && leader().has_value(); }
  bool hands_over() const noexcept { return is_running() && is_connected(core().successor()); }
  /// The `protocol_version` that all nodes have agreed on; 0: none yet.
  std::uint32_t protocol() const noexcept { return replica_ ? state().protocol() : 0; }
  /// Whether no member can be of a release before the `evolution_version`.
  bool has_left_old_releases() const noexcept {
    return protocol() >= evolution_version || state().inner().agreed().in_force.has_names();
  }
  /// Whether it leads without connections to a quorum.
  bool is_cut_off() const noexcept {
    if (!is_running() || !leads()) return false;
    auto const& members = core().members().who.members;
    return !core().synod_is_commit_quorum(
        core().observe().places_where([&](std::size_t at) { return is_up(members[at].node); }));
  }
  /// Empty once it knows a leader, and has applied what was committed when it learned of that one.
  std::string unready() const {
    if (std::string why = host_.unready(now()); !why.empty()) return why;
    if (is_cut_off()) return "not connected to a majority";
    return replica_ ? catch_up_.unready(*replica_, now()) : "no leader";
  }
  divergence_guard const* divergence() const noexcept { return host_.check.guard_of(id()); }
  /// An error with what the log reports of it.
  std::string in_words(error const& what) const {
    if (has_diverged()) return divergence()->explanation();
    std::string const more = log().last_error();
    return what.what + (more.empty() ? "" : ": " + more);
  }
  /// Of a replica that has stopped by itself.
  service_error failure() const {
    errc const why = replica_->stopped().code;
    failure_kind kind = why == errc::removed ? failure_kind::removed : failure_kind::internal;
    if (why == errc::write_failed || why == errc::corrupt) kind = failure_kind::disk;
    if (has_diverged() || why == errc::not_empty) kind = failure_kind::data;
    return service_error{in_words(replica_->stopped()), kind};
  }
  char const* broken_invariant() const noexcept {
    if (!is_running()) return nullptr;
    if (char const* const broken = core().broken_invariant()) return broken;
    if (replica_->applied() > core().commit()) return "group: it has applied beyond the commit";
    if (rejections_.has_value() != is_typed())
      return "group: exactly a typed machine has rejections";
    if (disk.get() != disk_of(state())) return "group: it has another database";
    return nullptr;
  }

  // --- for `hosted_group` ---

  bool transmit(node_id to, plain_message const& message, payload entries) noexcept {
    return links_->send(to, message, entries);
  }
  bool transmit(node_id to, forwarded_request const& what,
                std::span<std::byte const> bytes) noexcept {
    return links_->send(to, what, bytes);
  }
  link_lanes const* link_to(node_id peer) const noexcept { return links_->lanes_to(peer); }
  void on_answer(ticket id, answer const& what) noexcept {
    if (what.what == outcome::refused) host_.space.on_answer(id);  // perhaps not by the replica
    respond(id, what);
  }
  void on_applied(log_index, std::span<std::byte const> command, plain_state const&) noexcept {
    links_->on_applied(command);
  }
  bool may_campaign(any_core const& asking) const noexcept { return links_->may_campaign(asking); }
  instant now() const noexcept { return driver_.now(); }
  instant lease_clock() const noexcept { return driver_.lease_clock(); }
  cluster_clock const& clock() const noexcept { return clock_; }
  /// The first announcement of a typed machine will have names.
  bool may_log_dates() const noexcept {
    if (protocol() >= evolution_version) return true;
    return (has_left_old_releases() || (is_typed() && !state().inner().has_agreed())) &&
           links_->oldest_protocol() >= evolution_version;
  }
  void on_progress() noexcept { turns_.poll_soon(); }
  std::unique_ptr<state_hasher<state_type>> make_hasher() const {
    return workers_.hasher ? workers_.hasher() : std::make_unique<state_hasher<state_type>>();
  }
  std::unique_ptr<snapshot_worker> make_worker(snapshot_target<plain_state>& target) {
    if (!links_->is_open() || !like_) return nullptr;
    return workers_.snapshots(target, *std::exchange(like_, std::nullopt));
  }
  std::vector<node_id> peers() const { return links_->connected_peers(); }
  bool has_peers() const { return links_->connected() != 0; }
  /// The protocol follows the initial state in the log. Until then, states may differ.
  bool knows_state_check() const noexcept { return protocol() >= oldest_protocol_version; }
  bool send_check(node_id to, std::span<std::byte const> bytes) {
    forwarded_request what;
    what.type = forwarded_type::state_check;
    return transmit(to, what, bytes);
  }
  bool has_replica_on(node_id node) const noexcept {
    return !core().synod_changes_members() || core().members().who.find(node) != nullptr;
  }
  void settle(instant at, std::uint64_t slack) noexcept {
    base::settle(at, slack);
    if (!disk) return;
    if (std::string const news = disk->take_news(); !news.empty()) report(report_level::info, news);
    if (std::string const failed = disk->take_warning(); !failed.empty())
      report(report_level::warning, failed);
    std::string const why = disk->unready();
    if (!std::exchange(has_hung_database_, !why.empty()) && has_hung_database_)
      report(report_level::warning, why);
  }
  std::uint64_t log_bytes() noexcept {
    return measure_.bytes({replica_->applied(), log().base().index, space.saved_index}, *replica_,
                          [this] { return base::log_bytes(); });
  }

 private:
  /// What an idle service loses if all its nodes crash.
  static constexpr duration longest_unlogged_time = seconds(60);

  static host_settings host_settings_of(node_settings const& node) {
    return {.self = node.self,
            .heartbeat = node.heartbeat,
            .election_timeout = node.election_timeout,
            .state_check_percent = node.state_check_percent,
            .quota_bytes = node.quota_bytes,
            .disk_reserve_bytes = node.disk_reserve_bytes,
            .memory_bytes = node.memory_bytes,
            .has_disk = node.has_disk()};
  }
  any_core::options core_options(core_kind const& kind) const {
    any_core::options chosen;
    chosen.kind = kind;
    chosen.self = settings_.self;
    chosen.heartbeat = settings_.heartbeat;
    chosen.election_timeout = settings_.election_timeout;
    chosen.max_message_bytes = settings_.replica.max_batch_bytes;
    chosen.joins = settings_.joins;
    chosen.seed = driver_.random_bits();
    return chosen;
  }
  replica_options replica_options_for(plain_state const& initial) const {
    replica_options chosen = settings_.replica;
    if (initial.inner().is_saveable()) chosen.snapshot_in_place_bytes = workers_.in_place_bytes;
    // The first answer has a response that is too long to be kept.
    chosen.max_response_bytes =
        std::max(initial.max_response_bytes(), encoded_size(machine::session_response{}) +
                                                   settings_.tuning.limits.max_reply_bytes);
    return chosen;
  }
  void load_rejections(plain_state& initial) {
    detail::command_scope& scope = plain_state::history_access::commands(initial);
    scope.is_checked = true;
    rejections_.emplace(verdicts_in(log(), detail::rejected_note),
                        verdicts_in(log(), detail::rejecting_note));
    scope.rejected = rejections_->for_machine();
    rejections.attach(*rejections_, scope.shard);
  }
  bool is_connected(node_id node) const noexcept { return links_->lanes_to(node) != nullptr; }
  bool has_diverged() const noexcept { return divergence() && divergence()->is_fenced(); }

  // --- host_environment ---

  bool is_up(node_id node) const override { return node == settings_.self || is_connected(node); }
  bool is_member(node_id node) const override { return !replica_ || has_replica_on(node); }
  void report(report_level level, std::string_view line) override {
    settings_.reports(level, line);
  }
  verdict_store verdicts_of(group_id) override { return verdicts_in(log()); }
  void on_diverged(group_id, divergence_guard const& guard) override {
    replica_->stop(guard.failure(), now());
  }
  std::optional<std::uint64_t> available_bytes() override { return measure_.available(log()); }
  void publish(space_report const& own) override { links_->publish(own); }

  node_settings const& settings_;
  node_driver& driver_;
  plain_workers workers_;
  group_links* links_ = nullptr;  // set before `start`
  turn_trigger& turns_;
  std::optional<rejection_ledger> rejections_;  // set exactly for a typed machine, once started
  std::optional<plain_state> like_;             // the initial state, until a worker has it
  group_host<plain_group> host_;                // has this group from `join_host` on
  history_watch history_;
  log_measure measure_;
  cluster_clock clock_;
  bool is_restart_ = false;  // until its first state check, which does not wait
  bool has_hung_database_ = false;
  bool may_be_cut_off_ = false;  // a connection has ended, and no command was accepted since
};

using plain_replica = plain_group::replica_type;

}  // namespace synod::inline SYNOD_ABI::runtime
