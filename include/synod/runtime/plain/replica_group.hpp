// SPDX-License-Identifier: BSL-1.0
// One node's part of a service, without I/O: startup, calls, versions and readiness.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/access_rules.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/fence_error.hpp"
#include "synod/runtime/node/rejection_ledger.hpp"
#include "synod/runtime/plain/cluster_member.hpp"
#include "synod/runtime/plain/command_admission.hpp"
#include "synod/runtime/plain/group_turn.hpp"
#include "synod/runtime/plain/querying_member.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/runtime/plain/stored_plan.hpp"
#include "synod/runtime/plain/wide_log.hpp"
#include "synod/service/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The driver's side of a `replica_group`.
class group_observer {
 public:
  /// The outcome of a request. Pass those of the group's `outstanding_calls` on to them.
  virtual void on_answer(ticket id, answer const& what) noexcept = 0;
  /// `replica_group::serve` is due.
  virtual void on_activity() noexcept = 0;
  /// Called once. End and close the member after the current event.
  virtual void on_failure(std::string const& why, failure_kind kind) = 0;
  virtual void report(report_level level, std::string_view what) const = 0;

 protected:
  ~group_observer() = default;
};

/// `Machine` works on bytes, and `Core` is a log protocol on `any_log`. `Member` is
/// `cluster_member`, or a driver's class derived from it. To start, call `make_machine`, `open` and
/// `start`; they and the constructor throw `service_error`.
template <class Machine, class Core,
          template <class, class, log_protocol> class Member = cluster_member>
class replica_group {
  struct member_events {
    replica_group& group;

    void on_answer(ticket id, answer const& what) noexcept {
      if (what.what == outcome::refused)
        group.node_.space().on_answer(id);  // perhaps not by the replica
      group.observer_.on_answer(id, what);
    }
    void happened() noexcept { group.observer_.on_activity(); }
    void on_final_refusal(adapters::peer_refusal const& why) noexcept { group.refused(why); }
  };

 public:
  using sessions = machine::sessions<Machine>;
  using core_type = typename runtime::widened<Core>::type;
  using member_type = querying_member<Member<sessions, member_events, core_type>,
                                      cluster_member<sessions, member_events, core_type>>;

  /// `host` is the member's first argument. It, `calls` and `observer` outlive the group.
  replica_group(auto& host, service_options options, service_tuning tuning,
                outstanding_calls& calls, group_observer& observer,
                std::shared_ptr<adapters::encryption> tls = {})
      : options_(fitted_to_memory(std::move(options))),
        tuning_(std::move(tuning)),
        nodes_(runtime::check(options_)),
        calls_(calls),
        observer_(observer),
        node_(host, node_options(std::move(tls)), events_) {
    node_.set_space_limits(options_.quota_bytes, options_.disk_reserve_bytes);
    node_.settings().memory_bytes = options_.memory_bytes;
    node_.settings().has_disk = has_disk();
    node_.admission = &admission_;
  }

  sessions make_machine(Machine initial) const {
    machine::session_limits limits = tuning_.limits;
    limits.max_reply_bytes =
        memory_plan{options_.memory_bytes}.kept_response_bytes(limits.max_reply_bytes, 1);
    auto made = sessions::make(limits, std::move(initial));
    if (!made) refuse("limits", made.error().what);
    sessions::history_access::replay_as_service(*made);
    check_tuning();
    if (runtime::disk_of(*made) && !has_disk())
      refuse("data", "a state machine on disk needs a data directory for its log");
    return std::move(made).value();
  }
  /// Tells which commands of a typed machine are `allowed_when_full`. `types` outlives the group.
  void set_call_types(std::span<synod::detail::call_type const> types) noexcept {
    admission_.set_call_types(types);
  }
  /// Bootstraps an empty log, or checks an existing one. `directory` is for messages.
  void open(any_log log, std::string const& directory = {}) {
    if (synod::detail::has_note(log, synod::detail::pending_plan_note)) {
      if (auto const why =
              execute_stored_plan(log, *find_node(nodes_, self()), node_.random_bits()))
        refuse(log_option(), *why, failure_kind::data);
      inform("executed the recovery plan: this node is now a cluster of one");
    }
    auto const founded = node_.open(std::move(log));
    if (!founded) refuse(log_option(), node_.in_words(founded.error()), failure_kind::data);
    if (!has_disk()) {
      inform("no data directory: all state is lost when this node exits");
    } else if (*founded) {
      inform("created a new, empty log" + (directory.empty() ? "" : " in " + directory));
    } else if (members_in(node_.log()).empty()) {
      inform("requesting to join the cluster");
    }
    std::string const held = members_in(node_.log());
    if (tells_nodes(node_.log()) || held == adapters::list_of(nodes_)) return;
    if (SYNOD_MUTANT(newcomers_start_once, is_catching_up(), false)) return;
    refuse("peers",
           "they name nodes " + adapters::list_of(nodes_) + "; this node's log has nodes " + held +
               (is_unused(node_.log()) ? ". It has no entries yet: remove its directory"
                                       : ". To change them, call `change_nodes` while it runs"));
  }
  /// Recovers and listens. `serve` is due afterwards.
  void start(sessions initial) {
    memory_plan plan{runtime::disk_of(initial) ? 0 : options_.memory_bytes};
    plan.fit("`quota_bytes`", options_.quota_bytes, false, memory_plan::state);
    std::string const last_size = node_.log().note(memory_plan::size_note).value_or("");
    if (auto const held = node_.log().snapshot()) plan.fit_stored(held->bytes, last_size);
    if (auto const failed = plan.failure()) throw service_error{*failed};
    if (auto const held = node_.log().snapshot(); held && held->bytes >> 20 != 0) {
      inform("loading a snapshot of " + std::to_string(held->bytes >> 20) + " MiB");
    }
    if (initial.inner().is_typed()) {
      node_.calls = runtime::call_catalog{initial.inner().types()};
      node_.own_calls = &calls_;
      node_.stamps_own_calls = restricts_clients(options_);
      synod::detail::command_scope& scope = sessions::history_access::commands(initial);
      scope.is_checked = true;
      any_log& log = node_.group().log();
      rejections_.emplace(verdicts_in(log, synod::detail::rejected_note),
                          verdicts_in(log, synod::detail::rejecting_note));
      scope.rejected = rejections_->for_machine();
      node_.group().rejections.attach(*rejections_, scope.shard);
    }
    if (error const wrong = node_.start(std::move(initial)); wrong.code != errc::ok) {
      refuse(log_option(), node_.in_words(wrong), failure_kind::data);
    }
    if (last_size != plan.size_text())
      node_.group().log().put_note(memory_plan::size_note, plan.size_text());
    drop_retired_commands();
    turn_.announce(node_, state(), calls_, node_.now());
    admission_.serve();
    if (auto const wrong = node_.listen()) refuse(listen_option(), *wrong, failure_kind::address);
  }

  /// One turn. Call it after `on_activity`, after adding calls, and at their next deadline.
  void serve(instant at) noexcept {
    node_.begin_turn();
    turn_.run(node_, state(), calls_, at);
    node_.end_turn();
    node_.is_running() ? admission_.serve() : calls_.set_gate(nullptr);
    if (awaits_schema()) report_awaited_member();
    if (!node_.is_running() && !std::exchange(has_failed_, true)) {
      observer_.on_failure(node_.in_words(node_->stopped()), node_.stop_kind());
    }
  }
  /// For a remote client, which retries by itself.
  void propose_for_client(ticket id, payload entries, flow_id flow = {}) noexcept {
    if (!has_version()) return observer_.on_answer(id, synod::refused(refusal::full));
    payload const admitted = admission_.admit_remote(
        id, entries, [&](answer const& what) { observer_.on_answer(id, what); });
    if (admitted.entries != 0) node_.propose_admitted(id, admitted, flow);
  }

  member_type& member() noexcept { return node_; }
  member_type const& member() const noexcept { return node_; }
  sessions const& state() const noexcept { return node_->machine(); }
  bool has_failed() const noexcept { return has_failed_; }
  /// All but the figures on connections, which `client_table` has.
  limit_metrics limits() const noexcept { return admission_.metrics(); }
  /// As the member's, but false if the snapshot would not fit on the disk.
  bool take_snapshot() noexcept {
    return node_.space().has_room_for_snapshot(node_.group()) && node_.take_snapshot();
  }
  /// Why `/readyz` fails; empty if it succeeds.
  std::string unready() const {
    if (tuning_.synod_access != nullptr && tuning_.synod_access->blocks_clients())
      return adapters::detail::lacks_rules_text;
    std::string why = node_.group().disk ? node_.group().disk->unready() : "";
    if (why.empty()) why = node_.unready();
    if (!why.empty() || !state().inner().is_typed()) return why;
    if (!turn_.is_announced()) return "announcing its version";
    return wait_text(awaited_member());
  }
  client_calls known_calls() const { return calls_in(state().inner().known_versions()); }
  char const* listen_option() const noexcept {
    return options_.peer_listen.empty() ? "peers" : "peer_listen";
  }
  char const* log_option() const noexcept { return options_.open_log ? "open_log" : "data"; }

 private:
  bool has_disk() const {
    return adapters::detail::is_directory(options_.data) || options_.open_log;
  }

  void inform(std::string_view what) const { observer_.report(report_level::info, what); }

  node_id self() const noexcept { return {options_.id}; }
  replica_host_options node_options(std::shared_ptr<adapters::encryption> tls) const {
    replica_host_options chosen;
    chosen.cluster = options_.cluster;
    chosen.self = self();
    chosen.nodes = nodes_;
    chosen.joins = runtime::joins(options_);
    chosen.bootstrap = options_.bootstrap;
    if (!options_.peer_listen.empty())
      chosen.peer_listen = read_address("peer_listen", options_.peer_listen);
    chosen.state_check_percent = options_.state_check_percent;
    chosen.snapshot_bytes_per_second = options_.snapshot_bytes_per_second;
    chosen.replaces = {options_.replaces};
    chosen.election_timeout = options_.election_timeout;
    chosen.heartbeat = tuning_.heartbeat;
    if (chosen.heartbeat == duration{})
      chosen.heartbeat = duration{options_.election_timeout.ns / 10};
    if (tuning_.about.size() <= adapters::max_peer_text) chosen.about = tuning_.about;
    chosen.platform = tuning_.platform;
    chosen.access = tuning_.synod_access;
    chosen.tls = std::move(tls);
    chosen.replica.max_batch_bytes =
        std::max(tuning_.max_call_bytes, outstanding_calls::batch_bytes) + service_tuning::overhead;
    chosen.replica.answer_timeout = tuning_.answer_timeout;
    chosen.replica.read_lease = options_.read_lease;
    // The first answer has a response that is too long to be kept.
    chosen.least_response_bytes =
        encoded_size(machine::session_response{}) + tuning_.limits.max_reply_bytes;
    chosen.replica.reports_indexes = true;
    chosen.replica.keep_entries = tuning_.keep_entries;
    chosen.replica.catch_up_bytes = tuning_.catch_up_bytes;
    chosen.replica.broadcasts_commits = tuning_.broadcasts_commits;
    memory_plan const plan{options_.memory_bytes};
    if (options_.memory_bytes != 0 && tuning_.catch_up_bytes == 0)
      chosen.replica.catch_up_bytes = plan.limit(memory_plan::logs);
    chosen.replica.max_waiting_bytes =
        plan.lowered(chosen.replica.max_waiting_bytes, memory_plan::waiting_calls);
    chosen.replica.max_keyed_bytes = options_.max_keyed_bytes;
    chosen.replica.snapshot_entries = options_.snapshot_entries;
    chosen.replica.batching = has_disk();  // memory needs no time
    chosen.reports = [this](report_level level, std::string_view what) {
      observer_.report(level, what);
    };
    return chosen;
  }

  void check_tuning() const {
    constexpr std::uint32_t widest = machine::session_client::max_window;
    std::uint32_t const window = std::min(tuning_.limits.max_outstanding, widest);
    if (tuning_.sessions.window == 0 || tuning_.sessions.window > window)
      refuse("sessions", "the window must be between 1 and 64, and at most `max_outstanding`");
    if (tuning_.platform.size() > max_platform_bytes)
      refuse("platform", "has more than 24 characters");
    if (tuning_.sessions.pool_size == 0) refuse("sessions", "`pool_size` is zero");
    if (tuning_.limits.max_timeout < call_session_timeout)
      refuse("limits", "`max_timeout` is less than a minute");
    if (tuning_.max_call_bytes > adapters::peer_options{}.max_frame_bytes / 2)
      refuse("max_call_bytes", "is more than 2 MiB");
    if (!options_.clients.empty() &&
        (window < widest || tuning_.max_call_bytes < call_limits{}.max_call_bytes)) {
      refuse("clients", "they need a `max_outstanding` of 64, and `max_call_bytes` of 1 MiB");
    }
  }
  /// Whether this node joins, and has not come to the entry that names it.
  bool is_catching_up() const {
    auto const last = node_.log().wide().configuration_before({max_index});
    return runtime::joins(options_) && last &&
           (last->who.find(self()) == nullptr || node_.has_joined());
  }
  /// A new node with another list than a service that runs, or with a number that is taken, stops:
  /// with its majority it might found a second one. So does one on an old copy of its directory.
  void refused(adapters::peer_refusal const& why) {
    if (std::exchange(has_failed_, true)) return;
    service_error const failure = fence_error(why, !is_unused(node_.log()));
    observer_.on_failure(failure.what(), failure.kind);
  }

  bool has_version() const noexcept {
    return !state().inner().is_typed() || state().inner().has_agreed();
  }
  bool awaits_schema() const noexcept {
    return node_.is_running() && node_.awaits_schema() && turn_.is_announced();
  }
  /// The first member that commands wait for; 0 if there is none.
  node_id awaited_member() const noexcept {
    if (!awaits_schema()) return {};
    for (adapters::peer_location const& member : node_.nodes()) {
      bool has_announced = member.node == self();
      for (auto const& each : state().inner().agreed().heard)
        has_announced |= each.node == member.node && synod::detail::schema_of(each.known);
      if (!has_announced) return member.node;
    }
    return {};
  }
  static std::string wait_text(node_id awaited) {
    if (awaited == node_id{}) return {};
    return "commands wait for node " + std::to_string(awaited.value) +
           ", because the stored format changes once all nodes have started; start or remove that "
           "node";
  }
  void report_awaited_member() {
    node_id const awaited = awaited_member();
    if (awaited != node_id{} && std::exchange(reported_as_awaited_, awaited) != awaited)
      inform(wait_text(awaited));
  }
  /// A newcomer that has this program could not execute them. Only at the first start after a call
  /// was retired: followers that are behind get a snapshot then.
  void drop_retired_commands() {
    std::size_t retired = 0;
    for (auto const& list : known_calls()) {
      for (struct_layout const& call : list) retired += call.is_retired;
    }
    if (SYNOD_MUTANT(newcomers_get_retired_calls, true, false)) node_.compact_for(retired);
  }

  service_options options_;
  service_tuning tuning_;
  std::vector<adapters::peer_location> nodes_;
  outstanding_calls& calls_;
  group_observer& observer_;
  std::optional<rejection_ledger> rejections_;  // of a typed machine
  member_events events_{*this};
  member_type node_;
  command_admission<typename member_type::group_type> admission_{node_.group(), node_.space(),
                                                                 calls_, options_.max_sessions};
  group_turn turn_{self(), seconds(1)};
  bool has_failed_ = false;
  node_id reported_as_awaited_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
