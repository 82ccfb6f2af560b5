// SPDX-License-Identifier: BSL-1.0
// One replica in a `group_host`.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/snapshot.hpp"
#include "synod/replica/replica.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/alarm_filter.hpp"
#include "synod/runtime/node/catch_up_watch.hpp"
#include "synod/runtime/node/cluster_clock.hpp"
#include "synod/runtime/node/commit_watch.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/runtime/node/group_host.hpp"
#include "synod/runtime/node/leadership_yield.hpp"
#include "synod/runtime/node/rejection_vote.hpp"
#include "synod/runtime/node/snapshot_buffer.hpp"
#include "synod/runtime/node/snapshot_streams.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Machine` is a `sessions`, and `Core` has Raft's messages. `Self` connects the replica to its
/// node, and defines:
///
/// | function                                  | purpose                                        |
/// |-------------------------------------------|------------------------------------------------|
/// | `transmit(to, message or request, bytes)` | sends to a member                              |
/// | `on_answer`                               | as for the handler of a `replica`              |
/// | `now`, `on_progress`                      | the clock; a worker has changed the replica    |
/// | `make_hasher`, `make_worker(target)`      | work in the background; the worker may be null |
/// | `peers`, `has_peers`, `send_check`        | the state check's messages                     |
/// | `clock`, `may_log_dates`                  | a `cluster_clock`; whether all nodes read them |
/// | `knows_state_check`, `has_replica_on`     | see `state_check` and `group_space`            |
///
/// It may also hide the public members that are marked as defaults.
template <class Self, class Core, class Machine>
class hosted_group {
  static constexpr bool may_be_on_disk = runtime::may_be_on_disk<Machine>;

  struct sender {
    Self* group;
    bool send(node_id to, typename Core::message const& message, payload entries) noexcept {
      if (message.type == raft::message_type::snapshot)
        return group->send_chunks(to, message, entries);
      if (group->waits_in_vain(to)) return false;
      if (message.type == raft::message_type::append && group->awaits_compaction(to, message))
        return false;
      if (message.type == raft::message_type::append_reply && group->is_lagging()) {
        auto marked = message;
        marked.total = 1;
        return group->transmit(to, marked, entries);
      }
      return group->transmit(to, message, entries);
    }
    bool send(node_id to, forwarded_request const& what,
              std::span<std::byte const> bytes) noexcept {
      return group->transmit(to, what, bytes);
    }
  };
  struct events {
    using snapshot_loader = snapshot_buffer;
    Self& group;
    void on_answer(ticket id, answer const& what) noexcept {
      if (group.host != nullptr) group.host->space.on_answer(id);
      if (group.host != nullptr && what.what == outcome::response)
        group.served_at = group.host->budget.last_step_end();
      group.on_answer(id, what);
    }
    void stepped(Core const& core) noexcept { group.on_stepped(core); }
    void applied(log_index index, std::span<std::byte const> command,
                 Machine const& state) noexcept {
      duration in_database;
      if constexpr (may_be_on_disk) {
        if (group.disk) in_database = group.disk->applied(index, command.size(), state);
      }
      if (!command.empty() && command.front() != marker_verb) {
        group.check.applied(command, state);
      } else if (auto const token = marker_token(command); token && group.host != nullptr) {
        group.host->check.reached(group, index, *token, state);
      }
      if (group.host != nullptr && !command.empty()) {
        group.served_at = group.host->budget.last_step_end();
        group.host->on_applied(group.id(), index, in_database);
      }
      if (group.has_alarm) group.applied_under_alarm(command);
      group.on_applied(index, command, state);
    }
    void restored(log_index index, Machine const& state) noexcept {
      auto const held = group.log().snapshot();
      group.check.restored(held ? held->bytes : 0);
      group.on_restored(index, state);
    }
    turn_budget* budget() const noexcept {
      return group.host != nullptr ? &group.host->budget : nullptr;
    }
    instant lease_clock() const noexcept { return group.lease_clock(); }
    synod::detail::date_use synod_date_use() const noexcept { return group.features_.dates; }
    std::optional<std::uint64_t> synod_date(instant now) const noexcept {
      if (!group.replica_) return 0;  // it is recovering
      if (!group.may_log_dates()) return std::nullopt;
      std::size_t voters = 0;
      for (group_member const& each : group.replica().core().observe().in_force.who.members)
        voters += each.votes() ? 1 : 0;
      return group.clock().unix_ms(now, voters);
    }
    runtime::disk_state* synod_database() const noexcept
      requires may_be_on_disk
    {
      return group.disk.get();
    }
    synod::detail::received_prefix partial_snapshot() const noexcept {
      return group.partial_snapshot_;
    }
    log_index synod_apply_limit(log_index applied) const noexcept {
      return group.rejections.limit(applied, group.log());
    }
    bool synod_blocks(payload entries) const noexcept {
      return group.has_alarm && runtime::is_blocked_by_alarm(group, entries);
    }
    bool synod_blocks(std::span<std::byte const> query) const noexcept {
      return group.has_alarm && !group.serves_under_alarm(query);
    }
    bool synod_withholds_response() const noexcept { return group.withholds_response_; }
    bool holds_proposals() const noexcept {
      if (group.disk != nullptr) return group.disk->holds_proposals();
      return group.host != nullptr && group.has_quota() && group.host->space.holds_proposals(group);
    }
    result<log_index> resume_from_disk(Machine& state) const
      requires may_be_on_disk
    {
      if (!group.disk) return log_index{};
      return group.disk->resume(state, group.log(), group.max_held_bytes_, group.response_bytes_);
    }
    bool may_campaign(Core const& core) const noexcept {
      return !(group.is_lagging() && group.yield_.skips_election(group.now())) &&
             group.may_campaign(core);
    }
  };

 public:
  using replica_type = synod::replica<Core, sender, Machine, events>;
  using state_type = std::remove_cvref_t<decltype(std::declval<Machine const&>().inner())>;
  using log_type = typename Core::storage;
  static constexpr bool takes_snapshots = replica_type::takes_snapshots;

  hosted_group(hosted_group const&) = delete;
  hosted_group& operator=(hosted_group const&) = delete;

  // For the host.
  group_host<Self>* host = nullptr;
  instant timer = group_timers::never;
  instant served_at;  ///< when it last used the budget
  instant review_at;
  std::uint64_t unreviewed_bytes = 0;
  bool is_touched = false;
  bool is_busy = false;
  bool has_alarm = false;  ///< the states differ, and none has a majority
  log_usage logged;
  space_usage space;
  memory_usage memory;
  check_status<state_type> check;
  rejection_vote rejections;
  std::shared_ptr<runtime::disk_state> disk;  ///< null for a machine in memory

  group_id id() const noexcept { return id_; }
  replica_type& replica() noexcept { return *replica_; }
  replica_type const& replica() const noexcept { return *replica_; }
  log_type& log() noexcept { return store_; }
  log_type const& log() const noexcept { return store_; }
  /// Otherwise it takes no snapshots, and its log is never compacted.
  bool is_saveable() const noexcept { return features_.is_saveable; }
  bool uses_dates() const noexcept { return features_.dates != synod::detail::date_use::none; }
  bool leads() const noexcept { return replica_->core().leadership().leads; }
  std::optional<node_id> leader() const noexcept { return replica_->core().leadership().leader; }
  /// 0 unless this replica leads.
  std::uint64_t uncommitted_entries() const noexcept {
    if (!replica_ || !leads()) return 0;
    auto const& state = replica_->core().observe();
    return state.log.last().index.value - state.commit.value;
  }
  /// For reports. The log does not record idle time, so this adds the local time that has passed
  /// since the replicated time last moved.
  instant estimated_time(instant now) const noexcept {
    if (!last_time_) return replica_->machine().now();
    return last_time_->replicated + (std::max(now, last_time_->local) - last_time_->local);
  }
  /// Such a replica is not promoted, and leads only until another can.
  bool is_lagging() const noexcept {
    if (!replica_) return false;
    return catch_up_.is_lagging(*replica_) || (disk && disk->is_stalled());
  }
  void set_alarm(bool is_raised, instant now) noexcept {
    has_alarm = is_raised;
    withholds_response_ = false;
    resume(now);
  }
  /// The replica looks again at its held queries, and at what it may apply.
  void resume(instant now) noexcept {
    replica_->synod_resume(now);
    self().on_progress();
  }
  /// In place of `transmit`, for a chunk of a snapshot.
  bool send_chunks(node_id to, auto const& request, payload bytes) noexcept {
    auto const send = [&](auto const& chunk, payload part) {
      return self().transmit(to, chunk, part);
    };
    link_lanes const* const link = self().link_to(to);
    if (disk && link == nullptr) return false;
    if (disk && !disk->request_full_snapshot()) return awaits_full_snapshot_.insert(to), false;
    if (disk) {  // that request may have read the log, which ends the life of `bytes`
      auto const read = store_.read_snapshot(raft::chunk_in(request));
      if (!read) return false;
      bytes = {*read, 0};
      disk->on_chunk(raft::chunk_in(request));
    }
    if (link != nullptr && host != nullptr && host->groups.size() == 1)
      host->space.memory.on_chunk(raft::chunk_in(request), self().now());
    if (link == nullptr || !link->is_paced()) return send(request, bytes);
    streams_.send(to, request, bytes, *link, store_, send);
    return true;
  }
  /// One framed entry, which is lost unless this replica leads.
  void propose_unanswered(std::span<std::byte const> entry, instant now) noexcept {
    replica_->propose(payload{entry, 1}, now);
  }
  /// Null if snapshots are taken in place.
  snapshot_worker* worker() {
    if constexpr (takes_snapshots) {
      if (!is_saveable()) return nullptr;
      if (!target_) target_ = std::make_unique<worker_target>(self());
      if constexpr (may_be_on_disk) {
        auto const make_inner = [this](auto& target) { return self().make_worker(target); };
        if (!worker_ && disk) worker_ = disk->make_worker(*target_, make_inner);
      }
      if (!worker_) worker_ = self().make_worker(*target_);
    }
    return worker_.get();
  }

  /// Sets `space.measured_bytes`, now or later. Returns whether the worker is busy.
  bool measure_state() {
    snapshot_worker* const background = replica_->saves_in_place() ? nullptr : worker();
    if (background != nullptr && background->is_busy()) return true;
    measures_at_ = replica_->applied();
    if constexpr (std::same_as<state_type, runtime::any_machine>) {
      // A few thousand elements are quick to count, however long their strings are.
      Machine const& state = replica_->machine();
      synod::detail::overhead_count few{.budget = 0};
      if (!disk && features_.is_typed && state.open_sessions() < 256 &&
          state.inner().synod_memory_overhead(few) < space_rules::mib &&
          state.inner().saves_within(space.next_snapshot() + 2 * space_rules::mib)) {
        std::vector<std::byte> own;
        Machine::history_access::save_own(state, own);
        return note_size(frame_overhead + own.size() + state.inner().saved_size()), false;
      }
    }
    if (background == nullptr) return note_size(snapshot_of(replica_->machine()).size()), false;
    background->begin_snapshot();
    if (!background->is_busy()) measures_at_.reset();
    return background->is_busy();
  }

  /// A follower whose database is far behind drops appends, as one with a hung disk does. During a
  /// load it takes them, since the leader might not keep them for so long, unless the load has
  /// stalled or memory is limited. `weight`: see `node_driver`.
  bool lacks_room_for(auto const& message, std::uint64_t weight) const noexcept {
    if (!disk || !replica_ || message.type != raft::message_type::append) return false;
    log_index first = next(replica_->applied());
    if (disk->is_stalled() || (host != nullptr && host->settings.memory_bytes != 0))
      first = std::max(first, next(store_.base().index));
    log_index const commit = replica_->core().commit();
    return first <= commit && store_.run_at(first) && store_.run_at(commit) &&
           weight * store_.bytes_of(first, commit) >
               std::max(max_held_bytes_, 16 * space_rules::mib);
  }

  // --- defaults ---

  static constexpr bool keeps_log_in_memory = false;
  /// Its commands have IDs, and its nodes announce their versions.
  bool is_typed() const noexcept { return features_.is_typed; }
  /// Of a command or query for the machine.
  static bool serves_under_alarm(std::span<std::byte const>) noexcept { return false; }
  static node_id node_of(node_id member) noexcept { return member; }
  static bool has_quota() noexcept { return true; }
  static synod::detail::date_use date_use_of(Machine const& initial) noexcept {
    return synod::detail::features_of(initial).dates;
  }
  /// Null unless the member is connected.
  static link_lanes const* link_to(node_id) noexcept { return nullptr; }
  static bool may_campaign(Core const&) noexcept { return true; }
  static void on_stepped(Core const&) noexcept {}
  static void on_applied(log_index, std::span<std::byte const>, Machine const&) noexcept {}
  static void on_restored(log_index, Machine const&) noexcept {}
  instant lease_clock() const noexcept { return static_cast<Self const&>(*this).now(); }
  std::optional<instant> next_deadline() const noexcept {
    std::optional<instant> due = replica_->next_deadline();
    if (auto const asks = rejections.next_deadline(); asks && (!due || asks < due)) due = asks;
    std::optional<instant> const of_disk = disk && due ? disk->next_deadline() : std::nullopt;
    return of_disk ? std::min(due, of_disk) : due;
  }
  void on_timer(instant now) noexcept { replica_->poll(now); }
  /// At the end of each turn in which the replica was used.
  void settle(instant now, std::uint64_t spare_disk) noexcept { settle(now, now, spare_disk); }
  void settle(instant now, instant core_time, std::uint64_t spare_disk) noexcept {
    instant const time = replica_->machine().now();
    if (!last_time_ || last_time_->replicated != time) last_time_ = time_change{time, now};
    catch_up_.set_spare_disk(spare_disk);
    catch_up_.turn(*replica_, now, core_time);
    if (is_lagging()) {
      yield_.turn(*replica_, host->settings.election_timeout, self().now());
    } else {
      yield_ = {};
    }
    commits_.turn(*replica_, now, core_time);
    if (!rejections.is_idle()) rejections.turn(self(), now);
    if constexpr (may_be_on_disk) {
      if (!disk) return;
      error const failure = disk->settle(now);
      if (failure.code != errc::ok) {
        rejections.on_failure(self(), failure);
        return replica_->stop(failure, now);
      }
      send_full_snapshots();
      disk->set_open_transfer(spare_disk != 0 && has_open_transfer());
      if (disk->take_need_for_entry()) propose_unanswered(framed_marker(0), now);
    }
  }
  /// Of the applied entries.
  std::uint64_t log_bytes() const noexcept {
    log_index const base = store_.base().index;
    return base < replica_->applied() ? store_.bytes_of(next(base), replica_->applied()) : 0;
  }
  /// The last entry that may be dropped when space is short.
  log_index needed_by_none() const noexcept { return replica_->applied(); }

 protected:
  /// The log outlives the group.
  hosted_group(group_id id, log_type& store) noexcept : id_(id), store_(store) {}
  ~hosted_group() = default;

  error start_replica(typename Core::options const& core, replica_options options, Machine initial,
                      instant now) {
    features_ = synod::detail::features_of(initial);
    features_.dates = self().date_use_of(initial);
    if (auto* const database = runtime::disk_of(initial)) {
      disk = database->shared_from_this();
      options.snapshot_in_place_bytes = 0;
      // The log is in memory, and the state may be far larger than that.
      if (options.catch_up_bytes == 0) options.catch_up_bytes = std::uint64_t{256} << 20;
      max_held_bytes_ = options.catch_up_bytes;
      response_bytes_ = options.max_response_bytes;
      disk->needs_view = [this](std::span<std::byte const> entry) {
        auto const token = marker_token(entry);
        return token && host != nullptr && host->check.expects(id_, *token);
      };
    }
    if constexpr (requires { store_.wide().resume_snapshot(); }) {
      partial_snapshot_ = store_.wide().resume_snapshot();
    }
    events_.emplace(events{self()});
    auto started =
        replica_type::start(core, store_, {&self()}, std::move(initial), *events_, now, options);
    if (!started) return started.error();
    replica_.emplace(std::move(started).value());
    return {};
  }
  /// Ends threads and child processes, and waits for them.
  void end_background_work() noexcept {
    if (disk) disk->cancel_work();
    worker_.reset();
    check.hasher.reset();
  }

  std::optional<replica_type> replica_;
  catch_up_watch catch_up_;

 private:
  /// The replicated time, and the local time at which it took that value.
  struct time_change {
    instant replicated;
    instant local;
  };

  class worker_target final : public snapshot_target<Machine> {
   public:
    explicit worker_target(Self& group) noexcept : group_(group) {}

    Machine const& machine() const override { return group_.replica().machine(); }
    bool snapshot_due() const override { return group_.replica().snapshot_due(); }
    bool snapshot_needs_retry() const override { return group_.replica().snapshot_needs_retry(); }
    bool begin_snapshot() override {
      return group_.measures_at_ || group_.replica().begin_snapshot();
    }
    bool add_to_snapshot(std::span<std::byte const> bytes, std::uint64_t total) override {
      group_.on_progress();
      if (group_.measures_at_) return group_.note_size(total), false;
      return group_.replica().add_to_snapshot(bytes, total);
    }
    void give_up_snapshot() override {
      group_.measures_at_.reset();
      group_.replica().give_up_snapshot();
    }
    std::size_t unwritten_snapshot_parts() const override {
      return group_.log().unwritten_snapshot_parts();
    }
    std::optional<synod::detail::wide_snapshot_info> snapshot_to_restore() const override {
      return group_.replica().snapshot_to_restore();
    }
    std::optional<std::span<std::byte const>> read_snapshot(
        snapshot_chunk const& part) const override {
      return group_.log().read_snapshot(part);
    }
    result<Machine> install_machine(result<Machine> saved,
                                    synod::detail::wide_snapshot_info const& info) override {
      group_.on_progress();
      return group_.replica().install_machine(std::move(saved), info, group_.now());
    }
    void give_up_restore() override { group_.replica().give_up_restore(); }

   private:
    Self& group_;
  };

  Self& self() noexcept { return static_cast<Self&>(*this); }

  /// No command prompts a check any more, but other members may form a majority.
  SYNOD_NOINLINE void applied_under_alarm(std::span<std::byte const> entry) noexcept {
    withholds_response_ = runtime::is_blocked_by_alarm(self(), entry);
    if (entry.empty()) check.is_unchecked = true;
  }
  void note_size(std::uint64_t bytes) noexcept {
    space.measured_index = *std::exchange(measures_at_, std::nullopt);
    space.measured_bytes = bytes;
  }

  /// A new member must get a snapshot instead of entries that it would replay differently, even
  /// while that snapshot is still being saved.
  bool awaits_compaction(node_id to, auto const& append) const noexcept {
    auto const& state = replica_->core().observe();
    if (state.all_vote || append.count == 0 || !replica_->settings().logs_initial_state ||
        !is_saveable())
      return false;
    log_index const last = Machine::history_access::last_unrepeatable(replica_->machine());
    return append.position.index < last && !raft::votes_in(state.in_force.who, to);
  }
  /// Such a follower gets no heartbeats. If commits need it, another leader must serve it.
  bool waits_in_vain(node_id follower) const noexcept {
    return disk && awaits_full_snapshot_.contains(follower) && leads() && disk->is_full_overdue();
  }
  bool has_open_transfer() const noexcept {
    auto const& state = replica_->core().observe();
    for (std::size_t place = 0; leads() && place < state.member_count(); ++place) {
      auto const& peer = state.peers[place];
      if (peer.state == replication_state::snapshot && peer.snapshot_offset() != 0) return true;
    }
    return false;
  }
  /// As soon as there is one. By the core's next attempt, a stub may have replaced it.
  void send_full_snapshots() noexcept {
    if (!leads()) awaits_full_snapshot_.clear();
    if (awaits_full_snapshot_.empty() || !disk->request_full_snapshot()) return;
    auto const whole = store_.snapshot();
    snapshot_chunk const first = raft::chunk_at(0, *whole, replica_->settings().max_batch_bytes);
    typename Core::message request;
    request.type = raft::message_type::snapshot;
    request.term = replica_->core().leadership().ballot;
    request.position = first.at;
    request.count = first.count;
    request.total = first.total;
    request.who = whole->who;
    for (node_id const to : std::exchange(awaits_full_snapshot_, {})) send_chunks(to, request, {});
  }

  group_id id_;
  synod::detail::machine_features features_;  // of the replica's machine, also during its recovery
  bool withholds_response_ = false;           // to the entry that was applied last
  std::optional<time_change> last_time_;
  std::uint64_t max_held_bytes_ = 0;
  std::size_t response_bytes_ = 0;
  synod::detail::received_prefix partial_snapshot_;  // at startup
  log_type& store_;
  std::optional<events> events_;
  snapshot_streams streams_;
  std::set<node_id> awaits_full_snapshot_;
  std::optional<log_index> measures_at_;
  leadership_yield yield_;
  commit_watch commits_;
  std::unique_ptr<snapshot_target<Machine>> target_;
  std::unique_ptr<snapshot_worker> worker_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
