// SPDX-License-Identifier: BSL-1.0
// Notices a disk that completes no write.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/service/detail/load_metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class disk_watch {
 public:
  duration_histogram sync_time;

  /// Call it at the end of each turn. `awaited` identifies the oldest write that is not durable,
  /// and is 0 if there is none.
  void observe(std::uint64_t awaited, instant now) noexcept {
    if (awaited_ == awaited) return;
    if (awaited_ != 0) sync_time.add(now - since_);
    awaited_ = awaited;
    since_ = now;
  }
  /// Likewise for a single group.
  void turn(auto const& core, instant now) noexcept {
    auto const& writes = core.observe().writes;
    observe(writes.outstanding() == 0 ? 0 : writes.latest().sequence - writes.outstanding() + 1,
            now);
  }
  /// Empty if the disk works.
  std::string unready(instant now) const {
    duration const wait = now - since_;
    if (awaited_ == 0 || wait <= max_wait) return {};
    return "the disk has completed no write for " + std::to_string(wait.ns / seconds(1).ns) + " s";
  }

 private:
  static constexpr duration max_wait = seconds(3);

  std::uint64_t awaited_ = 0;
  instant since_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
