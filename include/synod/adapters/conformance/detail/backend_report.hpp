// SPDX-License-Identifier: BSL-1.0
// The input and the result of `check_backend`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "synod/backend.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::backends {

/// A running server. The checks use names of their own, so it need not be empty.
struct test_server {
  /// Returns a new client for this port of 127.0.0.1, which may be that of a relay.
  std::function<connection(std::uint16_t port)> connect{};
  /// Of the server. 0 skips the checks that lose and delay messages.
  std::uint16_t port = 0;
  /// Kills the server, or the leader of a cluster, and starts it again on its data. Optional.
  std::function<void()> restart{};
  bool is_fifo = true;  ///< waiters get a lock in the order of their requests
  /// Withdraws the rights of all clients, or grants them again. Optional.
  std::function<void(bool is_denied)> set_denied{};
  /// Gives all clients a new credential, calls `meanwhile`, and revokes the old one. Optional.
  std::function<void(std::function<void()> const& meanwhile)> rotate_credentials{};
};

struct check_options {
  std::vector<std::string> only{};              ///< names of checks; default: all
  clamped_duration hang_timeout = seconds(60);  ///< for anything that is expected to succeed
  std::string name_prefix = "t";  ///< of all names, so that the clients need rights on no others
  std::size_t handles = 100'000;  ///< for `handles_leave_nothing`
};

/// Converts to true if a check has passed and none has failed.
struct [[nodiscard]] backend_report {
  std::vector<std::string> passed{};
  std::vector<std::string> failed{};   ///< "NAME: what was expected"
  std::vector<std::string> skipped{};  ///< "NAME: why"

  explicit operator bool() const noexcept { return failed.empty() && !passed.empty(); }
  std::string text() const {
    std::string lines;
    for (std::string const& each : passed) lines.append("passed ").append(each).append("\n");
    for (std::string const& each : failed) lines.append("FAILED ").append(each).append("\n");
    for (std::string const& each : skipped) lines.append("skipped ").append(each).append("\n");
    return lines + std::to_string(passed.size()) + " passed, " + std::to_string(failed.size()) +
           " failed, " + std::to_string(skipped.size()) + " skipped";
  }
};

}  // namespace synod::inline SYNOD_ABI::backends
