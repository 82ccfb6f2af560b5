// SPDX-License-Identifier: BSL-1.0
// A replicated machine in one process: for tests and first steps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/any_duration.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/net/loopback.hpp"
#include "synod/raft/core.hpp"
#include "synod/replica/replica.hpp"
#include "synod/service/any_typed_machine.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/detail/virtual_client.hpp"
#include "synod/service/exactly_once_client.hpp"  // released code may rely on this include
#include "synod/service/outstanding_calls.hpp"
#include "synod/service/replicated.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI {

// These do not depend on the machine, so that a program compiles one replica for all its machines.
namespace detail {

struct raft_in_memory : raft::with<option::storage<memory_log>> {};

/// The client of a `local_cluster`, and its connection to one node.
struct local_client {
  outstanding_calls calls{seconds(60), seconds(1)};
  std::size_t node = 0;    // of the last request
  std::size_t failed = 0;  // the node that last failed a request
  ticket last;
  std::optional<instant> gives_up;  // on the connection, if `last` is still unanswered
  outstanding_calls* concurrent =
      nullptr;  // calls through `replicated`, whose tickets have this bit
  static constexpr std::uint64_t concurrent_bit = std::uint64_t{1} << 60;

  void on_answer(ticket id, answer const& what) noexcept {
    if ((id.value & concurrent_bit) != 0)
      return concurrent->on_answer({id.value ^ concurrent_bit}, what);
    if (id == last && gives_up) {
      gives_up.reset();
      if (what.what != outcome::response) failed = node;
    }
    calls.on_answer(id, what);
  }
  void disconnect() {
    if (gives_up) failed = node;
    gives_up.reset();
    calls.disconnected();
  }
};

}  // namespace detail

/// Several nodes in one thread, in memory and in virtual time: it passes only while a call waits,
/// or by `pass`, so that a minute takes no time. Every node has its own log and its own copy of the
/// machine, and agrees with the others by Raft, as nodes on machines of their own do. Nodes are
/// numbered from 1 on.
///
///     synod::local_cluster<accounts> three{3};
///     three.call(deposit{"ann", 100}).value();
///     three.kill(three.leader());
///     std::cout << three.call(balance_of{"ann"});  // 100
///
/// It is also a `replicated<Machine>`, for one thread. Callbacks and lease renewals run while time
/// passes; those calls go to a node that is neither killed nor cut off.
template <class Machine>
class local_cluster : public replicated<Machine> {
 public:
  /// 1 to 7 nodes. Virtual time begins at 0.
  explicit local_cluster(std::size_t nodes = 3, Machine initial = {},
                         std::source_location by = std::source_location::current())
      : local_cluster(std::make_unique<concurrent_client>(this), nodes, std::move(initial)) {
    SYNOD_EXPECTS_OF(by, nodes >= 1 && nodes <= max_group_size, "local_cluster: 1 to 7 nodes");
    membership who;
    for (std::size_t id = 1; id <= nodes; ++id) who.add_voter({id});
    for (std::size_t id = 1; id <= nodes; ++id) {
      (void)nodes_[id - 1].log.bootstrap(who).value();
      start(id);
    }
  }
  ~local_cluster() { concurrent_->stop_client(); }
  local_cluster(local_cluster const&) = delete;
  local_cluster& operator=(local_cluster const&) = delete;

  /// Executes a command once, or answers a question with what all commands before it have done, and
  /// waits for it: at most `call_timeout` of virtual time. Asks node `at`; 0: any that runs, and
  /// another one where it does not answer.
  template <class Call>
  auto call(Call const& call, std::size_t at = 0,
            std::source_location by = std::source_location::current()) {
    static_assert(call_of<Call, Machine>,
                  "local_cluster: the machine does not name this in its list of `calls`");
    static_assert(detail::expect_call<Machine, Call>());
    using response = reply<answer_of<Machine, Call>>;
    expect_node(at, by);
    if (at != 0 && !runs(at)) return response{call_status::not_running};
    std::vector<std::byte> bytes(typed::call_size(call));
    bytes.resize(typed::encode_call(call, bytes).value());
    if (bytes.size() > max_command_bytes) return response{call_status::too_large};
    if constexpr (!question_of<Call, Machine>) {
      ++executed_;
      if (executed_ < 64 || executed_ % 64 == 0) compare_states(by);
    }
    std::vector<std::byte> said;
    call_status const status = complete(
        question_of<Call, Machine> ? delivery::question : delivery::exactly_once, bytes, at, said);
    if (status != call_status::done) return response{status};
    return read_reply<Machine, Call>(said);
  }

  /// As a power cut does: the node is gone, its log stays.
  void kill(std::size_t id, std::source_location by = std::source_location::current()) {
    expect_running(id, by);
    nodes_[id - 1].running.reset();
    connect(id, false);
  }
  /// Starts a killed node again, on its log.
  void start(std::size_t id, std::source_location by = std::source_location::current()) {
    SYNOD_EXPECTS_OF(by, id >= 1 && id <= nodes_.size(), "local_cluster: unknown node ID");
    SYNOD_EXPECTS_OF(by, !nodes_[id - 1].running, "local_cluster: this node is already running");
    connect(id, true);
    replica_options chosen;
    chosen.max_response_bytes = max_response_bytes + 64;
    chosen.max_batch_bytes = 2 * max_command_bytes;
    chosen.follower_reads = true;
    chosen.commit_notice_delay = {};
    raft::options protocol{.self = {id}, .seed = id};
    protocol.max_message_bytes = chosen.max_batch_bytes;
    nodes_[id - 1].running.emplace(node::start(protocol, nodes_[id - 1].log, net_.endpoint_of({id}),
                                               initial_, client_, now_, chosen)
                                       .value());
  }
  /// Takes a node off the network of the others. It runs on, and can be asked.
  void cut(std::size_t id, std::source_location by = std::source_location::current()) {
    expect_running(id, by);
    connect(id, false);
  }
  /// Connects it again.
  void reconnect(std::size_t id, std::source_location by = std::source_location::current()) {
    expect_running(id, by);
    connect(id, true);
  }

  /// Lets virtual time pass: a `synod::duration`, or a std::chrono one.
  void pass(any_duration time, std::source_location by = std::source_location::current()) {
    SYNOD_EXPECTS_OF(by, time < seconds(std::uint64_t{1} << 32),
                     "local_cluster: more than a century, or a negative time");
    instant const until = now_ + time;
    while (now_ < until) turn(until);
    compare_states(by);
  }
  /// The node that leads the majority. Lets time pass until there is one, at most `call_timeout`;
  /// 0: there is none.
  std::size_t leader() {
    for (instant const until = now_ + call_timeout; now_ < until; turn(until)) {
      std::size_t found = 0;
      for (std::size_t id = 1; id <= nodes_.size(); ++id) {
        if (leads(id) && (found == 0 || term_of(found) < term_of(id))) found = id;
      }
      if (found != 0) return found;
    }
    return 0;
  }

  /// The virtual time.
  instant now() const noexcept { return now_; }
  std::size_t size() const noexcept { return nodes_.size(); }
  bool runs(std::size_t id) const noexcept {
    return id >= 1 && id <= nodes_.size() && nodes_[id - 1].running.has_value();
  }
  /// What one node holds: it may be behind the others, until a second has passed. The node runs.
  Machine const& state(std::size_t id,
                       std::source_location by = std::source_location::current()) const {
    expect_running(id, by);
    compare_states(by);
    return nodes_[id - 1].running->machine().inner().template value<Machine>();
  }

  /// For each call, in virtual time.
  any_duration call_timeout = seconds(10);

 private:
  static constexpr std::size_t max_command_bytes = std::size_t{1} << 20;  // as of a service
  static constexpr std::size_t max_response_bytes = std::size_t{1} << 20;
  /// Whoever takes longer to answer is not waited for.
  static constexpr duration longest_attempt = seconds(1);

  using core = raft::core<detail::raft_in_memory>;
  using network = loopback<typename core::message, true>;
  using typed = typed_machine<Machine>;
  using sessions = machine::sessions<detail::any_typed_machine>;
  using node = replica<core, typename network::endpoint, sessions, detail::local_client>;
  struct place {
    memory_log log;
    std::optional<node> running;
    bool is_reachable = false;
  };

  struct concurrent_client final : detail::virtual_client {
    explicit concurrent_client(local_cluster* owner)
        : virtual_client(detail::call_types<Machine, detail::all_calls<Machine>>,
                         max_command_bytes),
          cluster(owner) {}

    instant now() const override { return cluster->now_; }
    duration default_timeout() const override { return cluster->call_timeout; }
    void step() override { cluster->turn(now() + seconds(1)); }

    void propose(ticket id, payload entries) {
      if (node* const to = open(id)) to->propose(marked(id), entries, now());
    }
    void query(ticket id, std::span<std::byte const> question) {
      if (node* const to = open(id)) to->query_until_cancelled(marked(id), question, now());
    }
    bool cancel_query(ticket id) {
      for (place& one : cluster->nodes_) {
        if (one.running) one.running->cancel_query(marked(id));
      }
      return true;
    }
    static ticket marked(ticket id) { return {id.value | detail::local_client::concurrent_bit}; }
    node* open(ticket id) {
      for (std::size_t i = 0; i < cluster->size(); ++i, at = at % cluster->size() + 1) {
        if (place& one = cluster->nodes_[at - 1]; one.is_reachable) return &*one.running;
      }
      pending.on_answer(id, refused(refusal::stopped));
      return nullptr;
    }

    local_cluster* cluster;
    std::size_t at = 1;
  };

  local_cluster(std::unique_ptr<concurrent_client> concurrent, std::size_t nodes, Machine initial)
      : replicated<Machine>(*concurrent),
        concurrent_(std::move(concurrent)),
        initial_(make_machine(std::move(initial))),
        nodes_(nodes),
        net_(names(nodes)) {
    client_.concurrent = &concurrent_->pending;
  }

  static sessions make_machine(Machine initial) {
    machine::session_limits limits;
    limits.max_outstanding = machine::session_client::max_window;
    limits.max_reply_bytes = max_response_bytes;
    return sessions::make(limits, detail::any_typed_machine{typed{std::move(initial)}}).value();
  }
  static std::vector<node_id> names(std::size_t nodes) {
    std::vector<node_id> all;
    for (std::size_t id = 1; id <= nodes; ++id) all.push_back({id});
    return all;
  }

  void expect_node(std::size_t id, std::source_location by) const {
    SYNOD_EXPECTS_OF(by, id <= nodes_.size(), "local_cluster: unknown node ID");
  }
  void expect_running(std::size_t id, std::source_location by) const {
    SYNOD_EXPECTS_OF(by, id >= 1 && id <= nodes_.size(), "local_cluster: unknown node ID");
    SYNOD_EXPECTS_OF(by, runs(id), "local_cluster: this node is not running");
  }
  bool leads(std::size_t id) const noexcept {
    return runs(id) && nodes_[id - 1].running->core().leads();
  }
  ballot term_of(std::size_t id) const noexcept {
    return nodes_[id - 1].running->core().leadership().ballot;
  }

  /// All nodes hold the same where they have applied the same, or the machine is none.
  void compare_states(std::source_location by) const {
    std::vector<std::pair<log_index, std::uint64_t>> states;
    for (place const& one : nodes_) {
      if (!one.running) continue;
      states.push_back({one.running->applied(), one.running->machine().fingerprint()});
      for (auto const& [applied, state] : states) {
        SYNOD_EXPECTS_OF(by, applied != states.back().first || state == states.back().second,
                         "local_cluster: after the same commands two nodes hold different states: "
                         "an apply depends on more than the machine and its command");
      }
    }
  }

  void connect(std::size_t id, bool on) {
    net_.set_connected({id}, on);
    nodes_[id - 1].is_reachable = on;
    if (on) return;
    if (concurrent_->at == id) concurrent_->pending.disconnected();
    for (std::size_t other = 1; other <= nodes_.size(); ++other) {
      if (!runs(other) || other == id) continue;
      nodes_[other - 1].running->disconnected({id}, now_);
      if (runs(id)) nodes_[id - 1].running->disconnected({other}, now_);
    }
  }

  /// Delivers the client's requests to node `at`, or to any running node if that is 0.
  struct route {
    local_cluster& cluster;
    std::size_t at;

    void propose(ticket id, payload entries) {
      if (node* const to = open(id)) to->propose(id, entries, cluster.now_);
    }
    void query(ticket id, std::span<std::byte const> question) {
      if (node* const to = open(id)) to->query(id, question, cluster.now_);
    }
    node* open(ticket id) {
      detail::local_client& from = cluster.client_;
      from.node = at != 0 ? at : cluster.next_running();
      if (from.node == 0) return from.on_answer(id, refused(refusal::stopped)), nullptr;
      from.last = id;
      from.gives_up = cluster.now_ + longest_attempt;
      return &*cluster.nodes_[from.node - 1].running;
    }
  };

  /// Runs the cluster until the call has ended.
  call_status complete(delivery how, std::span<std::byte const> bytes, std::size_t at,
                       std::vector<std::byte>& response) {
    outstanding_calls& pending = client_.calls;
    auto& finished = pending.finished();
    route to{*this, at};
    pending.resume();
    pending.add({.how = how, .until = client_time_ + call_timeout, .leeway = {}}, bytes);
    for (pending.send(to, client_time_); finished.empty(); pending.send(to, client_time_)) {
      instant const before = now_;
      instant const due = now_ + (*pending.next_deadline() - client_time_);
      turn(std::min(due, client_.gives_up.value_or(due)));
      client_time_ = client_time_ + (now_ - before);
      if (client_.gives_up && *client_.gives_up <= now_) client_.disconnect();
    }
    client_.disconnect();  // the next call may go to another node
    call_status const status = finished.front().status;
    response.assign(finished.front_bytes().begin(), finished.front_bytes().end());
    finished.pop();
    return status;
  }
  /// The one that answered last, or the next one that runs.
  std::size_t next_running() noexcept {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      std::size_t const id = (client_.failed + i) % nodes_.size() + 1;
      if (runs(id)) return id;
    }
    return 0;
  }

  /// Everything that happens now; where nothing does, time goes on to what comes next.
  void turn(instant limit) {
    bool moved = concurrent_->poll(*concurrent_);
    std::uint64_t const responses = concurrent_->pending.responses();
    for (place& one : nodes_) {
      if (one.running) one.running->poll(now_);
    }
    instant next = concurrent_->next_poll(limit);
    for (std::size_t id = 1; id <= nodes_.size(); ++id) {
      if (!runs(id)) continue;
      node& one = *nodes_[id - 1].running;
      while (auto const m = net_.take({id})) {
        one.receive(m->from, m->message, m->payload, now_);
        moved = true;
      }
      while (auto const e = net_.take_forwarded({id})) {
        one.receive(e->from, e->what, e->bytes, now_);
        moved = true;
      }
      if (auto const due = one.next_deadline(); due && *due < next) next = *due;
    }
    if (!moved && responses == concurrent_->pending.responses())
      now_ = std::min(limit, std::max(next, now_ + microseconds(1)));
  }

  std::unique_ptr<concurrent_client> concurrent_;
  instant now_;
  sessions initial_;
  detail::local_client client_;
  instant client_time_;  // runs only during calls, so that `pass` alone discards no live session
  std::vector<place> nodes_;
  network net_;
  std::uint64_t executed_ = 0;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
