// SPDX-License-Identifier: BSL-1.0
// What `admin` needs from each kind of service.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"
#include "synod/service/detail/limits.hpp"
#include "synod/shard/detail/service_status.hpp"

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
  /// Has no effect unless an upgrade is held.
  virtual call_status request_finalization() = 0;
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

inline call_status finalize_upgrade_of(admin_backend& service, duration timeout) {
  bool has_asked = false;
  std::uint32_t held_version = 0;
  call_status const found =
      poll(timeout, call_status::timed_out, [&]() -> std::optional<call_status> {
        auto const now = service.status();
        if (!now || now->is_stale) return std::nullopt;
        upgrade_status const& upgrade = now->upgrade;
        if (upgrade.phase == upgrade_phase::none || (has_asked && upgrade.version > held_version))
          return call_status::done;
        if (upgrade.phase == upgrade_phase::rolling) {
          auto const newer = std::ranges::count(upgrade.nodes, true, &node_program::is_newer);
          if (newer >= std::ssize(now->members)) return std::nullopt;  // it is coming into force
          return call_status::not_understood;
        }
        held_version = upgrade.version;
        bool const are_all_up = std::ranges::all_of(now->members, &member_status::is_connected);
        if (now->sharded && !are_all_up && !has_asked) return call_status::too_few_nodes;
        call_status const sent = service.request_finalization();
        if (sent == call_status::permission_denied) return sent;
        has_asked = true;
        return std::nullopt;
      });
  return found == call_status::timed_out && has_asked ? call_status::unknown : found;
}

}  // namespace synod::inline SYNOD_ABI::runtime
