// SPDX-License-Identifier: BSL-1.0
// The commands and queries of `lock_machine`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"
#include "synod/coordination/fencing_token.hpp"
#include "synod/machine/context.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// The holder of a lock, and the value it has published.
struct leader_info {
  fencing_token token;
  std::string value;

  friend bool operator==(leader_info const&, leader_info const&) = default;
};

namespace lock_calls {

/// The capacity of a mutex. An exclusive holder takes all permits, a shared holder one.
inline constexpr std::uint32_t all_permits = UINT32_MAX;

/// Blocks until the request is granted, and returns the token's value. `not_found` once the request
/// is withdrawn, released or past its `max_wait`.
struct await_grant {
  lease_id lease{};
  std::uint64_t request = 0;
};
/// Removes a request, whether it is waiting, granted or absent.
struct withdraw {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
};
/// Returns the token's value, or nothing if the request waits. Repeating it changes nothing.
struct acquire {
  using wait_query = await_grant;
  using withdraw_command = withdraw;
  lease_id lease{};
  std::uint64_t request = 0;
  std::string name{};
  std::uint32_t permits = all_permits;
  std::uint32_t capacity = all_permits;  ///< `already_exists` if the lock is in use with another
  std::optional<duration> max_wait{};    ///< zero: `busy` instead of waiting
  duration lock_delay{};                 ///< see `lock_options`
  std::string value{};
};
/// `stale_token` unless this lease holds the lock with this token.
struct release {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  fencing_token token{};
};
/// Replaces a holder's value. Rejected like `release`.
struct proclaim {
  lease_id lease{};
  fencing_token token{};
  std::string value{};
};
/// The oldest holder, if any. With `waits`, blocks while the response would equal `known`.
struct get_holder {
  std::string name{};
  bool waits = false;
  std::optional<leader_info> known{};
};
/// `stale_token` unless the token belongs to a current holder.
struct check_token {
  fencing_token token{};
};

}  // namespace lock_calls

}  // namespace synod::inline SYNOD_ABI::coordination
