// SPDX-License-Identifier: BSL-1.0
// What each peer has shown to be on its disk. A peer gets its own mark back in every handshake, and
// so learns if its disk has gone back in time. Nodes pass all marks on, so that they outlive the
// process that saw them.
#pragma once

#include <algorithm>
#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/message.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Never decreases on one disk: an acknowledged entry is removed only in a later term.
struct durable_position {
  std::uint64_t term = 0;
  std::uint64_t index = 0;

  std::string text() const {
    return "index " + std::to_string(index) + " in term " + std::to_string(term);
  }
  friend auto operator<=>(durable_position const&, durable_position const&) = default;
};

inline durable_position position_in(any_log const& log, ballot term) noexcept {
  log_index last = log.base().index;
  while (auto const run = log.run_at(next(last))) last = run->last;
  return {term.value, last.value};
}

struct durable_mark {
  std::uint64_t incarnation = 0;
  synod::life life;  ///< in which the peer reached the position
  durable_position position;
};

struct shared_mark {
  node_id node;
  durable_mark mark;
};

/// Beyond this, the lowest mark is dropped: that of the disk that has been absent for longest.
inline constexpr std::size_t max_shared_marks = 4 * max_group_size;

/// The highest mark of each disk, whichever node saw it. A mark stays true at any age.
class shared_marks {
 public:
  void merge(shared_mark const& other) {
    if (other.mark.position == durable_position{}) return;
    shared_mark& kept = slot_for(other);
    if (other.mark.position <= kept.mark.position) return;
    kept = other;
    ++version_;
  }
  std::vector<shared_mark> const& all() const noexcept { return marks_; }
  /// Increases with every change.
  std::uint64_t version() const noexcept { return version_; }

 private:
  shared_mark& slot_for(shared_mark const& other) {
    for (shared_mark& each : marks_) {
      if (each.node == other.node && each.mark.incarnation == other.mark.incarnation) return each;
    }
    if (marks_.size() < max_shared_marks) return marks_.emplace_back();
    return *std::min_element(marks_.begin(), marks_.end(), [](auto const& a, auto const& b) {
      return a.mark.position < b.mark.position;
    });
  }

  std::vector<shared_mark> marks_;
  std::uint64_t version_ = 0;
};

/// What this process has seen itself. Shared marks never overwrite it: a higher one may date from
/// after a revert.
class durable_marks {
 public:
  void connected(adapters::peer_identity const& peer) {
    entry& known = peers_[peer.node];
    if (known.mark.incarnation != peer.incarnation) known.mark = {peer.incarnation, {}, {}};
    known.current = peer.life;
  }

  /// Understands the messages of Raft, Paxos and Zab.
  template <class Message>
  void observe(node_id from, Message const& message) noexcept {
    bool const acknowledges = message.type == raft::message_type::append_reply && message.yes;
    bool const votes = message.type == raft::message_type::vote_reply && message.yes;
    if (!acknowledges && !votes && message.type != raft::message_type::append) return;
    durable_position const reached{message.term.value,
                                   acknowledges ? message.position.index.value : 0};
    auto const found = peers_.find(from);
    if (found == peers_.end() || reached <= found->second.mark.position) return;
    found->second.mark.position = reached;
    found->second.mark.life = found->second.current;
  }

  durable_mark of(node_id peer) const noexcept {
    auto const found = peers_.find(peer);
    return found == peers_.end() ? durable_mark{} : found->second.mark;
  }
  void add_to(shared_marks& shared) const {
    for (auto const& [node, known] : peers_) shared.merge({node, known.mark});
  }

 private:
  struct entry {
    durable_mark mark;
    life current;
  };
  std::map<node_id, entry> peers_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
