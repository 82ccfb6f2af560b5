// SPDX-License-Identifier: BSL-1.0
// Canonical's libraft, with an I/O backend that copies no command: the library's in-memory log is
// the only storage, and messages point into it.
extern "C" {
#include <raft.h>
}

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/cluster.hpp"
#include "benchmarks/peers/log_rounds.hpp"

namespace peers {

namespace {

constexpr std::array<char const*, log_nodes> addresses{"1", "2", "3"};
constexpr unsigned heartbeat_ms = 100;

void require_success(int status) {
  if (status != 0) throw std::runtime_error(std::string{"libraft: "} + raft_strerror(status));
}

/// A copy for libraft to free.
template <class T>
T* heap_copy(T const* items, std::size_t count = 1) {
  return static_cast<T*>(std::memcpy(raft_malloc(count * sizeof(T)), items, count * sizeof(T)));
}

/// I/O requests must not complete inside the call that submits them.
template <class Request>
class pending_requests {
 public:
  int add(Request* request, decltype(Request::cb) done) {
    request->cb = done;
    requests_.push_back(request);
    return 0;
  }
  void complete() {
    std::swap(requests_, completing_);
    for (Request* const request : completing_) request->cb(request, 0);
    completing_.clear();
  }

 private:
  std::vector<Request*> requests_;
  std::vector<Request*> completing_;
};

struct libraft_node {
  raft server{};
  raft_io io{};
  raft_fsm fsm{};
  raft_io_tick_cb tick = nullptr;
  raft_io_recv_cb receive = nullptr;
  raft_time now = 0;
  libraft_node* group = nullptr;
  std::vector<raft_message> inbox;
  pending_requests<raft_io_send> deliveries;  // of the inbox; they keep the sender's entries alive
  pending_requests<raft_io_append> appends;
  pending_requests<raft_io_snapshot_put> snapshots;
  bench::checksum_machine machine;

  /// Returns false if no message was waiting.
  bool poll() {
    bool const busy = !inbox.empty();
    for (raft_message& message : inbox) receive(&io, &message);
    inbox.clear();
    deliveries.complete();
    appends.complete();
    snapshots.complete();
    return busy;
  }
};

libraft_node& node_of(raft_io* io) { return *static_cast<libraft_node*>(io->impl); }

int load_new_group(raft_io*, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                   raft_index* first, raft_entry** entries, std::size_t* count) {
  raft_configuration group;
  raft_configuration_init(&group);
  for (std::size_t i = 0; i < log_nodes; ++i) {
    require_success(raft_configuration_add(&group, i + 1, addresses[i], RAFT_VOTER));
  }
  raft_entry entry{1, RAFT_CHANGE, {}, nullptr};
  require_success(raft_configuration_encode(&group, &entry.buf));
  raft_configuration_close(&group);
  entry.batch = entry.buf.base;
  *term = *first = *count = 1;
  *vote = 0;
  *snapshot = nullptr;
  *entries = heap_copy(&entry);
  return 0;
}

/// The receiver copies the commands into its log, then frees the array and its `batch`.
raft_entry* lend_entries(raft_append_entries const& message) {
  if (message.n_entries == 0) return nullptr;
  raft_entry* const entries = heap_copy(message.entries, message.n_entries);
  void* const batch = raft_malloc(1);
  for (unsigned i = 0; i < message.n_entries; ++i) entries[i].batch = batch;
  return entries;
}

int send_message(raft_io* io, raft_io_send* request, raft_message const* message,
                 raft_io_send_cb done) {
  libraft_node const& from = node_of(io);
  libraft_node& to = from.group[message->server_id - 1];
  raft_message& sent = to.inbox.emplace_back(*message);
  sent.server_id = from.server.id;
  sent.server_address = from.server.address;
  if (sent.type == RAFT_IO_APPEND_ENTRIES) {
    sent.append_entries.entries = lend_entries(message->append_entries);
  }
  return to.deliveries.add(request, done);
}

// The leader never changes and no follower lags, so nothing is truncated or restored.
raft_io memory_io(libraft_node& node) {
  raft_io made{};
  made.version = 1;
  made.impl = &node;
  made.init = [](raft_io*, raft_id, char const*) { return 0; };
  made.close = [](raft_io* io, raft_io_close_cb done) { done(io); };
  made.load = load_new_group;
  made.start = [](raft_io* io, unsigned, raft_io_tick_cb tick, raft_io_recv_cb receive) {
    node_of(io).tick = tick;
    node_of(io).receive = receive;
    return 0;
  };
  made.set_term = [](raft_io*, raft_term) { return 0; };
  made.set_vote = [](raft_io*, raft_id) { return 0; };
  made.send = send_message;
  made.append = [](raft_io* io, raft_io_append* request, raft_entry const*, unsigned,
                   raft_io_append_cb done) { return node_of(io).appends.add(request, done); };
  made.snapshot_put = [](raft_io* io, unsigned, raft_io_snapshot_put* request, raft_snapshot const*,
                         raft_io_snapshot_put_cb done) {
    return node_of(io).snapshots.add(request, done);
  };
  made.time = [](raft_io* io) { return node_of(io).now; };
  made.random = [](raft_io*, int lowest, int) { return lowest; };
  return made;
}

raft_fsm checksum_fsm(bench::checksum_machine& machine) {
  raft_fsm made{};
  made.version = 1;
  made.data = &machine;
  made.apply = [](raft_fsm* fsm, raft_buffer const* command, void** result) {
    static_cast<bench::checksum_machine*>(fsm->data)->apply(
        {}, {static_cast<std::byte const*>(command->base), command->len}, {});
    *result = nullptr;
    return 0;
  };
  made.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* count) {
    auto const* const state = static_cast<bench::checksum_machine*>(fsm->data);
    raft_buffer const image{heap_copy(state), sizeof *state};
    *buffers = heap_copy(&image);
    *count = 1;
    return 0;
  };
  return made;
}

class libraft_log {
 public:
  libraft_log() {
    for (std::size_t i = 0; i < log_nodes; ++i) {
      libraft_node& node = nodes_[i];
      node.group = nodes_.data();
      node.io = memory_io(node);
      node.fsm = checksum_fsm(node.machine);
      require_success(raft_init(&node.server, &node.io, &node.fsm, i + 1, addresses[i]));
      raft_set_heartbeat_timeout(&node.server, heartbeat_ms);
      raft_set_snapshot_threshold(&node.server, compact_every);
      raft_set_snapshot_trailing(&node.server, largest_round + 1);
      require_success(raft_start(&node.server));
    }
    while (raft_state(&nodes_[0].server) != RAFT_LEADER) heartbeat();
  }
  libraft_log(libraft_log const&) = delete;
  ~libraft_log() {
    for (libraft_node& node : nodes_) raft_close(&node.server, nullptr);
  }

  void commit(std::size_t first, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      batch_[i] = {heap_copy(&commands[first + i]), command_bytes};
    }
    std::uint64_t const target = machine(0).applied() + count;
    require_success(raft_apply(&nodes_[0].server, &request_, batch_.data(),
                               static_cast<unsigned>(count), nullptr));
    nodes_[0].appends.complete();
    while (machine(0).applied() < target && exchange()) {
    }
  }

  void heartbeat() {
    nodes_[0].now += heartbeat_ms;
    nodes_[0].tick(&nodes_[0].io);
    while (exchange()) {
    }
  }

  void compact() {}  // automatic, at the snapshot threshold

  bench::checksum_machine const& machine(std::size_t i) const { return nodes_[i].machine; }

 private:
  bool exchange() {
    bool busy = false;
    for (std::size_t i = log_nodes; i-- > 0;) busy |= nodes_[i].poll();
    return busy;
  }

  std::array<libraft_node, log_nodes> nodes_;
  std::array<raft_buffer, largest_round> batch_{};
  struct raft_apply request_ = {};
};

}  // namespace

contender libraft() {
  return log_contender<libraft_log>("log/libraft", "libraft-0.15.0",
                                    "LGPL-3.0-only WITH LGPL-3.0-linking-exception");
}

}  // namespace peers
