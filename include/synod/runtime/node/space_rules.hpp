// SPDX-License-Identifier: BSL-1.0
// How much disk and quota a node needs, for plain and sharded services alike (docs/capacity.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/service/detail/metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// What a node tells its peers. They admit commands by the lowest values.
struct space_report {
  /// More than a group commits between two measurements.
  static constexpr std::uint64_t ample = std::uint64_t{256} << 20;

  // Bits of a `headroom` that no disk gives.
  static constexpr std::uint64_t log_is_full = 1;  ///< reject commands that add data
  static constexpr std::uint64_t log_is_long = 2;  ///< hold all but renewals
  static constexpr std::uint64_t at_quota =
      4;  ///< by a leader, since a follower's database may lag

  std::uint64_t quota = 0;  ///< 0: none
  std::uint64_t headroom = ample;

  constexpr std::uint64_t disk_room() const noexcept {
    return signals(log_is_full | log_is_long | at_quota) ? ample : headroom;
  }
  /// 0 stands for a full disk.
  constexpr bool signals(std::uint64_t bits) const noexcept {
    return bits == 0 ? headroom == 0 : headroom < 8 && (headroom & bits) != 0;
  }
  friend bool operator==(space_report const&, space_report const&) = default;
};

namespace space_rules {

inline constexpr std::uint64_t mib = std::uint64_t{1} << 20;
inline constexpr std::uint64_t unlimited = ~std::uint64_t{0};
inline constexpr std::uint64_t ample = space_report::ample;
inline constexpr duration update_interval = milliseconds(50);

constexpr std::uint64_t minus(std::uint64_t a, std::uint64_t b) noexcept {
  return a > b ? a - b : 0;
}
constexpr std::uint64_t lower_quota(std::uint64_t a, std::uint64_t b) noexcept {
  return a == 0 || (b != 0 && b < a) ? b : a;
}
/// The bytes of commands that one node may have in flight. Each byte lands in the log and in two
/// snapshots, and several nodes admit at once. Rounded up, so that reports are rare.
constexpr std::uint64_t headroom_of(std::uint64_t slack) noexcept {
  constexpr std::uint64_t step = mib / 4;
  return slack == 0 ? 0 : std::min(ample, (slack / 8 / step + 1) * step);
}
/// The `next` snapshot is written before the `held` one is deleted, and must leave room for its
/// own successor and for the log between the two.
constexpr std::uint64_t required_bytes(std::uint64_t reserve, std::uint64_t held,
                                       std::uint64_t next) noexcept {
  return std::min(reserve, unlimited / 2) + next + minus(next, held) + next / 4;
}
/// How long the log may be, so that it does not grow into the reserve.
constexpr std::uint64_t log_budget(std::uint64_t next_snapshot, std::uint64_t slack) noexcept {
  return std::max({4 * mib, next_snapshot / 4, slack / 4});
}
/// `unsaved`: the bytes of the commands since the state was measured. They may be overwrites, so
/// they continue while the next snapshot is taken.
constexpr std::uint64_t quota_room(std::uint64_t quota, std::uint64_t state,
                                   std::uint64_t unsaved) noexcept {
  std::uint64_t const room = quota == 0 ? unlimited : minus(quota, state);
  if (room == 0 || room >= unlimited / 2) return room;
  return minus(room + std::max(quota / 4, mib), unsaved);
}
/// `done` if the state may grow, given the bytes of the commands in flight.
constexpr call_status verdict(std::uint64_t quota_left, std::uint64_t disk_left,
                              std::uint64_t in_flight) noexcept {
  if (quota_left < ample && in_flight >= quota_left) return call_status::over_quota;
  return disk_left < ample && in_flight >= disk_left ? call_status::disk_full : call_status::done;
}

/// How long commands wait for a snapshot or a measurement, before they are rejected instead.
constexpr duration patience(std::uint64_t state_bytes) noexcept {
  return {seconds(5).ns + 50 * state_bytes};
}

/// A state whose size is known only from its last snapshot.
struct saved_state {
  std::uint64_t bytes = 0;
  std::uint64_t unsaved = 0;  ///< of the entries applied since
  instant saved_at;
  bool is_being_sent = false;  ///< to a follower that does not advance, and may resume

  /// One pause is half a second, plus a second for every 10 MB of the snapshot.
  bool has_paused(std::uint64_t pauses, instant now) const noexcept {
    if (is_being_sent) pauses *= 10;
    return now >= saved_at + duration{pauses * (milliseconds(500).ns + 100 * bytes)};
  }
  /// Whether a snapshot would free disk space, or is needed to measure the state.
  bool is_outdated(std::uint64_t quota, bool is_full, instant now) const noexcept {
    if (unsaved == 0) return false;
    if (is_full && has_paused(1, now)) return true;
    if (quota == 0) return false;
    // The timer catches small commands that add much.
    return unsaved >= std::max(minus(quota, bytes) / 2, std::max(quota, bytes) / 16) ||
           has_paused(20, now);
  }
};

/// `peer`: 0 for this node.
inline std::string log_reason(std::uint64_t cap, std::uint64_t peer) {
  return (peer != 0 ? "the log of node " + std::to_string(peer) + " is full"
                    : "the log has reached " + std::to_string(cap / mib) + " MiB") +
         ", because snapshots fail or are too slow";
}

/// `fullest_peer`: 0 for this node.
inline std::string reason(limit_metrics const& now, std::uint64_t fullest_peer,
                          bool is_by_memory = false) {
  using std::to_string;
  if (now.is_over_quota)
    return "the state has reached " + to_string(now.quota_bytes) +
           (is_by_memory ? " bytes (`memory_bytes`)" : " bytes (`quota_bytes`)");
  if (fullest_peer != 0)
    return "the disk of node " + to_string(fullest_peer) + " is nearly full (`disk_reserve_bytes`)";
  return to_string(now.disk_available_bytes / mib) +
         " MiB are free on disk; snapshots and `disk_reserve_bytes` need " +
         to_string((now.disk_required_bytes + mib - 1) / mib) + " MiB";
}

}  // namespace space_rules

/// At most one warning a minute for each limit, and one line when it is over.
class space_warnings {
 public:
  explicit space_warnings(reporter reports) : reports_(std::move(reports)) {}

  void update(call_status status, auto const& reason, instant now) {
    if (status == reported_) return;
    if (status == call_status::done) {
      reports_(report_level::info, "accepts writes again");
    } else if (recent_.is_due("", name_of(status), now)) {
      reports_(report_level::warning, "rejects writes that add data: " + reason());
    } else {
      return;
    }
    reported_ = status;
  }

 private:
  reporter reports_;
  report_once recent_;
  call_status reported_ = call_status::done;
};

}  // namespace synod::inline SYNOD_ABI::runtime
