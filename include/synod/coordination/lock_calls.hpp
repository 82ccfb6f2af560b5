// SPDX-License-Identifier: BSL-1.0
// The commands and queries of `lock_machine`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/coordination/fencing_token.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// The holder of a lock, and the value it has published.
struct leader_info {
  fencing_token token;
  std::string value;

  friend bool operator==(leader_info const&, leader_info const&) = default;
};

/// As the client reports it. Empty for one of a `local_cluster`, or of an older release.
struct lock_owner {
  std::string host{};
  std::string process{};            ///< "name[pid]"
  std::uint64_t since_unix_ms = 0;  ///< of the request or, once granted, of the grant
};

/// `delayed`: the holder has lost the lock, which is not available yet.
enum class claim_state : std::uint8_t { waiting, holding, delayed };
constexpr claim_state last_value(claim_state) { return claim_state::delayed; }
constexpr char const* name_of(claim_state state) noexcept {
  if (state == claim_state::waiting) return "waiting";
  return state == claim_state::holding ? "holding" : "delayed";
}

/// A holder of a lock, or a waiter.
struct claim_info {
  fencing_token token{};
  claim_state state = claim_state::waiting;
  std::uint32_t permits = 0;  ///< `lock_calls::all_permits` for an exclusive claim
  lock_owner owner{};
  std::string value{};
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
/// `invalid_ttl` if the lease's TTL exceeds the machine's `max_ttl`.
struct acquire {
  using synod_uses_reserve = void;
  using wait_query = await_grant;
  using withdraw_command = withdraw;
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
  std::string name{};
  std::uint32_t permits = all_permits;
  std::uint32_t capacity = all_permits;  ///< `already_exists` if the lock is in use with another
  std::optional<duration> max_wait{};    ///< zero: `busy` instead of waiting
  duration lock_delay{};                 ///< see `lock_options`
  std::string value{};
  lock_owner owner{};
};
/// `stale_token` unless this lease holds the lock with this token.
struct release {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  fencing_token token{};
};
/// Replaces a holder's value. Rejected like `release`.
struct proclaim {
  using synod_uses_reserve = void;
  static constexpr bool allowed_when_full = true;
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
/// Pages of claims, by name and then in the order of their queue.
struct list_claims {
  std::string prefix{};
  std::optional<fencing_token> cursor{};
};
/// Makes a holder's token stale, and stops the renewals of its lease, so that it notices. The lock
/// is `delayed` until that lease has ended. Returns for how long. Rejection: `stale_token`.
struct force_release {
  static constexpr bool is_administrative = true;
  static constexpr bool allowed_when_full = true;
  fencing_token token{};
  bool hands_over_now = false;  ///< even if the holder still believes that it has the lock
};

}  // namespace lock_calls

}  // namespace synod::inline SYNOD_ABI::coordination
