// SPDX-License-Identifier: BSL-1.0
// The directory of a simulated node, for the file log and the shared log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include "tests/toolkit/file_log/simulated_files.hpp"

namespace synod::test {

/// A log syncs whatever it writes, so only work that is interrupted leaves unsynced bytes.
class simulated_volume {
 public:
  explicit simulated_volume(disk_content content = {}) { disk_.files = std::move(content); }
  simulated_volume(simulated_volume const&) = delete;
  simulated_volume& operator=(simulated_volume const&) = delete;

  memory_files files() { return memory_files{disk_}; }
  disk_content const& content() const { return disk_.files; }
  void erase() { disk_.files.clear(); }
  void lose_power() { disk_.forget_unsynced_names(); }

  void use(bool is_full, auto const& work) {
    if (is_crashing_) return work();
    disk_.fails_at = is_full ? 0 : never;
    work();
    disk_.fails_at = never;
    disk_.history.clear();
  }
  /// The host stops after so many of the file operations of `work`. A power loss tears the last
  /// write. Returns whether `work` was cut short.
  bool crash_during(std::size_t operations, bool loses_power, std::uint64_t seed,
                    auto const& work) {
    disk_after_crash after{disk_.files};
    disk_.history.clear();
    disk_.fails_at = operations;
    disk_.tried_after_failure = 0;
    is_crashing_ = true;
    work();
    is_crashing_ = false;
    disk_.fails_at = never;
    for (disk_operation const& each : std::exchange(disk_.history, {})) after.follow(each);
    splitmix64 draw{seed};
    if (loses_power) {
      disk_.files = after.content(all_fates[draw.below(5)], draw);
      lose_power();
    }
    return disk_.tried_after_failure != 0;
  }

 private:
  static constexpr std::size_t never = std::numeric_limits<std::size_t>::max();

  simulated_disk disk_;
  bool is_crashing_ = false;
};

}  // namespace synod::test
