// SPDX-License-Identifier: BSL-1.0
// A node of a plain or a sharded service, without I/O. The Asio host and the simulators run it.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/service/detail/scheduler.hpp"
#include "synod/service/detail/service_error.hpp"
#include "synod/service/detail/status_report.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A node's own certificates.
class certificate_source {
 public:
  /// In Unix time; 0 without a certificate.
  virtual std::uint64_t expires_at() const noexcept = 0;
  virtual bool has_expired() const noexcept = 0;
  /// See `encryption::reload_certificates`.
  virtual bool reload() = 0;

 protected:
  ~certificate_source() = default;
};

/// `peers` is null without TLS, and the others may be. They outlive the node.
struct link_security {
  adapters::encryption* peers = nullptr;
  adapters::encryption* clients = nullptr;
  certificate_source* certificates = nullptr;

  std::uint64_t expires_at() const noexcept {
    return certificates != nullptr ? certificates->expires_at() : 0;
  }
  /// Why `/readyz` fails: the certificate, or else `otherwise`.
  std::string unready(std::string const& otherwise) const {
    bool const has_expired = certificates != nullptr && certificates->has_expired();
    return has_expired ? "its certificate has expired" : otherwise;
  }
};

/// What a driver gives to either kind of node. The references outlive the node.
struct node_environment {
  alarm_queue& alarms;
  detail::scheduler& clock;
  /// Called once if a started node stops by itself. It must neither stop nor destroy the node.
  std::function<void(service_error const&)> on_failure = {};
  link_security tls = {};
  /// From any thread. Runs the task later in the node's thread, where it may destroy the service.
  std::function<void(std::function<void()>)> post = {};
};

/// For one thread. Destroying it between two events, without `stop`, is like a crash.
class node {
 public:
  virtual ~node() = default;

  /// Recovers and listens. Throws `service_error`.
  virtual void start() = 0;
  /// Calls `ready`, perhaps immediately, once a stop would disturb least. Calls continue meanwhile.
  virtual void prepare_to_stop(std::function<void()> const& ready) { ready(); }
  /// Sends the calls that have been submitted, before a `stop` that cannot wait.
  virtual void send_now() {}
  /// Ends all calls and closes all connections.
  virtual void stop() = 0;
  /// After `stop`, and after the clock has stopped: runs the callbacks that are left. Returns the
  /// first exception that one of them threw.
  virtual std::exception_ptr notify_callers() { return nullptr; }
  /// The last step, also after a failed start: makes the last writes, which may take long. Runs no
  /// callback, and may be repeated.
  virtual void close() {}
  /// Call it when the storage's or the database's thread has reported progress.
  virtual void on_storage_progress() = 0;

  /// Why it has stopped by itself.
  virtual maybe_error const& failure() const = 0;
  /// Why `/readyz` fails; empty if it succeeds.
  virtual std::string unready() const = 0;
  /// Its own metrics, without the samples of `status`.
  virtual std::string prometheus_text() const = 0;
  /// The members, and what the state machines report.
  virtual detail::status_report status() const = 0;
  /// Between turns: null, or the invariant that does not hold.
  virtual char const* broken_invariant() const = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
