// SPDX-License-Identifier: BSL-1.0
// Tells whether a voter that forgot has broken one of the rules on which a group's safety rests.
#pragma once

#include <algorithm>
#include <map>

#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class election_record {
 public:
  /// Whether a term had two leaders, or a leader lacked a committed entry.
  bool is_broken() const { return is_broken_; }

  /// `last` is the end of the new leader's log.
  void elected(ballot term, log_position last) {
    bool const lacks_commit = term > committed_.ballot &&
                              (last.index < committed_.index || last.ballot < committed_.ballot);
    if (!inherited_.emplace(term, last).second || lacks_commit) is_broken_ = true;
  }
  void committed(log_position at) {
    for (auto later = inherited_.upper_bound(at.ballot); later != inherited_.end(); ++later) {
      if (later->second.index < at.index || later->second.ballot < at.ballot) is_broken_ = true;
    }
    if (at.index > committed_.index) committed_ = at;
  }

 private:
  std::map<ballot, log_position> inherited_;
  log_position committed_;
  bool is_broken_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
