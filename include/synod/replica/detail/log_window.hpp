// SPDX-License-Identifier: BSL-1.0
// How much work a leader puts into its log ahead of its state machine.
//
// An entry cannot be taken back, and everything behind it waits for it. So the log holds just
// enough to keep the machine and the links busy, and the rest waits where it can be overtaken or
// rejected.
#pragma once

#include <algorithm>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/byte_window.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

class log_window {
 public:
  /// For entries that are not yet applied: enough that the machine does not idle while the next
  /// ones are replicated.
  duration max_work() const noexcept {
    return std::clamp(duration{latency_.ns / 2 * 5}, milliseconds(20), longest_wait);
  }
  /// Likewise. The next commands of a kind may be slower than the last, so a burst starts small.
  std::uint64_t max_entries() const noexcept {
    return std::max(first_entries, 4 * recent_entries_);
  }
  /// For entries that are not yet committed.
  std::uint64_t max_bytes(instant now) const noexcept { return bytes_.bytes(now); }
  std::uint64_t uncommitted_bytes() const noexcept { return uncommitted_bytes_; }
  /// Keeps about four batches in flight.
  bool is_worth_a_batch(std::uint64_t bytes) const noexcept {
    return bytes >= bytes_.floor() && 3 * bytes >= uncommitted_bytes_;
  }
  /// How long a request may wait for room before it is returned to its sender.
  duration max_wait(duration one_command) const noexcept {
    return std::clamp(duration{2 * max_work().ns + 4 * one_command.ns}, shortest_wait,
                      longest_wait);
  }
  static constexpr duration shortest_wait = milliseconds(100);
  /// Below the time after which a follower or a client gives up on the leader.
  static constexpr duration longest_wait = seconds(1);

  /// `entries` are not yet applied, including these.
  void on_append(log_index last, std::uint64_t entries, std::uint64_t bytes, instant now) {
    uncommitted_bytes_ += bytes;
    // A time entry just before a large batch is delivered early, which would shrink the window.
    if (bytes > bytes_.floor() && !appends_.empty() && appends_.back().at == now &&
        appends_.back().bytes < bytes / 64) {
      appends_.back() = {last, entries, appends_.back().bytes + bytes, uncommitted_bytes_, now};
      return;
    }
    appends_.push_back({last, entries, bytes, uncommitted_bytes_, now});
  }
  void on_commit(log_index commit, instant now) noexcept {
    for (; !appends_.empty() && appends_.front().last <= commit; appends_.drop_front(1)) {
      append const& done = appends_.front();
      duration const took = now - done.at;
      latency_.ns = took > latency_ ? (latency_.ns + took.ns) / 2 : (7 * latency_.ns + took.ns) / 8;
      bytes_.on_delivery(done.bytes_in_flight, took, now);
      recent_entries_ = std::max(recent_entries_, done.entries_in_flight);
      uncommitted_bytes_ -= done.bytes;
    }
  }
  /// Forgets earlier bursts.
  void age(instant now) noexcept {
    std::uint64_t const periods = (now - aged_at_).ns / half_life.ns;
    if (periods == 0) return;
    aged_at_ = now;
    recent_entries_ >>= std::min<std::uint64_t>(periods, 32);
  }
  void begin_term() noexcept {
    appends_.clear();
    uncommitted_bytes_ = 0;
  }

 private:
  struct append {
    log_index last;
    std::uint64_t entries_in_flight = 0;
    std::uint64_t bytes = 0;
    std::uint64_t bytes_in_flight = 0;
    instant at;
  };
  static constexpr std::uint64_t first_entries = 16;
  static constexpr duration half_life = milliseconds(200);

  array_queue<append> appends_;  // not yet committed
  byte_window bytes_{std::uint64_t{64} << 10, milliseconds(250)};
  std::uint64_t uncommitted_bytes_ = 0;
  std::uint64_t recent_entries_ = 0;
  duration latency_;  // of recent commits
  instant aged_at_;
};

}  // namespace synod::inline SYNOD_ABI::detail
