// SPDX-License-Identifier: BSL-1.0
// How many writes of one connection execute at a time, and which waiting ones would be too late.
//
// All connections share the node's queue of commands. Each keeps its part of that queue short, and
// its backlog stays in the connection, unparsed.
#pragma once

#include <cstdint>
#include <vector>

#include "synod/base/detail/byte_window.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/calls/send_window.hpp"

namespace synod_etcd {

class write_window {
 public:
  struct slot {
    synod::runtime::send_window::attempt attempt;
    std::uint64_t executing = 0;  ///< including this one
  };

  /// A node that completes nothing is not overloaded, so its writes may as well time out together.
  bool has_room(synod::instant now) const noexcept {
    return executing_ < limit_.bytes(now) || (ended_.empty() && now - progress_at_ > stall_time);
  }
  slot begin(synod::instant now) noexcept {
    if (executing_++ == 0) progress_at_ = now;
    return {rate_.on_sent(now), executing_};
  }
  /// The next `update` measures it.
  void end(slot const& done) {
    ended_.push_back(done);
    cancel();
  }
  /// The call has turned out not to write.
  void cancel() noexcept {
    --executing_;
    rate_.on_landed();
  }

  /// Returns whether it is time to check the waiting writes with `is_too_late`.
  bool update(bool has_waiting, synod::instant now) noexcept {
    for (slot const& each : ended_) {
      limit_.on_delivery(each.executing, now - each.attempt.sent_at, now);
      rate_.on_response(each.attempt);
      progress_at_ = now;
    }
    ended_.clear();
    rate_.observe(has_waiting, now);
    if (!has_waiting || !rate_.is_overloaded() || now - checked_at_ < rate_.period) return false;
    checked_at_ = now;
    return true;
  }
  bool is_too_late(std::uint64_t ahead, synod::instant deadline, synod::instant now) noexcept {
    return rate_.is_too_late(ahead, deadline, now);
  }

 private:
  static constexpr synod::duration stall_time = synod::seconds(1);

  synod::detail::byte_window limit_{16, synod::milliseconds(50)};  // in calls
  synod::runtime::send_window rate_;
  std::vector<slot> ended_;
  std::uint64_t executing_ = 0;
  synod::instant progress_at_;
  synod::instant checked_at_;
};

}  // namespace synod_etcd
