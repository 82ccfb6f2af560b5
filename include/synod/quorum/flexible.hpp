// SPDX-License-Identifier: BSL-1.0
// Two sizes instead of one majority (Flexible Paxos).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <initializer_list>

#include "synod/base/result.hpp"
#include "synod/quorum/threshold.hpp"

namespace synod::inline SYNOD_ABI {

/// Any `reads` of n voters for phase 1, any `writes` of them for phase 2. Only the two phases must
/// meet, reads + writes > n, not each with itself (Howard, Malkhi, Spiegelman, Flexible Paxos,
/// 2016): small writes make deciding cheap, and leading, which is rare, dear. Writing tolerates
/// n - writes failures, a new leader n - reads.
class flexible {
 public:
  constexpr flexible() = default;

  /// Errors: those of `threshold` for either size; `bad_input` where a read can miss a write
  /// (place: the least `reads` that cannot).
  template <class Made = flexible>
  static constexpr result<Made> make(std::size_t n, std::size_t reads,
                                     std::size_t writes) noexcept {
    for (std::size_t const size : {reads, writes}) {
      if (error const wrong = threshold::check(size, n); wrong.code != errc::ok) return wrong;
    }
    if (reads + writes <= n) {
      return error{errc::bad_input, "flexible: reads + writes must be more than all voters",
                   n - writes + 1};
    }
    Made made;
    made.reads_ = threshold{reads, n};
    made.writes_ = threshold{writes, n};
    return made;
  }

  constexpr threshold reads() const noexcept { return reads_; }
  constexpr threshold writes() const noexcept { return writes_; }

  friend constexpr bool operator==(flexible, flexible) = default;

 private:
  threshold reads_;
  threshold writes_;
};

/// `Writes` of any number of voters decide, and all but `Writes` - 1 of them elect, so that the two
/// always meet: for a protocol, which learns the number of its voters when it starts. Where there
/// are fewer than `Writes`, all decide.
template <std::size_t Writes>
class writes_by {
  static_assert(Writes > 0, "writes_by: the write quorum must not be empty");

 public:
  constexpr writes_by() = default;
  constexpr explicit writes_by(std::size_t voters) noexcept : voters_(voters) {}

  constexpr threshold reads() const noexcept { return of(voters_ - needed() + 1); }
  constexpr threshold writes() const noexcept { return of(needed()); }

  friend constexpr bool operator==(writes_by, writes_by) = default;

 private:
  constexpr std::size_t needed() const noexcept { return Writes < voters_ ? Writes : voters_; }
  constexpr threshold of(std::size_t needed) const noexcept {
    return voters_ == 0 ? threshold{} : threshold{needed, voters_};
  }

  std::size_t voters_ = 0;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
