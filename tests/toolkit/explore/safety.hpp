// SPDX-License-Identifier: BSL-1.0
// The safety properties of an explored group.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/toolkit/explore/id_sets.hpp"
#include "tests/toolkit/explore/node.hpp"

namespace synod::test::explore {

/// What has happened in a group, whatever its nodes remember.
struct history {
  id_sets::id led = 0;        ///< the ballots that have had a leader
  id_sets::id committed = 0;  ///< the committed log

  friend bool operator==(history const&, history const&) = default;
};

class safety {
 public:
  using log = std::vector<ballot>;

  history initial() { return {0, sets_.with(0, entry(1, {}))}; }  // the configuration
  std::size_t committed(history const& past) const { return sets_[past.committed].size(); }
  std::size_t leaders(history const& past) const { return sets_[past.led].size(); }

  // Each function returns the property that is violated, or null.

  char const* on_elected(history& past, ballot in) {
    auto const led = static_cast<id_sets::id>(in.value);
    if (sets_.has(past.led, led)) return "a ballot has a second leader";
    past.led = sets_.with(past.led, led);
    return nullptr;
  }

  char const* on_commit(history& past, log const& held, log_index upto, bool leads) {
    for (std::size_t index = 1; index <= upto.value; ++index) {
      id_sets::id const own = entry(index, held.at(index - 1));
      if (index <= committed(past)) {
        if (sets_[past.committed][index - 1] != own) return "two entries commit at one index";
      } else if (leads) {
        past.committed = sets_.with(past.committed, own);
      } else {
        return "a follower commits an entry that no leader has committed";
      }
    }
    return nullptr;
  }

  /// The most recent durable log of each quorum must hold every committed entry.
  char const* on_disks(history const& past, std::array<log const*, group_size> const& disks) const {
    for (std::size_t place = 0; place < group_size; ++place) {
      log const& one = *disks[place];
      log const& other = *disks[(place + 1) % group_size];
      bool const is_ahead =
          std::pair{one.back(), one.size()} > std::pair{other.back(), other.size()};
      if (!holds_committed(past, is_ahead ? one : other))
        return "an election can lose a committed entry";
    }
    return nullptr;
  }

 private:
  /// These numbers sort by index.
  static id_sets::id entry(std::size_t index, ballot of) {
    return static_cast<id_sets::id>(index << 16 | of.value);
  }

  bool holds_committed(history const& past, log const& held) const {
    if (held.size() < committed(past)) return false;
    for (std::size_t index = 1; index <= committed(past); ++index) {
      if (sets_[past.committed][index - 1] != entry(index, held[index - 1])) return false;
    }
    return true;
  }

  id_sets sets_;
};

}  // namespace synod::test::explore
