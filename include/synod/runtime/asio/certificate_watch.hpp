// SPDX-License-Identifier: BSL-1.0
// Reloads a node's certificates, and tells when they have expired.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/service/detail/metrics_writer.hpp"
#include "synod/wire/detail/encryption.hpp"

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

/// Empty without TLS.
inline std::string tls_metrics(adapters::encryption const* tls) {
  detail::metrics_writer out;
  if (tls != nullptr) {
    out.add("certificates_last_reload_successful",
            "0 while the TLS files are unusable and the previous ones apply.",
            tls->is_outdated() ? 0U : 1U);
    if (std::uint64_t const at = tls->authority_expires_at(); at != 0)
      out.add("authority_expiry_timestamp_seconds",
              "Next expiry among the trusted authorities, in Unix time.", at);
  }
  return out.take();
}

}  // namespace synod::inline SYNOD_ABI::runtime
