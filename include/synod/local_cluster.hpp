// SPDX-License-Identifier: BSL-1.0
// A replicated machine in one process: for tests and first steps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// First, so that its errors list few headers.
#include "synod/machine/detail/machine_hooks.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/plain/local_nodes.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/detail/limits.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI {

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
  static_assert(
      !detail::is_disk_machine<Machine>,
      "local_cluster: a disk_machine needs a synod::service, or synod/sim/simulate_disk.hpp");
  static_assert(sizeof(detail::machine_report<Machine>) != 0);

 public:
  /// 1 to 7 nodes. Virtual time begins at 0.
  explicit local_cluster(std::size_t nodes = 3, Machine initial = {},
                         std::source_location by = std::source_location::current())
      : local_cluster(std::make_unique<runtime::local_nodes>(
            nodes, detail::call_table<Machine>(), detail::erase_type<Machine>(std::move(initial)),
            by)) {}
  ~local_cluster() { nodes_->stop_client(); }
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
    using typed = typed_machine<Machine>;
    std::vector<std::byte> bytes(typed::whole_call_size(call));
    bytes.resize(typed::encode_whole_call(call, bytes).value());
    std::vector<std::byte> said;
    call_status const status =
        nodes_->call(question_of<Call, Machine> ? delivery::question : delivery::exactly_once,
                     bytes, at, said, by);
    if (status != call_status::done) return response{status};
    return read_reply<Machine, Call>(said);
  }

  /// As a power cut does: the node is gone, its log stays.
  void kill(std::size_t id, std::source_location by = std::source_location::current()) {
    nodes_->kill(id, by);
  }
  /// Starts a killed node again, on its log.
  void start(std::size_t id, std::source_location by = std::source_location::current()) {
    nodes_->start(id, by);
  }
  /// Takes a node off the network of the others. It runs on, and can be asked.
  void cut(std::size_t id, std::source_location by = std::source_location::current()) {
    nodes_->cut(id, by);
  }
  /// Connects it again.
  void reconnect(std::size_t id, std::source_location by = std::source_location::current()) {
    nodes_->reconnect(id, by);
  }

  /// Lets virtual time pass: a `synod::duration`, or a std::chrono one.
  void pass(any_duration time, std::source_location by = std::source_location::current()) {
    nodes_->pass(time, by);
  }
  /// The node that leads the majority. Lets time pass until there is one, at most `call_timeout`;
  /// 0: there is none.
  std::size_t leader() { return nodes_->leader(); }

  /// The virtual time.
  instant now() const noexcept { return nodes_->now(); }
  std::size_t size() const noexcept { return nodes_->size(); }
  bool runs(std::size_t id) const noexcept { return nodes_->runs(id); }
  /// What one node holds: it may be behind the others, until a second has passed. The node runs.
  Machine const& state(std::size_t id,
                       std::source_location by = std::source_location::current()) const& {
    return nodes_->state(id, by).template value<Machine>();
  }
  /// @cond
  Machine const& state(std::size_t) const&& SYNOD_NAME_THE_CLIENT;
  /// @endcond

  /// For each call, in virtual time.
  any_duration call_timeout = seconds(10);

 private:
  explicit local_cluster(std::unique_ptr<runtime::local_nodes> nodes)
      : replicated<Machine>(nodes->target()), nodes_(std::move(nodes)) {
    nodes_->use_timeout(call_timeout);
  }

  std::unique_ptr<runtime::local_nodes> nodes_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
