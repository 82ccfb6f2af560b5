// SPDX-License-Identifier: BSL-1.0
// Any k of n.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <source_location>

#include "synod/base/result.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

/// Any k of n voters. Tolerates n - k failures. Two quorums of its own meet exactly when 2k > n,
/// which it does not ask: it is also the half of a pair, see `flexible`.
///
/// `make` is a template, here and in the other systems, so that its `result` costs the compiler
/// only where it is asked.
class threshold {
 public:
  /// Of nobody: no quorum.
  constexpr threshold() = default;

  /// Any `k` of `n`, which `check` must find right.
  constexpr threshold(std::size_t k, std::size_t n,
                      std::source_location by = std::source_location::current()) noexcept
      : needed_(static_cast<std::uint16_t>(k)), voters_(static_cast<std::uint16_t>(n)) {
    error const wrong = check(k, n);
    SYNOD_EXPECTS_OF(by, wrong.code == errc::ok, wrong);
  }
  /// For numbers from outside. Errors: those of `check`.
  template <class Made = threshold>
  static constexpr result<Made> make(std::size_t k, std::size_t n) noexcept {
    if (error const wrong = check(k, n); wrong.code != errc::ok) return wrong;
    return Made{k, n};
  }
  /// `ok`, or what is wrong, place: the number: `empty` (no voters), `too_large` (more than
  /// `max_members`), `bad_input` (k is 0 or beyond n).
  static constexpr error check(std::size_t k, std::size_t n) noexcept {
    if (n == 0) return {errc::empty, "threshold: no voters", 0};
    if (n > max_members) return {errc::too_large, "threshold: more than 65535 voters", n};
    if (k == 0) return {errc::bad_input, "threshold: must be at least 1", 0};
    if (k > n) return {errc::bad_input, "threshold: exceeds the number of voters", k};
    return {};
  }

  constexpr std::size_t size() const noexcept { return voters_; }
  constexpr std::size_t votes_needed() const noexcept { return needed_; }
  template <std::size_t Words>
  constexpr bool is_quorum(basic_voter_set<Words> const& set) const noexcept {
    return set.within(voters_).size() >= needed_;
  }

  friend constexpr bool operator==(threshold, threshold) = default;

 private:
  std::uint16_t needed_ = 1;
  std::uint16_t voters_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
