// SPDX-License-Identifier: BSL-1.0
// How many calls a policy has admitted that have not ended.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"

#define SYNOD_KEEP_POLICY \
  SYNOD_DELETED("a permit refers to its policy: store the policy in a variable first")

namespace synod::inline SYNOD_ABI::detail {

/// A counter that keeps its policy in place: permits refer to that, so one that is copied, moved or
/// ends while calls are under way ends the program. Neither a destructor nor a growing vector knows
/// a line of the user, so the message names where the last call began.
class calls_under_way {
 public:
  constexpr calls_under_way() noexcept = default;
  constexpr calls_under_way(calls_under_way const& other) noexcept { other.expect_none(); }
  constexpr calls_under_way& operator=(calls_under_way const& other) noexcept {
    expect_none();
    other.expect_none();
    return *this;
  }
  constexpr ~calls_under_way() { expect_none(); }

  constexpr void add(std::source_location by) noexcept {
    ++count_;
    last_ = by;
  }
  constexpr void remove() noexcept { --count_; }
  constexpr operator std::uint32_t() const noexcept { return count_; }

 private:
  constexpr void expect_none() const noexcept {
    SYNOD_EXPECTS_OF(last_, count_ == 0,
                     "resilience: the policy (breaker, bulkhead, limit) that admitted this call "
                     "was copied, moved or destroyed with calls in flight: keep it at a stable "
                     "address, such as in a std::deque");
  }

  std::uint32_t count_ = 0;
  std::source_location last_;
};

/// What `->` of a temporary result makes of a policy that gives permits.
template <class Base>
struct temporary_policy : Base {
  using Base::Base;
  bool admit(auto&&...) const SYNOD_KEEP_POLICY;
};

}  // namespace synod::inline SYNOD_ABI::detail
