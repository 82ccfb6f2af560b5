// SPDX-License-Identifier: BSL-1.0
// The definitions of runtime/plain/local_nodes.hpp.
#pragma once

#include "synod/runtime/plain/local_nodes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

SYNOD_INLINE void local_client::on_answer(ticket id, answer const& what) noexcept {
  if ((id.value & concurrent_bit) != 0)
    return concurrent->on_answer({id.value ^ concurrent_bit}, what);
  if (id == last && gives_up) {
    gives_up.reset();
    if (what.what != outcome::response) failed = node;
  }
  calls.on_answer(id, what);
}

SYNOD_INLINE void local_client::disconnect() {
  if (gives_up) failed = node;
  gives_up.reset();
  calls.disconnected();
}

SYNOD_INLINE local_nodes::local_nodes(std::size_t nodes, std::span<detail::call_type const> types,
                                      any_machine initial, std::source_location by)
    : concurrent_(std::make_unique<concurrent_client>(this, types)),
      initial_(make_machine(std::move(initial))),
      nodes_(nodes),
      net_(names(nodes)) {
  client_.dates = initial_.synod_features().dates;
  client_.concurrent = &concurrent_->pending;
  SYNOD_EXPECTS_OF(by, nodes >= 1 && nodes <= max_group_size, "local_cluster: 1 to 7 nodes");
  membership who;
  for (std::size_t id = 1; id <= nodes; ++id) who.add_voter({id});
  for (std::size_t id = 1; id <= nodes; ++id) {
    (void)nodes_[id - 1].log.bootstrap(who).value();
    start(id, by);
  }
}

SYNOD_INLINE local_nodes::~local_nodes() = default;

SYNOD_INLINE void local_nodes::stop_client() { concurrent_->stop_client(); }

SYNOD_INLINE call_status local_nodes::call(delivery how, std::span<std::byte const> bytes,
                                           std::size_t at, std::vector<std::byte>& response,
                                           std::source_location by) {
  expect_node(at, by);
  if (at != 0 && !runs(at)) return call_status::not_running;
  if (bytes.size() > max_command_bytes) return call_status::too_large;
  if (how != delivery::question) {
    ++executed_;
    if (executed_ < 64 || executed_ % 64 == 0) compare_states(by);
  }
  return complete(how, bytes, at, response);
}

SYNOD_INLINE void local_nodes::kill(std::size_t id, std::source_location by) {
  expect_running(id, by);
  nodes_[id - 1].running.reset();
  connect(id, false);
}

SYNOD_INLINE void local_nodes::start(std::size_t id, std::source_location by) {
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

SYNOD_INLINE void local_nodes::cut(std::size_t id, std::source_location by) {
  expect_running(id, by);
  connect(id, false);
}

SYNOD_INLINE void local_nodes::reconnect(std::size_t id, std::source_location by) {
  expect_running(id, by);
  connect(id, true);
}

SYNOD_INLINE void local_nodes::pass(any_duration time, std::source_location by) {
  SYNOD_EXPECTS_OF(by, time < seconds(std::uint64_t{1} << 32),
                   "local_cluster: more than a century, or a negative time");
  instant const until = now_ + time;
  while (now_ < until) turn(until);
  compare_states(by);
}

SYNOD_INLINE std::size_t local_nodes::leader() {
  for (instant const until = now_ + *call_timeout_; now_ < until; turn(until)) {
    std::size_t found = 0;
    for (std::size_t id = 1; id <= nodes_.size(); ++id) {
      if (leads(id) && (found == 0 || term_of(found) < term_of(id))) found = id;
    }
    if (found != 0) return found;
  }
  return 0;
}

SYNOD_INLINE any_machine const& local_nodes::state(std::size_t id, std::source_location by) const {
  expect_running(id, by);
  compare_states(by);
  return nodes_[id - 1].running->machine().inner();
}

SYNOD_INLINE void local_nodes::concurrent_client::propose(ticket id, payload entries) {
  if (node* const to = open(id)) to->propose(marked(id), entries, now());
}

SYNOD_INLINE void local_nodes::concurrent_client::query(ticket id,
                                                        std::span<std::byte const> question) {
  if (node* const to = open(id)) to->query_until_cancelled(marked(id), question, now());
}

SYNOD_INLINE bool local_nodes::concurrent_client::cancel_query(ticket id) {
  for (place& one : cluster->nodes_) {
    if (one.running) one.running->cancel_query(marked(id));
  }
  return true;
}

SYNOD_INLINE auto local_nodes::concurrent_client::open(ticket id) -> node* {
  for (std::size_t i = 0; i < cluster->size(); ++i, at = at % cluster->size() + 1) {
    if (place& one = cluster->nodes_[at - 1]; one.is_reachable) return &*one.running;
  }
  pending.on_answer(id, refused(refusal::stopped));
  return nullptr;
}

SYNOD_INLINE auto local_nodes::make_machine(any_machine initial) -> sessions {
  machine::session_limits limits;
  limits.max_outstanding = machine::session_client::max_window;
  limits.max_reply_bytes = max_response_bytes;
  return sessions::make(limits, std::move(initial)).value();
}

SYNOD_INLINE std::vector<node_id> local_nodes::names(std::size_t nodes) {
  std::vector<node_id> all;
  for (std::size_t id = 1; id <= nodes; ++id) all.push_back({id});
  return all;
}

SYNOD_INLINE void local_nodes::expect_running(std::size_t id, std::source_location by) const {
  SYNOD_EXPECTS_OF(by, id >= 1 && id <= nodes_.size(), "local_cluster: unknown node ID");
  SYNOD_EXPECTS_OF(by, runs(id), "local_cluster: this node is not running");
}

SYNOD_INLINE bool local_nodes::leads(std::size_t id) const noexcept {
  return runs(id) && nodes_[id - 1].running->core().leads();
}

SYNOD_INLINE ballot local_nodes::term_of(std::size_t id) const noexcept {
  return nodes_[id - 1].running->core().leadership().ballot;
}

SYNOD_INLINE void local_nodes::compare_states(std::source_location by) const {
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

SYNOD_INLINE void local_nodes::connect(std::size_t id, bool on) {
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

SYNOD_INLINE void local_nodes::route::propose(ticket id, payload entries) {
  if (node* const to = open(id)) to->propose(id, entries, cluster.now_);
}

SYNOD_INLINE void local_nodes::route::query(ticket id, std::span<std::byte const> question) {
  if (node* const to = open(id)) to->query(id, question, cluster.now_);
}

SYNOD_INLINE auto local_nodes::route::open(ticket id) -> node* {
  local_client& from = cluster.client_;
  from.node = at != 0 ? at : cluster.next_running();
  if (from.node == 0) return from.on_answer(id, refused(refusal::stopped)), nullptr;
  from.last = id;
  from.gives_up = cluster.now_ + longest_attempt;
  return &*cluster.nodes_[from.node - 1].running;
}

SYNOD_INLINE call_status local_nodes::complete(delivery how, std::span<std::byte const> bytes,
                                               std::size_t at, std::vector<std::byte>& response) {
  outstanding_calls& pending = client_.calls;
  auto& finished = pending.finished();
  route to{*this, at};
  pending.resume();
  pending.add({.how = how, .until = client_time_ + *call_timeout_, .leeway = {}}, bytes);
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

SYNOD_INLINE std::size_t local_nodes::next_running() noexcept {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    std::size_t const id = (client_.failed + i) % nodes_.size() + 1;
    if (runs(id)) return id;
  }
  return 0;
}

SYNOD_INLINE void local_nodes::turn(instant limit) {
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

}  // namespace synod::inline SYNOD_ABI::runtime
