// SPDX-License-Identifier: BSL-1.0
// The retry budget of Finagle: retries are a part of the requests, not a multiple.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/detail/windowed_sum.hpp"

namespace synod::inline SYNOD_ABI {

struct retry_budget_options {
  double retry_ratio = 0.2;                   ///< retries for each request, 0 to 1000
  std::uint32_t min_retries_per_second = 10;  ///< besides: for clients that are new or ask rarely
  any_duration ttl = seconds(10);             ///< how long a request counts, 1 to 60 s
};

/// What all calls of a client to a service may spend on retries together: one for the client, not
/// one a call. The reckoning is that of Finagle's RetryBudget: a request deposits 1000, a retry
/// costs 1000 / ratio, both expire after about `ttl` (in tenths of it); a reserve of
/// `min_retries_per_second × ttl` retries is there from the start.
class retry_budget {
 public:
  constexpr retry_budget() noexcept : retry_budget(retry_budget_options{}) {}

  /// Refuses a ratio that is neither 0 nor a number from 0.001 to 1000, and a ttl beyond its range.
  static constexpr result<retry_budget> make(retry_budget_options const& options) {
    if (options.retry_ratio != 0 &&
        !(options.retry_ratio >= 0.001 && options.retry_ratio <= 1000)) {
      return error{errc::bad_option,
                   "retry_budget: the ratio must be 0, or between 0.001 and 1000"};
    }
    if (options.ttl < seconds(1) || options.ttl > seconds(60)) {
      return error{errc::bad_option, "retry_budget: the ttl must be between 1 s and 60 s"};
    }
    return retry_budget{options};
  }

  /// A new request, not a retry.
  constexpr void deposit(instant now) noexcept { credits_.add(credit_, now); }

  /// Pays for one retry, or refuses it.
  [[nodiscard]] constexpr bool try_withdraw(instant now) noexcept {
    if (balance(now) == 0) return false;
    credits_.add(-cost_, now);
    return true;
  }

  /// How many retries could be made now.
  constexpr std::uint64_t balance(instant now) noexcept {
    std::int64_t const credits = credits_.sum(now) + reserve_;
    return credits < cost_ ? 0 : static_cast<std::uint64_t>(credits / cost_);
  }

 private:
  constexpr explicit retry_budget(retry_budget_options const& options) noexcept
      : credit_(options.retry_ratio == 0 ? 0 : 1000),
        cost_(options.retry_ratio == 0 ? 1 : static_cast<std::int64_t>(1000 / options.retry_ratio)),
        reserve_(static_cast<std::int64_t>(options.ttl.ns / seconds(1).ns) *
                 options.min_retries_per_second * cost_),
        credits_(options.ttl) {}

  std::int64_t credit_;
  std::int64_t cost_;
  std::int64_t reserve_;
  detail::windowed_sum credits_;
};

}  // namespace synod::inline SYNOD_ABI
