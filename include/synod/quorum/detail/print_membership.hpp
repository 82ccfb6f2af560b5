// SPDX-License-Identifier: BSL-1.0
// Who belongs to a group, for people.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

template <std::size_t Capacity>
struct basic_membership;  // quorum/membership.hpp

/// `voters 1 2 3, learners 4`; while joint `joint, from voters 1 2 3 to 2 3 5, learners 4`.
/// On the way: `voters 1 2 3, joining 4, leaving 2`.
template <text_stream Stream, std::size_t Capacity>
Stream& operator<<(Stream& out, basic_membership<Capacity> const& group) {
  auto const list = [&](char const* what, auto belongs) {
    for (auto const& one : group.members) {
      if (!belongs(one)) continue;
      out << what << " " << one.node.value;
      what = "";
    }
  };
  if (group.members.empty()) return out << "nobody", out;
  if (group.is_joint()) {
    list("joint, from voters", [](auto const& one) { return one.outgoing; });
    list(" to", [](auto const& one) { return one.incoming; });
  } else {
    list("voters", [](auto const& one) { return one.incoming; });
  }
  list(", witnesses", [](auto const& one) { return one.witness; });
  list(", learners", [](auto const& one) {
    return (one.learner && !one.joining) || (one.learner_next && !one.retiring);
  });
  list(", joining", [](auto const& one) { return one.joining; });
  list(", leaving", [](auto const& one) { return one.retiring && !one.learner_next; });
  list(", to be demoted", [](auto const& one) { return one.retiring && one.learner_next; });
  return out;
}

}  // namespace synod::inline SYNOD_ABI
