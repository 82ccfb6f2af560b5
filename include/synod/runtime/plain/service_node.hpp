// SPDX-License-Identifier: BSL-1.0
// A node of a service as the code in its loop sees it, whatever its machine and its protocol.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <source_location>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/call_host.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/plain/backup_taker.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/metrics.hpp"

namespace synod::inline SYNOD_ABI {

namespace runtime {
class client_port;
}

namespace adapters {

/// But for `metrics` and `backup`, all of this is for the thread of the loop, while the node runs;
/// calls are made there by `attach`, `add` and `turn`.
class service_node : public call_host {
 public:
  /// From any thread, at any time: as the last turn of the loop left them.
  service_metrics metrics() const {
    std::lock_guard const lock(metrics_mutex_);
    return metrics_;
  }
  virtual service_metrics current_metrics() const = 0;
  /// The node's part of `/metrics`.
  virtual std::string prometheus_text() const = 0;

  /// What this node has applied, which may be less than the others have.
  virtual machine::sessions<runtime::any_machine> const& state() const noexcept = 0;
  virtual any_log const& log() const noexcept = 0;
  /// Begins to take one. False: there is nothing new, or one is under way.
  virtual bool take_snapshot() noexcept = 0;

  /// Who the service is to have, and where.
  virtual runtime::node_list const& nodes() const noexcept = 0;
  virtual bool is_connected(node_id node) const = 0;
  /// The `service_tuning::about` of a node that is connected.
  virtual std::string about(node_id node) const = 0;
  /// This node's `service_tuning::program`.
  virtual std::string program() const = 0;

  /// Why it has stopped by itself.
  virtual runtime::maybe_error const& failure() const = 0;
  /// Why `/readyz` fails; empty if it succeeds.
  virtual std::string unready() const = 0;

  /// The port of `service_options::clients`, as bound; 0 without one.
  virtual std::uint16_t client_port() const { return 0; }

  /// Whether this node asks to lead.
  virtual bool campaigns() const noexcept = 0;
  /// Where this node leads, that one is to lead; 0: any. `hands_over` until it does, or cannot.
  virtual void hand_over(node_id to) noexcept = 0;
  virtual bool hands_over() const noexcept = 0;
  /// Hands over, and then calls `ready`, perhaps immediately.
  virtual void prepare_to_stop(std::function<void()> const& ready) { ready(); }

  /// See `encryption::reload_certificates`. Does nothing without TLS.
  virtual bool reload_certificates() { return true; }

  /// For synod's own programs. Null without `service_options::clients`.
  virtual runtime::client_port* synod_client_port() { return nullptr; }

  /// See `basic_service::backup`. Not on the loop's thread.
  backup_info backup(std::string const& path, duration timeout, std::source_location by,
                     bool is_final = false) {
    SYNOD_EXPECTS_OF(by, can_block(),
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

  void publish_metrics(service_metrics const& now) {
    std::lock_guard const lock(metrics_mutex_);
    metrics_ = now;
  }
  /// What the node has done stays; it leads, follows and reaches nobody any more.
  void publish_stop() {
    if (backups_) backups_->stop();
    std::lock_guard const lock(metrics_mutex_);
    metrics_.who_leads = {metrics_.who_leads.ballot, std::nullopt, false};
    metrics_.connected = metrics_.calls = 0;
  }

  std::shared_ptr<runtime::backup_taker> backups_;  // null only if the driver has no files

 private:
  mutable std::mutex metrics_mutex_;  // guards the next
  service_metrics metrics_;
};

}  // namespace adapters
}  // namespace synod::inline SYNOD_ABI
