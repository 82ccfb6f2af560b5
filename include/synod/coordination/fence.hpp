// SPDX-License-Identifier: BSL-1.0
// The check with which a resource rejects former holders of its lock.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/fencing_token.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Part of the resource's state: check and access the resource in one critical section or
/// transaction, and store the fence wherever the resource is stored. Not for semaphores, whose
/// holders have no order; use `lock_calls::check_token` there.
struct fence {
  std::string name{};  ///< tokens of other locks are rejected; if empty, the first token sets it
  std::uint64_t newest = 0;
  std::uint64_t newest_exclusive = 0;

  /// For an exclusive holder. False if any later holder has been admitted.
  [[nodiscard]] bool admit(fencing_token const& token) {
    if (!advance(token, newest)) return false;
    newest_exclusive = token.value;
    return true;
  }
  /// For a shared holder. False if a later exclusive holder has been admitted.
  [[nodiscard]] bool admit_shared(fencing_token const& token) {
    return advance(token, newest_exclusive);
  }

 private:
  bool advance(fencing_token const& token, std::uint64_t oldest_allowed) {
    if (token.value == 0 || token.value < oldest_allowed) return false;
    if (name.empty()) name = token.name;
    if (token.name != name) return false;
    if (token.value > newest) newest = token.value;
    return true;
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination
