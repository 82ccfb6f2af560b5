// SPDX-License-Identifier: BSL-1.0
// The nodes of a `local_cluster`. They do not depend on its machine, so they are compiled once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/net/detail/loopback.hpp"
#include "synod/raft/core.hpp"
#include "synod/replica/replica.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/calls/virtual_client.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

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

  detail::date_use dates = detail::date_use::none;

  detail::date_use synod_date_use() const noexcept { return dates; }
  static std::optional<std::uint64_t> synod_date(instant now) noexcept {
    return detail::simulated_unix_ms + now.ns / 1'000'000;
  }
  void on_answer(ticket id, answer const& what) noexcept;
  void disconnect();
};

/// See `local_cluster` for the public functions.
class local_nodes {
 public:
  local_nodes(std::size_t nodes, std::span<detail::call_type const> types, any_machine initial,
              std::source_location by);
  ~local_nodes();
  local_nodes(local_nodes const&) = delete;
  local_nodes& operator=(local_nodes const&) = delete;

  /// Before the first call. The user may change `timeout` at any time.
  void use_timeout(any_duration const& timeout) noexcept { call_timeout_ = &timeout; }
  /// For calls through `replicated`.
  detail::call_target& target() const noexcept { return *concurrent_; }
  /// Ends those calls, and runs their callbacks.
  void stop_client();

  /// Sends an encoded call to node `at`, or to any if that is 0, and waits for its end.
  call_status call(delivery how, std::span<std::byte const> bytes, std::size_t at,
                   std::vector<std::byte>& response, std::source_location by);

  void kill(std::size_t id, std::source_location by);
  void start(std::size_t id, std::source_location by);
  void cut(std::size_t id, std::source_location by);
  void reconnect(std::size_t id, std::source_location by);

  void pass(any_duration time, std::source_location by);
  std::size_t leader();

  instant now() const noexcept { return now_; }
  std::size_t size() const noexcept { return nodes_.size(); }
  bool runs(std::size_t id) const noexcept {
    return id >= 1 && id <= nodes_.size() && nodes_[id - 1].running.has_value();
  }
  any_machine const& state(std::size_t id, std::source_location by) const;

 private:
  static constexpr std::size_t max_command_bytes = std::size_t{1} << 20;  // as of a service
  static constexpr std::size_t max_response_bytes = std::size_t{1} << 20;
  /// Whoever takes longer to answer is not waited for.
  static constexpr duration longest_attempt = seconds(1);

  using core = raft::core<raft_in_memory>;
  using network = loopback<typename core::message, true>;
  using sessions = machine::sessions<any_machine>;
  using node = replica<core, typename network::endpoint, sessions, local_client>;
  struct place {
    memory_log log;
    std::optional<node> running;
    bool is_reachable = false;
  };

  struct concurrent_client final : virtual_client {
    concurrent_client(local_nodes* owner, std::span<detail::call_type const> types)
        : virtual_client(types, max_command_bytes), cluster(owner) {}

    instant now() const override { return cluster->now_; }
    duration default_timeout() const override { return *cluster->call_timeout_; }
    void step() override { cluster->turn(now() + seconds(1)); }

    void propose(ticket id, payload entries);
    void query(ticket id, std::span<std::byte const> question);
    bool cancel_query(ticket id);
    static ticket marked(ticket id) { return {id.value | local_client::concurrent_bit}; }
    node* open(ticket id);

    local_nodes* cluster;
    std::size_t at = 1;
  };

  static sessions make_machine(any_machine initial);
  static std::vector<node_id> names(std::size_t nodes);

  void expect_node(std::size_t id, std::source_location by) const {
    SYNOD_EXPECTS_OF(by, id <= nodes_.size(), "local_cluster: unknown node ID");
  }
  void expect_running(std::size_t id, std::source_location by) const;
  bool leads(std::size_t id) const noexcept;
  ballot term_of(std::size_t id) const noexcept;

  /// All nodes hold the same where they have applied the same, or the machine is none.
  void compare_states(std::source_location by) const;

  void connect(std::size_t id, bool on);

  /// Delivers the client's requests to node `at`, or to any running node if that is 0.
  struct route {
    local_nodes& cluster;
    std::size_t at;

    void propose(ticket id, payload entries);
    void query(ticket id, std::span<std::byte const> question);
    node* open(ticket id);
  };

  /// Runs the cluster until the call has ended.
  call_status complete(delivery how, std::span<std::byte const> bytes, std::size_t at,
                       std::vector<std::byte>& response);
  /// The one that answered last, or the next one that runs.
  std::size_t next_running() noexcept;

  /// Everything that happens now; where nothing does, time goes on to what comes next.
  void turn(instant limit);

  any_duration const* call_timeout_ = nullptr;
  std::unique_ptr<concurrent_client> concurrent_;
  instant now_;
  sessions initial_;
  local_client client_;
  instant client_time_;  // runs only during calls, so that `pass` alone discards no live session
  std::vector<place> nodes_;
  network net_;
  std::uint64_t executed_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime

// The implementation headers do not have these, since a local cluster needs no node.
#if !defined(SYNOD_LINKS_LIBRARY)
#include "synod/runtime/plain/local_nodes.ipp"
#endif
