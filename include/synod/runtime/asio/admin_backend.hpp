// SPDX-License-Identifier: BSL-1.0
// What `admin` needs from each kind of service.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/base/time.hpp"
#include "synod/service/limits.hpp"
#include "synod/shard/service_status.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The operations are those of `admin`.
class admin_backend {
 public:
  virtual ~admin_backend() = default;
  virtual reply<service_status> status() = 0;
  /// Adds the node `entry`, unless that is empty, and removes `leaving`, unless that is 0.
  virtual reply<void> change_nodes(std::string_view entry, std::uint64_t leaving) = 0;
  virtual reply<void> update_nodes(std::string_view entries) = 0;
  virtual reply<void> cancel_drain(std::uint64_t id) = 0;
  virtual reply<void> transfer_leadership(std::uint64_t to, std::optional<std::uint32_t> shard) = 0;
  virtual reply<std::vector<limit_info>> limits() = 0;
  virtual reply<void> set_limit(std::string_view name, std::uint64_t value) = 0;
  virtual std::uint64_t backup(std::string const& path) = 0;
  virtual std::uint64_t final_backup(std::string const& path) = 0;
  virtual reply<void> unseal() = 0;
};

/// Repeats `step` until it returns a status. Returns `otherwise` once the time is up.
call_status poll(duration timeout, call_status otherwise, auto const& step) {
  auto const end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(timeout.ns);
  do {
    if (std::optional<call_status> const status = step()) return *status;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  } while (std::chrono::steady_clock::now() < end);
  return otherwise;
}

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
