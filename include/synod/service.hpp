// SPDX-License-Identifier: BSL-1.0
// A machine as a running service. Brings a whole node with it, which costs a unit many seconds:
// include it where the service is made, and service/replicated.hpp where it is only called.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/asio/running_host.hpp"
#include "synod/adapters/asio/service_host.hpp"
#include "synod/base/abi.hpp"
#include "synod/service/future.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/replicated.hpp"
#include "synod/service/service_options.hpp"

namespace synod::inline SYNOD_ABI {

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
template <class Machine, class Core = raft::core<adapters::raft_on_any_log>>
class service : private adapters::running_host, public replicated<Machine> {
 public:
  /// Runs in a thread of its own. `initial` is the same on all nodes. Throws `service_error`.
  explicit service(service_options const& options, Machine initial = {})
      : running_host(make(options, std::move(initial))), replicated<Machine>(host()) {}
  /// Runs in the loop of the caller, which one thread runs; stopped and destroyed in that thread,
  /// or when nobody runs the loop.
  service(boost::asio::io_context& loop, service_options const& options, Machine initial = {})
      : running_host(loop, make(options, std::move(initial))), replicated<Machine>(host()) {}

  /// Stops. In a thread of its own, not from a callback of the service.
  ~service() = default;
  /// An orderly end: calls under way end as not done, or as unknown, before it returns; later ones
  /// are `not_running`. The log is on disk, and its directory free.
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }
  /// Changes which nodes the service has, and their roles, while it runs: the new list, as `peers`.
  /// Start those that are new with `joins`; they catch up before they vote, and those that are left
  /// out serve until then. Returns once the list is
  /// in the log; `metrics` and `events` tell how far the change is. From any thread but that of the
  /// loop, at any node, as often as one likes: the last list counts. Throws `service_error` for a
  /// list that cannot be, and where no leader takes it within `call_timeout`.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current())
    requires reconfigurable<Core>
  {
    host().change_nodes(list, by);
  }
  /// Why the service ended by itself, such as a disk that failed; empty where it did not.
  std::string failure() const { return host().failure(); }
  /// How this node stands, and what it has done; from any thread, at any time, also after its end.
  service_metrics metrics() const { return static_cast<host_type const&>(host()).metrics(); }

 private:
  using host_type = adapters::service_host<Machine, Core>;

  static auto make(service_options const& options, Machine&& initial) {
    return [&options, &initial](boost::asio::io_context& loop) {
      auto host = std::make_shared<host_type>(loop, options);
      host->start(std::move(initial));
      return host;
    };
  }
};

}  // namespace synod::inline SYNOD_ABI
