// SPDX-License-Identifier: BSL-1.0
// Removes compacted history after a grace period, in bounded steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_versions.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

struct scheduled_removal {
  std::int64_t revision = 0;
  instant due{};
};

struct compaction {
  static constexpr std::size_t max_scheduled = 16;  // further ones merge into the last
  static constexpr std::uint64_t events_per_step = 4096;

  std::int64_t revision = -1;  // the oldest for new reads and watches
  std::int64_t retained = 0;   // the oldest for those in progress
  std::vector<scheduled_removal> scheduled{};
  std::optional<instant> next_step{};
  std::uint32_t stripped = 0;  // events of `retained` whose previous values are gone
  // The next automatic compaction's revision, and `versions::logged_bytes` at that revision.
  std::int64_t checkpoint = 1;
  std::uint64_t checkpoint_bytes = 0;

  SYNOD_LAZY void schedule(std::int64_t upto, instant due);
  SYNOD_LAZY std::optional<instant> next_deadline() const;
  SYNOD_LAZY void step(versions& data, instant now);
  /// The events of `retained` itself stay, for watches that start there.
  SYNOD_LAZY void remove(versions& data, std::uint64_t events);
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_compaction.ipp"
#endif
