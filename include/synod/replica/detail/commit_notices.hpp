// SPDX-License-Identifier: BSL-1.0
// The leader's side of follower reads: sends the commit index to followers that serve queries,
// which would otherwise learn it only from the next append or heartbeat.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/options.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The commit index, then the leader's ballot; both little-endian.
using commit_bytes = std::array<std::byte, 16>;

inline commit_bytes encode_commit(log_position at) noexcept {
  commit_bytes bytes{};
  for (std::size_t i = 0; i < 8; ++i) {
    bytes[i] = static_cast<std::byte>(at.index.value >> 8 * i);
    bytes[8 + i] = static_cast<std::byte>(at.ballot.value >> 8 * i);
  }
  return bytes;
}
inline std::optional<log_position> decode_commit(std::span<std::byte const> bytes) noexcept {
  if (bytes.size() != sizeof(commit_bytes)) return std::nullopt;
  log_position at;
  for (std::size_t i = 0; i < 8; ++i) {
    at.index.value |= std::to_integer<std::uint64_t>(bytes[i]) << 8 * i;
    at.ballot.value |= std::to_integer<std::uint64_t>(bytes[8 + i]) << 8 * i;
  }
  return at;
}

/// A request for a read index subscribes its sender for `answer_timeout`.
class commit_notices {
 public:
  explicit commit_notices(replica_options const& o) noexcept
      : lifetime_(o.answer_timeout), delay_(o.commit_notice_delay) {}

  void subscribe(node_id follower, bool is_prompt, log_index commit, instant now) {
    std::erase_if(all_, [&](subscriber const& one) { return one.node == follower; });
    // The reply to the request covers `commit`.
    all_.push_back({follower, now + lifetime_, is_prompt ? duration{} : delay_, commit, {}});
  }
  void clear() noexcept { all_.clear(); }
  /// An append has carried this commit index.
  void carried(log_index commit) noexcept {
    for (subscriber& one : all_) one.learn(commit);
  }
  /// Calls `send(follower)` for each notice that is due.
  void serve(log_index commit, instant now, auto const& send) {
    if (all_.empty()) return;
    std::erase_if(all_, [&](subscriber const& one) { return one.until <= now; });
    for (subscriber& one : all_) {
      if (commit <= one.known) continue;
      if (!one.due) one.due = now + one.delay;
      if (now < *one.due) continue;
      one.learn(commit);
      send(one.node);
    }
  }
  std::optional<instant> next_deadline() const noexcept {
    std::optional<instant> first;
    for (subscriber const& one : all_) {
      if (one.due && (!first || *one.due < *first)) first = one.due;
    }
    return first;
  }

 private:
  struct subscriber {
    node_id node;
    instant until;
    duration delay;
    log_index known;
    std::optional<instant> due;

    void learn(log_index commit) noexcept {
      known = commit;
      due.reset();
    }
  };

  duration lifetime_;
  duration delay_;
  std::vector<subscriber> all_;
};

}  // namespace synod::inline SYNOD_ABI::detail
