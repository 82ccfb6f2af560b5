// SPDX-License-Identifier: BSL-1.0
// A machine as a running service. Brings a whole node with it, which costs a unit many seconds:
// include it where the service is made, and service/replicated.hpp where it is only called.
// The compiled library (docs/compile-time.md) has the node ready.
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

#include "synod/adapters/asio/running_host.hpp"
#include "synod/adapters/asio/service_node.hpp"
#include "synod/base/abi.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/byte_calls.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/future.hpp"
#include "synod/service/limits.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/raft_on_any_log.hpp"
#include "synod/service/replicated.hpp"
#include "synod/service/service_options.hpp"
#include "synod/text.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/adapters/asio/service_host.hpp"
#endif

namespace synod::inline SYNOD_ABI {

#if defined(SYNOD_LINKS_LIBRARY)
namespace adapters {
template <class Machine, class Core>
class service_host;

extern template std::shared_ptr<service_node<runtime::any_machine>>
start_node<runtime::any_machine, raft::core<raft_on_any_log>>(
    boost::asio::io_context&, std::span<synod::detail::call_type const>, service_options const&,
    service_tuning const&, runtime::any_machine);
}  // namespace adapters
#endif

template <class Machine>
class database_opener;  // disk_machine.hpp

/// What all services have, whichever protocol they agree by. `Machine` is the one on bytes.
template <class Machine>
class basic_service : protected adapters::running_host {
 public:
  /// Stops. In a thread of its own, not from a callback of the service.
  virtual ~basic_service() = default;
  /// An orderly end: calls under way end as not done, or as unknown, before it returns; later ones
  /// are `not_running`. The log is on disk, and its directory free.
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }
  /// Why the service ended by itself, such as a disk that failed; empty where it did not.
  std::string failure() const { return host().failure(); }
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
  /// also after a restart. Only such a backup moves to disk (docs/disk-adoption.md). If it fails,
  /// repeat it, or call `unseal`.
  backup_info final_backup(std::string const& path, clamped_duration timeout = seconds(10),
                           std::source_location by = std::source_location::current()) {
    return node().backup(path, std::min<duration>(timeout, hours(1)), by, true);
  }
  /// For code that runs in the loop of the service.
  adapters::service_node<Machine>& node() const noexcept {
    return static_cast<adapters::service_node<Machine>&>(host());
  }

 protected:
  using running_host::running_host;

  /// `Calls` has the list of calls.
  template <class Calls, class Core>
  static auto starts(service_options const& options, service_tuning const& tuning,
                     Machine&& initial) {
#if defined(SYNOD_LINKS_LIBRARY)
    if constexpr (!std::same_as<Core, raft::core<raft_on_any_log>>) {
      static_assert(detail::is_complete<adapters::service_host<Machine, Core>>,
                    "service: for another protocol, include "
                    "synod/adapters/asio/service_host.hpp");
    }
#endif
    return [&](boost::asio::io_context& loop) {
      return adapters::start_node<Machine, Core>(loop, detail::call_table<Calls>(), options, tuning,
                                                 std::move(initial));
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
/// The nodes agree by `Core`, the same one on all of them: any log protocol on `any_log`, such as
/// `paxos::core`.
template <class Machine, class Core = raft::core<raft_on_any_log>>
class service : public basic_service<runtime::any_machine>, public replicated<Machine> {
  static_assert(sizeof(detail::service_report<Machine>) != 0);

 public:
  /// Runs in a thread of its own. `initial` only bootstraps a new cluster. Throws `service_error`.
  explicit service(service_options const& options, Machine initial = {})
      : basic_service(
            starts<Machine, Core>(options, {}, detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(host()) {}
  /// Runs in the loop of the caller, which one thread runs; stopped and destroyed in that thread,
  /// or when nobody runs the loop.
  service(boost::asio::io_context& loop, service_options const& options, Machine initial = {})
      : basic_service(loop, starts<Machine, Core>(options, {},
                                                  detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(host()) {}

  /// With advanced settings.
  service(service_options const& options, Machine initial, service_tuning const& tuning)
      : basic_service(starts<Machine, Core>(options, tuning,
                                            detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(host()) {}
  service(boost::asio::io_context& loop, service_options const& options, Machine initial,
          service_tuning const& tuning)
      : basic_service(loop, starts<Machine, Core>(options, tuning,
                                                  detail::erase_type<Machine>(std::move(initial)))),
        replicated<Machine>(host()) {}

  /// With the result of `open_database` or `adopt_database`.
  template <std::same_as<Machine> OnDisk>
  service(service_options const& options, database_opener<OnDisk> const& database,
          service_tuning const& tuning = {})
      : basic_service(starts<Machine, Core>(options, tuning, database.erase())),
        replicated<Machine>(host()) {}
  template <std::same_as<Machine> OnDisk>
  service(boost::asio::io_context& loop, service_options const& options,
          database_opener<OnDisk> const& database, service_tuning const& tuning = {})
      : basic_service(loop, starts<Machine, Core>(options, tuning, database.erase())),
        replicated<Machine>(host()) {}

  /// Changes which nodes the service has, and their roles, while it runs: the new list, as `peers`.
  /// Start those that are new with `joins`; they catch up before they vote, and those that are left
  /// out serve until then. Returns once the list is in the log; `metrics` and `events` tell how far
  /// the change is. From any thread but that of the loop, at any node, as often as one likes: the
  /// last list counts. Throws `service_error` for a list that cannot be, and where no leader takes
  /// it within `call_timeout`. Raft, Paxos and Zab are `reconfigurable`.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current())
    requires reconfigurable<Core>
  {
    host().change_nodes(list, by);
  }
  /// Abandons a move: the cluster accepts commands again. Delete its final backups first, because
  /// they lack what follows. Blocks. Repeat it after `unknown`.
  reply<void> unseal(std::source_location by = std::source_location::current()) {
    return detail::limit_calls<Machine>{*this, by}.set_seal(false);
  }
};

/// The same of a machine that works on bytes (machine/state_machine.hpp), such as `machine::kv`.
/// Its calls are `byte_command` and `byte_question`; it has no versions.
template <queryable Machine, class Core>
class service<Machine, Core> : public basic_service<runtime::any_machine>,
                               public replicated<byte_machine> {
  static_assert(sizeof(typename detail::byte_machine_finding<Machine>::report) != 0);

 public:
  explicit service(service_options const& options, Machine initial = {},
                   service_tuning const& tuning = {})
      : basic_service(starts<byte_machine, Core>(options, tuning,
                                                 detail::erase_type<Machine>(std::move(initial)))),
        replicated(this->host()) {}
  service(boost::asio::io_context& loop, service_options const& options, Machine initial = {},
          service_tuning const& tuning = {})
      : basic_service(loop, starts<byte_machine, Core>(
                                options, tuning, detail::erase_type<Machine>(std::move(initial)))),
        replicated(this->host()) {}

  /// As of a typed machine's service.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current())
    requires reconfigurable<Core>
  {
    this->host().change_nodes(list, by);
  }
  reply<void> unseal(std::source_location by = std::source_location::current()) {
    return detail::limit_calls<byte_machine>{*this, by}.set_seal(false);
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
