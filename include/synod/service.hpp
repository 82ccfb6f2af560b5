// SPDX-License-Identifier: BSL-1.0
// A machine as a running service. Brings a whole node with it, which costs a unit many seconds:
// include it where the service is made, and service/replicated.hpp where it is only called.
// The compiled library (docs/installation.md) has the node ready.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <concepts>
#include <memory>
#include <string>
#include <utility>

// First, so that their errors list few headers.
#include "synod/machine/detail/byte_machine_hooks.hpp"
#include "synod/machine/detail/machine_hooks.hpp"

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/start_service.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/detail/byte_calls.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/detail/limits.hpp"
#include "synod/service/detail/metrics.hpp"
#include "synod/service/detail/raft_on_any_log.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/service/future.hpp"
#include "synod/service/replicated.hpp"
#include "synod/text.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/adapters/asio/service_host.hpp"
#endif

namespace synod::inline SYNOD_ABI {

#if defined(SYNOD_SEPARATE_COMPILATION)
namespace runtime {
extern template started_host<adapters::service_node> start_service<>(boost::asio::io_context&,
                                                                     service_options const&,
                                                                     service_tuning const&,
                                                                     plain_program);
}  // namespace runtime
#endif

namespace detail {
template <class Core>
struct core_report {
  static_assert(runtime::widened<Core>::is_known_core,
                "service: the core must be a Raft, Paxos or Zab core");
  static_assert(runtime::widened<Core>::has_own_messages,
                "service: nodes exchange synod's own messages; remove option::message");
};
}  // namespace detail

template <class Machine>
class database_opener;  // disk_machine.hpp

/// What all services have, whatever their machine and their protocol.
class basic_service : private runtime::running_host<adapters::service_node> {
 public:
  /// Stops. In a thread of its own, not from a callback of the service.
  virtual ~basic_service() = default;
  /// An orderly end: calls under way end as not done, or as unknown, before it returns; later ones
  /// are `not_running`. The log is on disk, and its directory free.
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }
  /// Why the service ended by itself, such as a disk that failed; empty where it did not.
  std::string failure() const { return running_host::failure(); }
  /// How this node stands, and what it has done; from any thread, at any time, also after its end.
  service_metrics metrics() const { return node().metrics(); }
  /// Writes a verified backup to a new file, while the service runs. It contains every write that
  /// any node acknowledged before this call. `timeout`, at most an hour, limits the wait for those
  /// writes, not the copy. Blocks, so do not call it on the service's thread. Throws
  /// `service_error`. To restore, see adapters/files/restore.hpp.
  backup_info backup(std::string const& path, clamped_duration timeout = seconds(10),
                     std::source_location by = std::source_location::current()) {
    return node().backup(path, std::min<duration>(timeout, hours(1)), by);
  }
  /// Like `backup`, but first seals the cluster: from then on every node ends commands as `sealed`,
  /// also after a restart. Only such a backup moves to disk (docs/disk-machines.md). If it fails,
  /// repeat it, or call `unseal`.
  backup_info final_backup(std::string const& path, clamped_duration timeout = seconds(10),
                           std::source_location by = std::source_location::current()) {
    return node().backup(path, std::min<duration>(timeout, hours(1)), by, true);
  }
  /// For code that runs in the loop of the service.
  adapters::service_node& node() const noexcept { return handle(); }

 protected:
  // Templates, so that only a program that creates a service compiles the node.
  template <class Node = runtime::plain_node>
  basic_service(service_options const& options, service_tuning const& tuning,
                runtime::plain_program program)
      : running_host(starter<Node>(options, tuning, program)) {}
  template <class Node = runtime::plain_node>
  basic_service(boost::asio::io_context& loop, service_options const& options,
                service_tuning const& tuning, runtime::plain_program program)
      : running_host(loop, starter<Node>(options, tuning, program)) {}

  /// `Calls` has the list of calls.
  template <class Calls, class Core>
  static runtime::plain_program program_of(runtime::any_machine initial) {
    return {std::move(initial), detail::call_table<Calls>(), runtime::kind_of<Core>()};
  }

 private:
  template <class Node>
  static auto starter(service_options const& options, service_tuning const& tuning,
                      runtime::plain_program& program) {
    return [&](boost::asio::io_context& loop) {
      return runtime::start_service<Node>(loop, options, tuning, std::move(program));
    };
  }
};

/// One node of a replicated machine (machine/typed_machine.hpp): log, disk, connections, sessions,
/// retries and the way to the leader. `call` and `submit` are those of `replicated`.
///
///     synod::service<accounts> bank{{.id = 1, .peers = "1=10.0.0.1:7379,2=…", .data = "bank"}};
///     auto const paid = bank.call(transfer{"ann", "bob", 30});
///     if (paid) std::cout << paid->left;
///     else std::cout << paid.what();
///
/// The nodes agree by `Core`, the same one on all of them: Raft, `paxos::core` or `zab::core`, on
/// `any_log` and with any quorums.
template <class Machine, class Core = raft::core<raft_on_any_log>>
class service : public basic_service, public replicated<Machine> {
  static_assert(sizeof(detail::service_report<Machine>) != 0);
  static_assert(sizeof(detail::core_report<Core>) != 0);

 public:
  /// Runs in a thread of its own. `initial` only bootstraps a new cluster. Throws `service_error`.
  explicit service(service_options const& options, Machine initial = {})
      : basic_service(options, {},
                      program_of<Machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(node()) {}
  /// Runs in the loop of the caller, which one thread runs; stopped and destroyed in that thread,
  /// or when nobody runs the loop.
  service(boost::asio::io_context& loop, service_options const& options, Machine initial = {})
      : basic_service(loop, options, {},
                      program_of<Machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(node()) {}

  /// With advanced settings.
  service(service_options const& options, Machine initial, service_tuning const& tuning)
      : basic_service(options, tuning,
                      program_of<Machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(node()) {}
  service(boost::asio::io_context& loop, service_options const& options, Machine initial,
          service_tuning const& tuning)
      : basic_service(loop, options, tuning,
                      program_of<Machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(node()) {}

  /// With the result of `open_database` or `adopt_database`.
  template <std::same_as<Machine> OnDisk>
  service(service_options const& options, database_opener<OnDisk> const& database,
          service_tuning const& tuning = {})
      : basic_service(options, tuning, program_of<Machine, Core>(database.erase())),
        replicated<Machine>(node()) {}
  template <std::same_as<Machine> OnDisk>
  service(boost::asio::io_context& loop, service_options const& options,
          database_opener<OnDisk> const& database, service_tuning const& tuning = {})
      : basic_service(loop, options, tuning, program_of<Machine, Core>(database.erase())),
        replicated<Machine>(node()) {}

  /// Changes which nodes the service has, and their roles, while it runs: the new list, as `peers`.
  /// Start those that are new with `joins`; they catch up before they vote, and those that are left
  /// out serve until then. Returns once the list is in the log; `metrics` and `events` tell how far
  /// the change is. From any thread but that of the loop, at any node, as often as one likes: the
  /// last list counts. Throws `service_error` for a list that cannot be, and where no leader takes
  /// it within `call_timeout`. Raft, Paxos and Zab are `reconfigurable`.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current())
    requires reconfigurable<typename runtime::widened<Core>::type>
  {
    node().change_nodes(list, by);
  }
  /// Abandons a move: the cluster accepts commands again. Delete its final backups first, because
  /// they lack what follows. Blocks. Repeat it after `unknown`.
  reply<void> unseal(std::source_location by = std::source_location::current()) {
    return detail::limit_calls<Machine>{*this, by}.set_seal(false);
  }
};

/// The same of a machine that works on bytes (machine/detail/state_machine.hpp), such as
/// `machine::kv`. Its calls are `byte_command` and `byte_question`; it has no versions.
template <queryable Machine, class Core>
class service<Machine, Core> : public basic_service, public replicated<byte_machine> {
  static_assert(sizeof(typename detail::byte_machine_finding<Machine>::report) != 0);
  static_assert(sizeof(detail::core_report<Core>) != 0);

 public:
  explicit service(service_options const& options, Machine initial = {},
                   service_tuning const& tuning = {})
      : basic_service(
            options, tuning,
            program_of<byte_machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated(node()) {}
  service(boost::asio::io_context& loop, service_options const& options, Machine initial = {},
          service_tuning const& tuning = {})
      : basic_service(
            loop, options, tuning,
            program_of<byte_machine, Core>(detail::erase_type<Machine>(std::move(initial)))),
        replicated(node()) {}

  /// As of a typed machine's service.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current())
    requires reconfigurable<typename runtime::widened<Core>::type>
  {
    node().change_nodes(list, by);
  }
  reply<void> unseal(std::source_location by = std::source_location::current()) {
    return detail::limit_calls<byte_machine>{*this, by}.set_seal(false);
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
