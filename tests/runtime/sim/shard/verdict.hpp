// SPDX-License-Identifier: BSL-1.0
// Separates violations from the harm of faults that docs/data-safety.md lists as undetectable.
#pragma once

#include <string>
#include <utility>

#include "synod/sim/detail/shard_process.hpp"

namespace synod::test::shard_sim {

class shard_world : public runtime::sharding::blocking_world {
 public:
  using blocking_world::blocking_world;

  /// For guarantees that assume one history, and that no voter forgets. `fail` has no exemptions.
  void violate(std::string const& what) {
    if (!has_broken_consensus && !has_second_history) return fail(what);
    if (!std::exchange(is_harmed_, true)) trace("harm: " + what);
    // Two histories must still stay apart, so that run continues.
    if (!has_second_history) exempt("exempt: harm by a loss that no peer could know");
  }
  bool is_decided() const { return is_over() || is_harmed_; }
  void conclude() {
    if (is_harmed_) exempt("exempt: harm by a second bootstrap");
  }

  /// After a loss that no peer could know, two leaders shared a term, or a leader lacked or
  /// overruled a committed entry.
  bool has_broken_consensus = false;
  bool has_second_history = false;

 private:
  bool is_harmed_ = false;
};

}  // namespace synod::test::shard_sim
