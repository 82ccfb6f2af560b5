// SPDX-License-Identifier: BSL-1.0
// What a check found, and how far it may go.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

enum class linearizability : std::uint8_t {
  linearizable,
  not_linearizable,
  out_of_budget,  ///< neither was found within the budget
};

constexpr char const* name_of(linearizability verdict) noexcept {
  switch (verdict) {
    case linearizability::linearizable: return "linearizable";
    case linearizability::not_linearizable: return "not linearizable";
    case linearizability::out_of_budget: break;
  }
  return "out of budget";
}
template <text_stream Stream>
Stream& operator<<(Stream& out, linearizability verdict) {
  return out << name_of(verdict), out;
}

/// How far the check of a history goes, all its parts together.
struct linearizability_budget {
  std::uint64_t steps = 50'000'000;          ///< of the model
  std::size_t bytes = std::size_t{1} << 30;  ///< of states and configurations remembered
  /// Steps for each operation of a part after which the search looks ahead, where the model tells
  /// transitions: easier parts are judged faster without.
  std::uint64_t steps_before_lookahead = 32;
};

/// What a check found. Operations are named by their place in the history.
struct linearizability_report {
  linearizability verdict = linearizability::linearizable;

  /// Linearizable: an order of every part, one part after the other; open operations that had no
  /// effect are left out. Otherwise: of one part that failed, the longest order that was found of a
  /// beginning of it, counted in operations that returned.
  std::vector<std::size_t> order;

  /// Not linearizable: the operations one of which would have to come next, none of which could
  /// have been answered as it was in the state that `order` leads to.
  std::vector<std::size_t> stuck;

  std::size_t parts = 0;             ///< of the history
  std::uint64_t steps = 0;           ///< of the model, in all parts
  std::uint64_t configurations = 0;  ///< that were looked at, in all parts

  explicit operator bool() const noexcept { return verdict == linearizability::linearizable; }

  /// `not linearizable: after 3 operations of one part none of these can be next: #3 #5`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, linearizability_report const& one) {
    out << name_of(one.verdict);
    if (one.verdict == linearizability::out_of_budget) {
      out << " after " << one.steps << " steps";
    } else if (one.verdict == linearizability::not_linearizable) {
      out << ": after " << std::uint64_t{one.order.size()}
          << " operations of one part none of these can be next:";
      for (std::size_t const each : one.stuck) out << " #" << std::uint64_t{each};
    }
    return out;
  }
};

template <>
inline constexpr bool detail::is_yes_or_no<linearizability_report> = true;

}  // namespace synod::inline SYNOD_ABI
