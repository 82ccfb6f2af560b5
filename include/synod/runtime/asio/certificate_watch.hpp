// SPDX-License-Identifier: BSL-1.0
// Reloads a node's certificates, and tells when they have expired.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <ctime>

#include "synod/base/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/wire/encryption.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class certificate_watch final : public certificate_source {
 public:
  /// `tls` is null, or outlives the watch.
  certificate_watch(alarm_queue& alarms, adapters::encryption* tls) : alarms_(alarms), tls_(tls) {}

  void start() {
    if (tls_ == nullptr) return;
    tls_->look();
    alarm_.set(alarms_.now() + seconds(1));
  }
  void stop() { alarm_.cancel(); }

  std::uint64_t expires_at() const noexcept override {
    return tls_ != nullptr ? tls_->expires_at() : 0;
  }
  bool has_expired() const noexcept override {
    return expires_at() != 0 && expires_at() < static_cast<std::uint64_t>(std::time(nullptr));
  }
  bool reload() override { return tls_ == nullptr || tls_->reload_certificates(); }

 private:
  alarm_queue& alarms_;
  adapters::encryption* tls_;
  alarm_queue::alarm alarm_{alarms_, [this] { start(); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
