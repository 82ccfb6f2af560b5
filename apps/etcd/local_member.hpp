// SPDX-License-Identifier: BSL-1.0
// The `member` of this process: it runs the service, on the loop of the process.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>
#include "apps/daemon/node_process.hpp"
#include "apps/etcd/member.hpp"
#include "apps/etcd/options.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/plain/service_node.hpp"

namespace synod_etcd {

class local_member final : public member, private synod::adapters::loop_caller {
 public:
  using service_node = synod::adapters::service_node;

  /// Throws as the constructor of a service does. The process ends when the service does.
  local_member(synod_daemon::node_process& process, etcd_options const& options,
               std::string client_url, std::function<std::string()> more_metrics);
  ~local_member();

  member_settings const& settings() const override { return options_.settings; }
  synod::replicated<machine>& calls() override;
  void linearize(completion then) override;
  bool is_corrupt() const override {
    return metrics_.state_diverged != synod::log_index{} && options_.state_check_percent != 0;
  }
  machine const& state() const override;
  void on_applied(std::function<void()> listener) override;
  void after(clock::duration delay, std::function<void()> then) override;
  job_queue& background() override { return background_; }
  std::uint64_t id() const override { return options_.id; }
  std::uint64_t cluster_id() const override { return metrics_.cluster_id; }
  std::uint64_t term() const override { return metrics_.who_leads.ballot.value; }
  std::uint64_t leader() const override {
    return metrics_.who_leads.leader.value_or(synod::node_id{}).value;
  }

  service_node& node() const;
  void stop();
  etcd_options const& options() const { return options_; }
  synod_daemon::event_log& out() const { return process_.out(); }
  /// As of the node's last turn.
  synod::service_metrics const& metrics() const { return metrics_; }
  std::uint64_t leader_changes() const { return leader_changes_; }
  /// For each other member, how often it was not connected, at ten checks a second.
  std::map<std::uint64_t, std::uint64_t> const& missed_contacts() const { return missed_contacts_; }

  /// Empty for a member that has never run.
  /// URLs are separated by commas, and followed by a space and the --name if there is one.
  std::string client_url_of(std::uint64_t which) const;
  /// Whether the other members can learn this one's client URL.
  bool is_published() const;

  /// `listener(false)` follows an election timeout without a leader, so a quick failover is hidden.
  void on_leader_presence(std::function<void(bool)> listener);
  /// Waits until this member has applied all that is committed now. `linearize` does so only for
  /// the store.
  void catch_up(completion then);
  /// Proposes the entry of a `node_change`. `conflict`: the members have changed meanwhile.
  void change_nodes(std::span<std::byte const> entry, completion then);
  /// Starts a leader transfer; 0: to any voter.
  void hand_over(std::uint64_t to);
  /// Calls `step` now, and every few milliseconds until it returns true.
  void poll(std::function<bool()> step);
  /// Like `poll`, while the call is open. After the request timeout, the call fails.
  void poll_for(rpc_ptr const& call, std::function<bool()> step);

 private:
  class running_service;
  struct waiter {
    store_progress needed;
    clock::time_point until;
    completion then;
  };

  clock::duration time_for(rpc const& from) const override;
  bool has_reached(store_progress needed) const override;
  void when_reached(store_progress needed, completion then) override;
  void on_reply(synod::ticket which, synod::call_status status,
                std::span<std::byte const> response) noexcept override;
  void on_turn() noexcept override;
  void on_end(synod::service_error const* failed) noexcept override;

  clock::duration request_timeout() const;
  void send(synod::delivery how, std::span<std::byte const> bytes, completion then);
  void start_read_round();
  void run_reads();
  void observe();
  void release_waiters();
  void track_leader();
  void track_peers();
  void publish();
  void tick();

  synod_daemon::node_process& process_;
  etcd_options const& options_;
  std::string client_url_;
  synod::service_metrics metrics_;
  std::vector<std::function<void()>> apply_listeners_;
  std::function<void(bool)> leader_listener_;
  std::optional<clock::time_point> leader_seen_;  // empty while the listener knows of no leader
  std::vector<completion> next_round_;
  std::deque<std::pair<completion, synod::call_status>> confirmed_reads_;
  std::size_t pending_reads_ = 0;
  synod_daemon::repeated_event reads_rejected_;
  std::deque<waiter> waiters_;  // by arrival, which is nearly by revision
  std::map<std::uint64_t, completion> changes_;
  std::uint64_t last_change_ = 0;
  std::uint64_t last_leader_term_ = 0;
  std::uint64_t leader_changes_ = 0;
  std::map<std::uint64_t, std::uint64_t> missed_contacts_;
  bool is_observing_ = false;
  bool is_publishing_ = false;
  job_queue background_{process_.loop()};
  std::unique_ptr<running_service> service_;
};

/// Runs `then` once the member has caught up. Otherwise the call fails.
void when_caught_up(local_member& self, rpc_ptr const& call, std::function<void()> then);

void add_cluster(routes& to, local_member& self);

}  // namespace synod_etcd
