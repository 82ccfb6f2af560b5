// SPDX-License-Identifier: BSL-1.0
// A replicated machine in one process: for tests and first steps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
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
#include "synod/service/exactly_once_client.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI {

// These do not depend on the machine, so that a program compiles one replica for all its machines.
namespace detail {

struct raft_in_memory : raft::with<option::storage<memory_log>> {};

/// The answer to the one request under way.
struct awaited_answer {
  ticket expected;
  bool told = false;
  answer said;
  std::vector<std::byte> response;

  void on_answer(ticket id, answer const& what) noexcept {
    if (id != expected || told) return;
    told = true;
    response.assign(what.response.begin(), what.response.end());
    said = what;
    said.response = response;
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
template <class Machine>
class local_cluster {
 public:
  /// 1 to 7 nodes. Virtual time begins at 0.
  explicit local_cluster(std::size_t nodes = 3, Machine initial = {},
                         std::source_location by = std::source_location::current())
      : initial_(make_machine(std::move(initial))), nodes_(nodes), net_(names(nodes)) {
    SYNOD_EXPECTS_OF(by, nodes >= 1 && nodes <= max_group_size, "local_cluster: 1 to 7 nodes");
    membership who;
    for (std::size_t id = 1; id <= nodes; ++id) who.add_voter({id});
    for (std::size_t id = 1; id <= nodes; ++id) {
      (void)nodes_[id - 1].log.bootstrap(who).value();
      start(id);
    }
  }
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
    if constexpr (question_of<Call, Machine>) {
      return ask<Call>(bytes, at);
    } else {
      ++executed_;
      if (executed_ < 64 || executed_ % 64 == 0) compare_states(by);
      return execute<Call>(bytes, at);
    }
  }

  /// As a power cut does: the node is gone, its log stays.
  void kill(std::size_t id, std::source_location by = std::source_location::current()) {
    expect_running(id, by);
    nodes_[id - 1].running.reset();
    connect(id, false);
  }
  /// Starts a killed node again, on its log.
  void start(std::size_t id, std::source_location by = std::source_location::current()) {
    SYNOD_EXPECTS_OF(by, id >= 1 && id <= nodes_.size(), "local_cluster: no node of that number");
    SYNOD_EXPECTS_OF(by, !nodes_[id - 1].running, "local_cluster: this node runs already");
    net_.set_connected({id}, true);
    replica_options chosen;
    chosen.max_response_bytes = max_response_bytes + 64;
    chosen.max_batch_bytes = 2 * max_command_bytes;
    raft::options protocol{.self = {id}, .seed = id};
    protocol.max_message_bytes = chosen.max_batch_bytes;
    nodes_[id - 1].running.emplace(node::start(protocol, nodes_[id - 1].log, net_.endpoint_of({id}),
                                               initial_, heard_, now_, chosen)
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
  static constexpr duration pause = milliseconds(10);

  using core = raft::core<detail::raft_in_memory>;
  using network = loopback<typename core::message, true>;
  using typed = typed_machine<Machine>;
  using sessions = machine::sessions<detail::any_typed_machine>;
  using node = replica<core, typename network::endpoint, sessions, detail::awaited_answer>;
  struct place {
    memory_log log;
    std::optional<node> running;
  };

  static sessions make_machine(Machine initial) {
    machine::session_limits limits;
    limits.max_reply_bytes = max_response_bytes;
    return sessions::make(limits, detail::any_typed_machine{typed{std::move(initial)}}).value();
  }
  static std::vector<node_id> names(std::size_t nodes) {
    std::vector<node_id> all;
    for (std::size_t id = 1; id <= nodes; ++id) all.push_back({id});
    return all;
  }

  void expect_node(std::size_t id, std::source_location by) const {
    SYNOD_EXPECTS_OF(by, id <= nodes_.size(), "local_cluster: no node of that number");
  }
  void expect_running(std::size_t id, std::source_location by) const {
    SYNOD_EXPECTS_OF(by, id >= 1 && id <= nodes_.size(), "local_cluster: no node of that number");
    SYNOD_EXPECTS_OF(by, runs(id), "local_cluster: this node does not run");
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
    if (on) return;
    for (std::size_t other = 1; other <= nodes_.size(); ++other) {
      if (!runs(other) || other == id) continue;
      nodes_[other - 1].running->disconnected({id}, now_);
      if (runs(id)) nodes_[id - 1].running->disconnected({other}, now_);
    }
  }

  template <class Call>
  reply<answer_of<Machine, Call>> execute(std::span<std::byte const> command, std::size_t at) {
    using state = exactly_once_client::state;
    client_.begin(command);
    instant const until = now_ + call_timeout;
    while (client_.waits() && now_ < until) {
      bool const answered =
          attempt(at, until, [&](node& to, ticket id) { to.propose(id, client_.next(), now_); });
      answered ? client_.on_answer(heard_.said) : client_.no_answer();
    }
    client_.give_up();
    switch (client_.now()) {
      case state::done: return read_reply<Machine, Call>(client_.response());
      case state::response_too_large: return call_status::response_too_large;
      case state::not_done: return call_status::timed_out;
      default: return call_status::unknown;
    }
  }

  template <class Call>
  reply<answer_of<Machine, Call>> ask(std::span<std::byte const> question, std::size_t at) {
    for (instant const until = now_ + call_timeout; now_ < until;) {
      bool const answered =
          attempt(at, until, [&](node& to, ticket id) { to.query(id, question, now_); });
      if (!answered) continue;
      if (heard_.said.what == outcome::response) return read_reply<Machine, Call>(heard_.response);
      if (heard_.said.what == outcome::response_too_large) return call_status::response_too_large;
    }
    return call_status::timed_out;
  }

  /// Asks a node, and waits for its answer; false: there was none. Where it did not serve, a while
  /// passes.
  template <class Send>
  bool attempt(std::size_t at, instant until, Send send) {
    std::size_t const id = at != 0 ? at : next_running();
    heard_ = {};
    if (!runs(id)) {  // nobody was asked: as a refusal
      heard_.said.what = outcome::refused;
      return wait(until), true;
    }
    heard_.expected = {++tickets_};
    send(*nodes_[id - 1].running, heard_.expected);
    instant const latest = std::min(until, now_ + longest_attempt);
    while (!heard_.told && now_ < latest) turn(latest);
    bool const served = heard_.told && (heard_.said.what == outcome::response);
    if (served) return true;
    asked_ = id;  // another one next time
    wait(until);
    return heard_.told;
  }
  void wait(instant until) {
    instant const then = std::min(until, now_ + pause);
    while (now_ < then) turn(then);
  }
  /// The one that answered last, or the next one that runs.
  std::size_t next_running() noexcept {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      std::size_t const id = (asked_ + i) % nodes_.size() + 1;
      if (runs(id)) return id;
    }
    return 0;
  }

  /// Everything that happens now; where nothing does, time goes on to what comes next.
  void turn(instant limit) {
    for (place& one : nodes_) {
      if (one.running) one.running->poll(now_);
    }
    bool moved = false;
    instant next = limit;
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
    if (!moved) now_ = std::min(limit, std::max(next, now_ + microseconds(1)));
  }

  instant now_;
  sessions initial_;
  detail::awaited_answer heard_;
  exactly_once_client client_;
  std::vector<place> nodes_;
  network net_;
  std::uint64_t tickets_ = 0;
  std::uint64_t executed_ = 0;
  std::size_t asked_ = 0;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
