// SPDX-License-Identifier: BSL-1.0
// Puts a plain node together, for every state machine and every core: its group, its peers, the
// requests of its callers and clients, and its status. It does no I/O.
#pragma once

#include <algorithm>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/plain_clients.hpp"
#include "synod/runtime/plain/plain_node_base.hpp"
#include "synod/runtime/plain/plain_startup.hpp"
#include "synod/service/detail/metrics_writer.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// An event reaches one part, which ends it with a `turn`, now or after a `poll`.
class plain_node final : public plain_node_base, private turn_trigger {
 public:
  plain_node(plain_environment environment, node_settings settings, plain_setup setup)
      : plain_node_base(environment.node, setup.calls, limits_of(settings)),
        env_(std::move(environment)),
        settings_(std::move(settings)),
        setup_(std::move(setup)),
        group_(settings_, env_.node.alarms.driver(), env_.workers, std::move(setup_.log), *this),
        peers_(settings_, setup_.core, env_.node.alarms, group_, *this),
        requests_(settings_, group_, peers_, calls_, setup_.calls),
        status_(settings_, env_.node.tls, group_, peers_, requests_) {
    if (env_.backups) backups_ = env_.backups(*this, calls_);
    group_.respond = [this](ticket id, answer const& what) {
      if (!is_client_ticket(id)) return calls_.on_answer(id, what);
      if (clients_) clients_->table().on_answer(id, what);
    };
    peers_.on_fenced = [this](service_error const& why) { fail(why); };
    peers_.on_finalize = [this] { requests_.finalize_upgrade(), poll_soon(); };
  }

  void turn() noexcept override {
    if (!begin_turn()) return;                                 // takes the calls of other threads
    while (std::optional<instant> const at = begin_round()) {  // and those of the `loop_caller`
      if (takes_turns()) peers_.agree(now());
      if (takes_turns()) group_.services().begin_turn(now());
      if (takes_turns()) group_.watch_history(is_ready_, peers_.reports());
      requests_.send_own_calls(*at);
      if (takes_turns()) {
        instant const end = now();
        peers_.change_members(end);
        peers_.report_news();
        peers_.exchange_clock(end);
        requests_.report_upgrade(end);
        group_.end_turn(end);
        peers_.exchange_space(end);
        schedule_poll(end);
      }
      requests_.end_turn();
      if (!group_.is_running() && !failure_) fail(group_.failure());
      if (clients_ && group_.is_running()) clients_->announce_identity();
    }
    publish_metrics(current_metrics());
    if (!group_.hands_over()) allow_stop();
    end_turn();  // schedules the callbacks of finished calls, and their time-outs
    if (env_.after_turn) env_.after_turn();
  }

  // --- node ---

  void start() override {
    any_log& log = group_.log();
    cluster_history history = prepare_log(settings_, setup_.core.name, group_,
                                          env_.node.alarms.driver(), setup_.directory);
    bool const is_on_disk = disk_of(setup_.initial) != nullptr;
    std::string const memory_size = check_memory(settings_, log, is_on_disk);
    std::uint32_t const version =
        std::min(protocol_version, setup_.initial.limits().known_protocol);
    error failed = peers_.open_members();
    if (failed.code == errc::ok) failed = group_.start(setup_.core, std::move(setup_.initial));
    if (failed.code != errc::ok) refuse_log(settings_, group_.in_words(failed));
    peers_.resume_members();
    if (!log.note(protocol_note)) log.put_note(protocol_note, setup_.core.name);
    group_.join_host();
    if (log.note(memory_plan::size_note).value_or("") != memory_size)
      log.put_note(memory_plan::size_note, memory_size);
    requests_.start();
    if (maybe_error const wrong = peers_.listen(std::move(history), version, env_.node.tls.peers))
      refuse(settings_.listen_option(), wrong->what(), failure_kind::address);
    if (settings_.client_address) {
      clients_.emplace(
          settings_, *settings_.client_address, env_.node,
          plain_clients::sources{group_, requests_, status_, *this, setup_.calls, backups_.get()});
    }
    turn_soon();
  }
  void prepare_to_stop(std::function<void()> const& ready) override {
    group_.log_time();
    group_.hand_over({});
    if (!group_.hands_over()) return ready();
    ready_to_stop_ = ready;
    turn();
  }
  void send_now() override { turn_unless_in_caller(); }
  void stop() override {
    close_inbox();
    allow_stop();
    if (clients_) clients_->table().stop();
    group_.stop();
    peers_.stop();
    poll_.cancel();
    publish_stop();
    end_calls(failure_);
  }
  std::exception_ptr notify_callers() override { return deliver_last_outcomes(); }
  /// After the snapshot, the next start has less to do, and may be of a program that has retired
  /// calls in the log.
  void close() override {
    if (is_stopped() && !failure_ && adapters::detail::is_directory(settings_.data) &&
        group_.take_snapshot())
      peers_.reports().info("shutting down: writing a snapshot");
    group_.close();
  }
  void on_storage_progress() override { poll_soon(); }

  maybe_error const& failure() const override { return failure_; }
  std::string unready() const override { return status_.unready(); }
  std::string prometheus_text() const override {
    detail::metrics_writer own;
    own.add("backups", "Backups that this node keeps for a download.",
            backups_ && backups_->holds_download() ? 1 : 0);
    auto const members = status_.summary().members;
    write_nodes(own, members.size(), down_among(members));
    write_readiness(own, unready());
    own.add("uncommitted_entries", "Entries that this leader has not committed; 0 on a follower.",
            group_.uncommitted_entries());
    own.add("sealed", "Whether a final backup has sealed the cluster.",
            plain_state::history_access::of(group_.state()).is_sealed ? 1 : 0);
    write_upgrade(own, requests_.upgrade(), settings_.id);
    return synod::to_text(current_metrics()) + own.take();
  }
  detail::status_report status() const override { return status_.tables(); }
  char const* broken_invariant() const override {
    if (!peers_.is_open() && poll_.is_set()) return "node: it polls after its stop";
    if (peers_.is_open() && !group_.is_running() && !failure_)
      return "node: it hides that its replica has stopped";
    if (takes_turns() && !poll_.is_set()) return "node: nothing will poll its replica";
    if (ready_to_stop_ && !group_.hands_over()) return "node: its stop waits for no transfer";
    for (char const* const broken : {broken_call_invariant(), group_.broken_invariant(),
                                     peers_.broken_invariant(), requests_.broken_invariant()}) {
      if (broken != nullptr) return broken;
    }
    return nullptr;
  }

  // --- service_node ---

  service_metrics current_metrics() const override {
    service_metrics all = status_.metrics();
    all.calls = waiting_calls();
    add_call_metrics(all.load);
    if (clients_) clients_->add_metrics(all);
    return all;
  }
  plain_state const& state() const noexcept override { return group_.state(); }
  any_log const& log() const noexcept override { return group_.log(); }
  any_core const& core() const noexcept override { return group_.core(); }
  std::uint64_t log_bytes() const noexcept override { return group_.logged.bytes; }
  bool take_snapshot() noexcept override { return group_.take_snapshot(); }
  node_list const& nodes() const noexcept override { return peers_.nodes(); }
  bool is_connected(node_id peer) const override { return peers_.is_connected(peer); }
  std::string about(node_id peer) const override { return peers_.about(peer); }
  std::string program() const override { return settings_.tuning.program; }
  bool campaigns() const noexcept override { return core().campaigns(); }
  void hand_over(node_id to) noexcept override { group_.hand_over(to); }
  bool hands_over() const noexcept override { return group_.hands_over(); }
  bool reload_certificates() override {
    return env_.node.tls.certificates == nullptr || env_.node.tls.certificates->reload();
  }
  std::uint16_t client_port() const override { return clients_ ? clients_->port() : 0; }
  runtime::client_port* synod_client_port() override {
    return clients_ ? &clients_->table().port() : nullptr;
  }

 private:
  static call_limits limits_of(node_settings const& settings) {
    service_tuning const& tuning = settings.tuning;
    return {settings.call_timeout, settings.max_calls, tuning.max_call_bytes,
            memory_plan{settings.memory_bytes}.lowered(tuning.max_waiting_bytes,
                                                       memory_plan::waiting_calls),
            tuning.sessions};
  }

  /// Any phase may stop the replica.
  bool takes_turns() const noexcept { return group_.is_running() && peers_.is_open(); }
  void poll_soon() noexcept override {
    if (peers_.is_open()) poll_.set({});
  }
  void schedule_poll(instant at) {
    if (instant const due = group_.services().next_turn(at); due != group_timers::never)
      poll_.set(due);
  }
  void poll() noexcept {
    group_.poll();
    turn();
  }
  void fail(service_error const& why) {
    if (failure_) return;
    failure_ = why;
    env_.node.on_failure(why);
  }
  void allow_stop() {
    if (ready_to_stop_) env_.node.post(std::exchange(ready_to_stop_, nullptr));
  }

  plain_environment env_;
  node_settings settings_;
  plain_setup setup_;  // the group takes its log, and at the start its initial state
  plain_group group_;
  plain_peers peers_;
  plain_requests requests_;
  plain_status status_;
  std::optional<plain_clients> clients_;
  std::function<bool()> is_ready_ = [this] { return status_.member_unready().empty(); };
  // Set after each turn while the replica runs, and never after `stop`.
  alarm_queue::alarm poll_{env_.node.alarms, [this] { poll(); }};
  maybe_error failure_;                  // set by the turn in which the replica stops
  std::function<void()> ready_to_stop_;  // after a turn, set only during a leadership transfer
};

template <class Node>
std::unique_ptr<plain_node_base> make_plain_node(plain_environment environment,
                                                 node_settings settings, plain_setup setup) {
  return std::make_unique<Node>(std::move(environment), std::move(settings), std::move(setup));
}

}  // namespace synod::inline SYNOD_ABI::runtime
