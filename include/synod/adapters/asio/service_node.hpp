// SPDX-License-Identifier: BSL-1.0
// A node of a service as the code in its loop sees it, whichever protocol it agrees by.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <source_location>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/base/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/asio/backup_taker.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/peer_address.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/backup_runner.hpp"
#endif

namespace synod::inline SYNOD_ABI {

namespace runtime {
class client_port;
}

namespace adapters {

/// `Machine` works on bytes. But for `metrics`, all of this is for the thread of the loop, while
/// the node runs; calls are made there by `attach`, `add` and `turn`.
template <class Machine>
class service_node : public call_host {
 public:
  /// From any thread, at any time: as the last turn of the loop left them.
  service_metrics metrics() const {
    std::lock_guard const lock(metrics_mutex_);
    return metrics_;
  }
  virtual service_metrics current_metrics() const = 0;

  /// What this node has applied, which may be less than the others have.
  virtual machine::sessions<Machine> const& state() const noexcept = 0;
  virtual any_log const& log() const noexcept = 0;
  /// Begins to take one. False: there is nothing new, or one is under way.
  virtual bool take_snapshot() noexcept = 0;

  /// Who the service is to have, and where.
  virtual std::vector<peer_location> const& nodes() const noexcept = 0;
  virtual bool is_connected(node_id node) const = 0;
  /// The `service_tuning::about` of a node that is connected.
  virtual std::string about(node_id node) const = 0;
  /// This node's `service_tuning::program`.
  virtual std::string program() const { return service_tuning{}.program; }

  /// Why `/readyz` fails; empty if it succeeds.
  virtual std::string unready() const { return {}; }

  /// The port of `service_options::clients`, as bound; 0 without one.
  virtual std::uint16_t client_port() const { return 0; }

  /// Whether this node asks to lead.
  virtual bool campaigns() const noexcept = 0;
  /// Where this node leads, that one is to lead; 0: any. `hands_over` until it does, or cannot.
  virtual void hand_over(node_id to) noexcept = 0;
  virtual bool hands_over() const noexcept = 0;

  /// See `encryption::reload_certificates`. Does nothing without TLS.
  virtual bool reload_certificates() { return true; }

  /// For synod's own programs. Null without `service_options::clients`.
  virtual runtime::client_port* synod_client_port() { return nullptr; }

  /// See `basic_service::backup`. Not on the loop's thread.
  backup_info backup(std::string const& path, duration timeout, std::source_location by,
                     bool is_final = false) {
    SYNOD_EXPECTS_OF(by, !loop_.get_executor().running_in_this_thread(),
                     "backup: would block the service's thread; use node().start_backup there");
    return backups_->take(path, timeout, is_final);
  }
  /// Takes a backup in the background. `done` runs on the loop, with an empty string or the error,
  /// unless the node stops first. Throws `service_error` while another backup is in progress.
  void start_backup(std::string const& path, duration timeout,
                    std::function<void(std::string const&)> done) {
    backups_->start(path, timeout, std::move(done));
  }

 protected:
  using call_host::call_host;
  ~service_node() = default;

  void note_metrics() {
    std::lock_guard const lock(metrics_mutex_);
    metrics_ = current_metrics();
  }
  /// What the node has done stays; it leads, follows and reaches nobody any more.
  void note_end() {
    backups_->stop();
    std::lock_guard const lock(metrics_mutex_);
    metrics_.who_leads = {metrics_.who_leads.ballot, std::nullopt, false};
    metrics_.connected = metrics_.calls = 0;
  }

 private:
  mutable std::mutex metrics_mutex_;
  service_metrics metrics_;
  std::shared_ptr<runtime::backup_taker> backups_ =
      runtime::make_backup_runner(loop_, *this, calls_);
};

/// Opens the log and takes part. Throws `service_error`. Defined in service_host.hpp.
template <class Machine, class Core>
std::shared_ptr<service_node<Machine>> start_node(boost::asio::io_context& loop,
                                                  std::span<synod::detail::call_type const> types,
                                                  service_options const& options,
                                                  service_tuning const& tuning, Machine initial);

}  // namespace adapters
}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
