// SPDX-License-Identifier: BSL-1.0
// The `group_host` of a sharded node, with what only shards need: it creates and deletes replicas,
// sends their messages in batches, and flushes the shared log once in each turn.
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
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/node/rejection_ledger.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/runtime/shard/machine/request_adapter.hpp"
#include "synod/runtime/shard/node/group_reports.hpp"
#include "synod/runtime/shard/node/host_port.hpp"
#include "synod/runtime/shard/node/replica_settings.hpp"
#include "synod/runtime/shard/node/snapshot_transfers.hpp"
#include "synod/service/detail/sharded_options.hpp"
#include "synod/wire/detail/byte_buffer.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class shard_host final : public hosted_groups, group_owner, runtime::host_environment {
  using alarm_queue = runtime::alarm_queue;
  using space_report = runtime::space_report;

 public:
  /// The references outlive the host.
  shard_host(alarm_queue& node, group_storage& storage, sharded_options const& options,
             host_port& port, shard_workers const& workers)
      : node_(node),
        storage_(storage),
        options_(options),
        port_(port),
        workers_(workers),
        host_(node.driver(), *this,
              {{options.id},
               heartbeat(),
               options.election_timeout,
               options.state_check_percent,
               options.quota_bytes,
               options.disk_reserve_bytes,
               options.max_log_bytes,
               2,  // the shared log takes twice the size of its entries
               options.memory_bytes,
               adapters::detail::is_directory(options.data)}),
        transfers_(options.max_snapshot_transfers) {}

  /// Starts the stored replicas. Until then, all messages are dropped.
  void start(std::uint32_t shards, std::function<bool(group_id)> const& is_preferred) {
    slots_.resize(std::size_t{shards} + 1);
    if (auto const failed = check_stored_size(options_, storage_))
      return fail(failed->kind, failed->what());
    for (group_id const id : storage_.groups()) {
      if (index_of(id) >= slots_.size())
        return fail(id, failure_kind::data, "stored, but not in the map");
      if (open(id, storage_.replica_of(id), is_preferred(id)) == nullptr) return;
    }
    request_turn();
  }
  /// Answers all outstanding requests. The replicas can still be inspected.
  void stop() {
    if (std::exchange(is_stopped_, true)) return;
    for (auto const& group : slots_) {
      if (group) group->replica().abandon();
    }
    turn_.cancel();
    report_.cancel();
  }
  void request_turn() override {
    if (!is_stopped_ && !std::exchange(is_turn_due_, true)) turn_.set(node_.now());
  }

  error receive(node_id from, byte_view batch) {
    instant const now = node_.now();
    return read_messages(batch, from, {options_.id}, [&](group_message const& message) {
      if (message.signal == sleep_signal::state_check) {
        if (!is_stopped_ && find(message.group) != nullptr &&
            at(message.group).self() == message.to)
          host_.receive(at(message.group), node_of(message.from), message.attached.bytes, now);
      } else if (shard_replica* const group = recipient_of(message)) {
        touch_for(message, *group).receive(message, now);
      }
    });
  }
  /// `host_port::is_up` has changed.
  void on_peer_change(node_id peer) {
    if (is_stopped_) return;
    if (!is_up(peer)) on_space(peer, {});
    instant const now = node_.now();
    for (auto const& group : slots_) {
      if (!group || !group->on_peer_change(peer, now)) continue;
      if (is_up(peer)) host_.check.connected(*group, peer);
      touch(*group);
    }
  }

  void on_space(node_id peer, space_report const& theirs) {
    host_.space.receive(peer, theirs);
    request_turn();
  }
  bool is_disk_full(node_id node) const { return host_.space.is_disk_full(node); }

  /// `host_port::wanted_version` has changed. So has `original`, if the bootstrap has met a node of
  /// an earlier release.
  void on_upgraded(std::shared_ptr<machine_versions const> const& original) {
    host_.groups.for_each([&](shard_replica& group) {
      const_cast<group_state&>(group.state()).set_original(original);
      touch(group);
    });
  }

  void propose(group_id id, ticket request, payload entries, flow_id flow = {}) {
    instant const now = node_.now();
    shard_replica* const group = is_stopped_ ? nullptr : find(id);
    if (group != nullptr)
      host_.groups.touch_for_entries(*group, entries.bytes.size()).wake(options_.sleep_after, now);
    if (group == nullptr || !group->leads()) return redirect(group, request);
    auto const respond = [&](answer const& what) { port_.on_answer(request, what); };
    // The sender repeats them, as during an election.
    if (must_wait(entries, group->state().user())) return respond(refused(refusal::not_leader));
    byte_string const adapted = adapter_(entries, group->state().user());
    if (adapter_.has_described && !has_left_old_releases())
      return respond(refused(refusal::not_leader));
    if (!adapted.empty())
      entries = fitting_prefix({adapted, entries.entries}, max_proposal_bytes, respond);
    auto const is_allowed = [&](byte_view call) {
      return group->state().allowed_when_full(call, host_.space.has_reserve());
    };
    entries = host_.space.admit(*group, request, entries, is_allowed, respond);
    entries = host_.space.pace(*group, request, entries, flow, is_allowed, respond);
    host_.set_busy(*group, true);
    if (entries.entries != 0) group->replica().propose(request, entries, now, flow);
  }
  void query(group_id id, ticket request, byte_view bytes, bool as_follower = false,
             flow_id flow = {}) {
    instant const now = node_.now();
    shard_replica* const group = wake(id, now);
    if (group == nullptr || !(group->leads() || as_follower)) return redirect(group, request);
    follower_reads_ += group->leads() ? 0 : 1;
    byte_string const adapted = adapter_.query(bytes, group->state().user());
    group->replica().query_until_cancelled(request, adapted.empty() ? bytes : adapted, now, flow);
  }
  bool serves_reads(group_id id) const {
    return !is_stopped_ && find(id) != nullptr && at(id).serves_reads();
  }
  void cancel_query(group_id id, ticket request) {
    if (shard_replica* const group = find(id)) group->replica().cancel_query(request);
  }

  std::vector<group_id> groups() const override {
    std::vector<group_id> ids = storage_.groups();
    std::erase_if(ids, [this](group_id id) { return find(id) == nullptr; });
    return ids;
  }
  node_id replica_of(group_id id) const override {
    return find(id) != nullptr ? at(id).self() : node_id{};
  }
  bool leads(group_id id) const override {
    return !is_stopped_ && find(id) != nullptr && at(id).leads();
  }
  group_state const& state(group_id id) const override { return at(id).state(); }
  std::optional<membership> committed_members(group_id id) const override {
    auto const& s = at(id).raft_state();
    bool const is_current =
        s.commit >= s.in_force.at.index && (!leads(id) || applied(id) >= s.term_start);
    if (!is_current || s.member_count() == 0 || s.in_force.who.is_joint()) return std::nullopt;
    return s.in_force.who;
  }
  bool has_caught_up(group_id id, node_id member) const override {
    return is_up(node_of(member)) && at(id).replica().core().keeps_up(member, node_.now());
  }
  std::optional<refusal> change_members(group_id id,
                                        std::span<membership_change const> changes) override {
    shard_replica* const group = wake(id, node_.now());
    if (group == nullptr) return refusal::stopped;
    return group->replica().change_members(changes, node_.now());
  }
  void transfer_leadership(group_id id, node_id member) override {
    if (shard_replica* const group = wake(id, node_.now()))
      group->replica().transfer_leadership(member, node_.now());
  }
  void remove(group_id id) override {
    if (is_stopped_ || find(id) == nullptr) return;
    at(id).replica().abandon();
    host_.remove(at(id));
    transfers_.retain(id, [](node_id) { return false; });
    slots_[index_of(id)].reset();
    storage_.erase(id);
    note("deleted its replica of", id);
    request_turn();
  }
  bool is_asleep(group_id id) const override { return at(id).is_asleep(); }
  log_index applied(group_id id) const override { return at(id).replica().applied(); }
  std::optional<node_id> leader_of(group_id id) const override {
    std::optional<node_id> const leader = at(id).raft_state().leader;
    return leader ? std::optional{node_of(*leader)} : std::nullopt;
  }

  shard_replica* replica(group_id id) const { return find(id); }
  /// By this node's replica, whose members differ from the map during a move or after a recovery.
  bool has_quorum(group_id id) const { return find(id) != nullptr && at(id).reaches_majority(); }
  /// The causes that concern the whole node; empty if there is none.
  std::string unready() const { return host_.unready(node_.now()); }

  std::uint64_t latest_date() const {
    std::uint64_t latest = 0;
    for (auto const& group : slots_) {
      if (group) latest = std::max(latest, group->replica().machine().unix_ms());
    }
    return latest;
  }
  limit_metrics limits() const { return host_.space.metrics(); }
  load_metrics load() const noexcept { return host_.load(); }
  void add_metrics(detail::metrics_writer& out) const {
    std::vector<shard_replica const*> all;
    for (auto const& group : slots_) {
      if (group) all.push_back(group.get());
    }
    write_groups(out, all);
    out.add("log_bytes", "Memory of all groups' log entries.", host_.compactor.log_bytes());
    out.add("snapshot_transfers", "Snapshots being sent.", transfers_.active());
    out.add("snapshot_transfers_waiting", "Snapshots that wait because of max_snapshot_transfers.",
            transfers_.waiting());
    out.add("group_messages_total", "Raft messages queued for other nodes.", messages_);
    out.add("group_batches_total", "Batches of Raft messages sent.", batches_);
    out.add("group_send_overflows_total",
            "Messages and batches dropped because a queue or connection did not accept them.",
            overflows_);
    out.add("follower_reads_total",
            "Queries that this node accepted for shards that it does not lead.", follower_reads_);
    detail::write_space(out, limits());
    write_replicas(out, all, host_.check);
  }

 private:
  static constexpr instant never = runtime::group_timers::never;

  static std::size_t index_of(group_id id) noexcept { return decltype(host_.groups)::index_of(id); }
  shard_replica* find(group_id id) const noexcept { return host_.groups.find(id); }
  shard_replica& at(group_id id) const noexcept { return host_.groups.at(id); }
  shard_replica& touch(shard_replica& group) { return host_.groups.touch(group); }
  shard_replica& touch_for(group_message const& in, shard_replica& group) {
    bool const replicates = in.body.type == raft::message_type::append
                                ? in.body.count != 0
                                : in.body.type == raft::message_type::append_reply;
    return replicates ? host_.groups.touch_for_entries(group, in.attached.bytes.size())
                      : touch(group);
  }
  void redirect(shard_replica const* group, ticket request) {
    on_answer(request,
              refused(refusal::not_leader, group != nullptr ? group->leader() : std::nullopt));
  }
  shard_replica* wake(group_id id, instant now) {
    shard_replica* const group = is_stopped_ ? nullptr : find(id);
    if (group != nullptr) touch(*group).wake(options_.sleep_after, now);
    return group;
  }

  duration heartbeat() const noexcept { return {duration{options_.election_timeout}.ns / 10}; }
  group_sessions initial_machine(group_id id) {
    group_sessions made{{port_.initial_state(id), responses_.room(group_machine::buffer_bytes)},
                        options_.max_sessions,
                        kept_response_bytes(options_, id)};
    group_sessions::history_access::commands(made) = {true, id, rejections_.for_machine()};
    return made;
  }
  shard_replica* open(group_id id, node_id self, bool is_preferred) {
    if (error const why = host_.check.open(id); why.code != errc::ok) {
      auto const& guard = *host_.check.guard_of(id);
      guard.is_fenced() ? on_diverged(id, guard) : fail(id, failure_kind::data, why.what);
      return nullptr;
    }
    raft::options const core{.self = self,
                             .seed = node_.driver().random_bits(),
                             .joins = true,
                             .election_timeout = options_.election_timeout,
                             .heartbeat = heartbeat(),
                             .max_message_bytes = max_proposal_bytes};
    auto group = std::make_unique<shard_replica>(id, storage_.open(id, self),
                                                 static_cast<group_owner&>(*this));
    if (id != metadata_group) group->rejections.attach(rejections_, id);
    error const bad = group->start(
        core, replica_settings(options_, slots_.size() - 1, workers_.snapshots != nullptr),
        initial_machine(id), is_preferred, node_.now());
    if (bad.code != errc::ok) {
      fail(id, failure_kind::data, bad.what);
      return nullptr;
    }
    slots_[index_of(id)] = std::move(group);
    host_.add(*slots_[index_of(id)]);
    return find(id);
  }

  /// A leader's message creates a replica of a higher generation than this disk has ever had.
  /// Generation 0 comes only from the bootstrap.
  shard_replica* recipient_of(group_message const& message) {
    group_id const id = message.group;
    if (is_stopped_ || index_of(id) >= slots_.size()) return nullptr;
    if (replica_of(id) == message.to) return find(id);
    node_id const last = storage_.replica_of(id);
    bool const is_from_leader = message.body.type == raft::message_type::append ||
                                message.body.type == raft::message_type::snapshot;
    if (!is_from_leader || generation_of(message.to) <= generation_of(last)) return nullptr;
    if (!port_.owns_its_id()) return nullptr;
    if (id != metadata_group && is_disk_full({options_.id})) return nullptr;
    remove(id);
    note("created a replica of", id);
    return open(id, message.to, false);
  }

  bool is_up(node_id peer) const override { return peer.value == options_.id || port_.is_up(peer); }
  void on_answer(ticket request, answer const& what) noexcept override {
    port_.on_answer(request, what);
  }
  void on_progress(group_id id) override { touch(at(id)); }
  instant now() const override { return node_.now(); }
  cluster_clock const& clock() const override { return port_.clock(); }
  bool has_left_old_releases() const override {
    return port_.wanted_version().has_left_old_releases();
  }
  std::unique_ptr<runtime::state_hasher<group_machine>> make_hasher() override {
    return workers_.hasher ? workers_.hasher()
                           : std::make_unique<runtime::state_hasher<group_machine>>();
  }
  std::unique_ptr<runtime::snapshot_worker> make_worker(
      group_id id, runtime::snapshot_target<group_sessions>& target) override {
    return workers_.snapshots ? workers_.snapshots(target, initial_machine(id)) : nullptr;
  }
  std::string prefix_of(group_id id) const override { return group_label(id) + ": "; }
  runtime::verdict_store verdicts_of(group_id id) override {
    return verdicts_in(storage_, divergence_record(id));
  }
  void on_diverged(group_id id, runtime::divergence_guard const& guard) override {
    fail(failure_kind::data, prefix_of(id) + guard.explanation());
  }
  std::optional<std::uint64_t> available_bytes() override { return storage_.available_bytes(); }
  void publish(space_report const& own) override { port_.publish(own); }
  void send(group_message const& message) override {
    if (message.body.type != raft::message_type::snapshot || transfers_.admit(message))
      enqueue(message);
  }
  runtime::link_lanes const* link_to(node_id peer) const override { return port_.link_to(peer); }
  void enqueue(group_message const& message) { ++(outbox_.add(message) ? messages_ : overflows_); }

  void turn() {
    is_turn_due_ = true;  // what is touched from here on is handled below
    instant const now = node_.now();
    complete_writes(now);
    if (is_stopped_) return;
    host_.fire_timers(now, host_.groups.has_touched());
    host_.begin_turn(now);
    host_.end_turn(now, [&](shard_replica& group) { return !is_stopped_ && inspect(group, now); });
    if (is_stopped_) return;
    is_turn_due_ = false;
    storage_.set_spare_bytes(host_.space.slack());
    start_transfers();
    outbox_.flush([this](node_id to, runtime::lane which, byte_view batch) {
      ++(port_.send(to, which, batch) ? batches_ : overflows_);
    });
    storage_.flush(now);
    host_.disk.observe(storage_.awaited_write(), now);
    notify();
    if (!is_stopped_) schedule(now);
  }

  void complete_writes(instant now) {
    progressed_.clear();
    storage_.poll(now, progressed_);
    if (error const bad = storage_.failure(); bad.code != errc::ok) {
      return fail(failure_kind::disk, std::string{bad.what} + ": " + storage_.failure_text());
    }
    for (group_id const id : progressed_) {
      if (shard_replica* const group = find(id))
        host_.groups.touch_for_entries(*group, 0).replica().poll(now, false);
    }
  }

  /// Whether the replica still runs.
  bool inspect(shard_replica& group, instant now) {
    group_id const id = group.id();
    error const why = group.replica().stopped();
    if (why.code == errc::removed) {
      remove(id);
    } else if (why.code != errc::ok) {
      fail(id, group.log().failure() ? failure_kind::disk : failure_kind::internal, why.what);
    } else {
      settle_history(group, now);
      transfers_.retain(id, [&](node_id to) { return group.sends_snapshot_to(to); });
      if (group.known_applied != group.replica().applied() || group.led_term != term_led_by(group))
        changed_.push_back(id);
    }
    return why.code == errc::ok;
  }
  void settle_history(shard_replica& group, instant now) {
    // No backup contains the metadata group, but its session IDs must not repeat either.
    if (group.id() == metadata_group) return group.advance_history(era_floor_, now);
    group.advance_history(0, now);
    group.versions.advance(group, port_.wanted_version(), now);
    using history = group_sessions::history_access;
    group_sessions const& current = group.replica().machine();
    if (group.checked_era == current.era_floor() || !group.raft_state().leader ||
        !group.has_applied_all() || history::awaits_initial_state(current) ||
        history::awaits_settings(current) || current.inner().state().awaits_restore())
      return;
    group.checked_era = current.era_floor();
    port_.check_initial_state(group.id(), current);
  }
  void note_era(std::uint64_t floor) {
    if (floor <= era_floor_) return;
    era_floor_ = floor;
    record_era(storage_, floor);
    if (shard_replica* const group = find(metadata_group)) touch(*group);
  }
  static ballot term_led_by(shard_replica const& group) noexcept {
    return group.leads() ? group.raft_state().term : ballot{};
  }

  void start_transfers() {
    while (std::optional<group_message> chunk = transfers_.start_next()) {
      auto const bytes = at(chunk->group).log().read_snapshot(raft::chunk_in(chunk->body));
      if (!bytes) {  // replaced by a newer snapshot, which Raft will send
        transfers_.retain(chunk->group, [&](node_id to) { return to != chunk->to; });
        continue;
      }
      if (chunk->body.number == 0) note("sends a snapshot of", chunk->group);
      chunk->attached.bytes = *bytes;
      enqueue(*chunk);
    }
  }

  void notify() {
    for (group_id const id : changed_) {
      shard_replica* const group = find(id);
      if (group == nullptr || is_stopped_) continue;
      group->known_applied = group->replica().applied();
      note_era(group->replica().machine().era_floor());
      if (group->led_term != term_led_by(*group)) {
        group->led_term = term_led_by(*group);
        note(group->leads() ? "leads" : "no longer leads", id);
        if (group->leads()) port_.on_elected(id);
      }
      port_.on_change(id);
    }
    changed_.clear();
  }

  void schedule(instant now) {
    instant due = std::min(storage_.next_completion().value_or(never), host_.next_turn(now));
    if (storage_.failure().code != errc::ok) due = now;
    if (due != never) turn_.set(due);
  }

  void report(runtime::report_level level, std::string_view line) override {
    port_.report((level == runtime::report_level::warning ? "warning: " : "") + std::string{line});
  }
  void note(std::string_view what, group_id id) {
    events_.add(what, id);
    report_.set(node_.now() + seconds(1));
  }
  void fail(group_id id, failure_kind kind, char const* why) {
    fail(kind, std::string{"shard "}.append(shard_label(id)).append(": ").append(why));
  }
  void fail(failure_kind kind, std::string const& why) {
    stop();
    port_.on_failure(kind, why);
  }

  alarm_queue& node_;
  group_storage& storage_;
  sharded_options const& options_;
  host_port& port_;
  shard_workers workers_;
  proposal_adapter adapter_{max_proposal_bytes - outstanding_calls::proposal_overhead};
  runtime::rejection_ledger rejections_{verdicts_in(storage_, detail::rejected_note),
                                        verdicts_in(storage_, detail::rejecting_note)};
  bool is_stopped_ = false;
  bool is_turn_due_ = false;
  std::uint64_t era_floor_ = 0;      // the highest of any replica
  adapters::byte_buffer responses_;  // always empty: the groups share its room
  std::vector<std::unique_ptr<shard_replica>> slots_;
  std::vector<group_id> progressed_;
  std::vector<group_id> changed_;
  runtime::group_host<shard_replica> host_;
  snapshot_transfers transfers_;
  group_outbox outbox_;
  event_digest events_;
  std::uint64_t messages_ = 0;
  std::uint64_t batches_ = 0;
  std::uint64_t overflows_ = 0;
  std::uint64_t follower_reads_ = 0;
  alarm_queue::alarm turn_{node_, [this] { turn(); }};
  alarm_queue::alarm report_{
      node_, [this] { events_.flush([this](std::string const& line) { port_.report(line); }); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
