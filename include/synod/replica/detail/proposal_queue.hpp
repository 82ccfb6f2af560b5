// SPDX-License-Identifier: BSL-1.0
// The proposals that wait for room in a leader's `log_window`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/flow_queues.hpp"
#include "synod/replica/detail/log_window.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A proposal enters the log whole or in parts. A part follows only once the previous one is
/// committed, so the log takes a prefix. What is left of a rejected proposal is refused after the
/// answers to that prefix. `tell(who, answer)` receives the answers for the original requester.
template <int = 0>  // so that a replica without a budget does not compile it
class proposal_queue {
 public:
  struct room {
    std::uint64_t entries = 0;
    duration work;
    std::uint64_t bytes = 0;
    bool is_log_idle = false;  ///< nothing is being replicated, so an entry of any size may go

    bool takes_one() const noexcept {
      return entries != 0 && work != duration{} && (bytes != 0 || is_log_idle);
    }
  };
  struct released {
    requester who;
    payload entries;  ///< valid until the next `release`
    instant since;
  };

  bool empty() const noexcept { return flows_.empty(); }
  std::size_t bytes() const noexcept { return bytes_; }
  instant next_expiry() const noexcept { return flows_.next_expiry(); }

  void add(requester const& who, payload entries, instant now) {
    bytes_ += overhead + entries.bytes.size();
    flows_.push({who, now, {entries.bytes.begin(), entries.bytes.end()}, entries.entries});
  }

  /// Takes a fair share of the room, and at least one entry, for the next flow that can use it.
  std::optional<released> release(room free, log_index commit, auto const& cost_of) {
    if (!free.takes_one()) return std::nullopt;
    free.entries = 1 + (free.entries - 1) / flows_.flows();
    free.work.ns /= flows_.flows();
    free.bytes = free.bytes / flows_.flows();
    std::optional<released> next;
    flows_.take_turn([&](queue& flow) {
      auto const one = std::find_if(flow.begin(), flow.end(), [&](proposal const& each) {
        return !each.refused && each.sent != each.entries && each.last <= commit;
      });
      if (one == flow.end()) return false;
      next = take_part(*one, free, cost_of);
      if (!next->who.is_part) erase(flow, one);
      return true;
    });
    return next;
  }
  void on_appended(requester const& part, log_index last) {
    find(part, [&](queue&, iterator one) { one->last = last; });
  }
  void on_answer(requester const& part, answer what, auto const& tell) {
    find(part, [&](queue& flow, iterator one) {
      if (what.what == outcome::unknown) {
        tell(one->who, what);
        return void(erase(flow, one));
      }
      if (what.what == outcome::refused) {
        one->sent = one->last_part;
        one->refused = what.reason;
      } else {
        // Only the last part can be superseded, and after the answers to the others.
        if (what.what == outcome::superseded) one->refused = refusal::not_leader;
        what.offset = one->answered++;
        tell(one->who, what);
      }
      finish(flow, one, tell);
    });
  }

  /// Rejects what has waited for longer than `max_wait`. `progress` is when the machine last
  /// applied an entry: without any, the cause is not load.
  void expire(duration max_wait, instant progress, instant now, auto const& tell) {
    if (!flows_.is_expiry_due(now)) return;
    flows_.for_each([&](queue& flow) {
      for (auto one = flow.begin(); one != flow.end() && now - one->since > max_wait;) {
        bool const is_busy = progress >= one->since;
        if (!is_busy && now - one->since < log_window::longest_wait) break;
        one->refused = one->refused.value_or(is_busy ? refusal::overloaded : refusal::full);
        one = finish(flow, one, tell);
      }
    });
  }
  /// Passes each proposal that has not begun to `redirect(who, entries)`, and refuses the rest.
  void close(refusal reason, auto const& redirect, auto const& tell) {
    flows_.for_each([&](queue& flow) {
      for (auto one = flow.begin(); one != flow.end();) {
        if (one->sent == 0 && !one->refused) {
          redirect(one->who, payload{one->bytes, one->entries});
          one = erase(flow, one);
        } else {
          one->refused = reason;
          one = finish(flow, one, tell);
        }
      }
    });
  }
  void forget(node_id gone) {
    flows_.for_each([&](queue& flow) {
      while (!flow.empty() && flow.front().who.is == requester::kind::node &&
             flow.front().who.from == gone)
        erase(flow, flow.begin());
    });
  }

 private:
  struct proposal {
    requester who;
    instant since;
    std::vector<std::byte> bytes;
    std::uint32_t entries = 0;
    std::uint32_t sent = 0;
    std::uint32_t answered = 0;
    std::uint32_t last_part = 0;  // the offset of its first entry
    std::size_t sent_bytes = 0;
    log_index last = {};                  // of the last part; the maximum until it is appended
    std::optional<refusal> refused = {};  // no further part is sent
  };
  using queue = typename flow_queues<proposal>::queue;
  using iterator = typename queue::iterator;
  static constexpr std::size_t overhead = 128;

  released take_part(proposal& one, room const& share, auto const& cost_of) {
    auto const rest = std::span<std::byte const>{one.bytes}.subspan(one.sent_bytes);
    std::uint32_t count = 0;
    std::size_t size = 0;
    duration work;
    for (payload_reader each{{rest, one.entries - one.sent}}; !each.done(); ++count) {
      std::span<std::byte const> const entry = each.next();
      std::size_t const more = framed_bytes(entry.size());
      work.ns += cost_of(entry).ns;
      if (count != 0 && (count == share.entries || work > share.work || size + more > share.bytes))
        break;
      size += more;
    }
    if (count == one.entries) {  // it leaves the queue
      bytes_ -= size;
      part_ = std::exchange(one.bytes, {});
    } else {
      part_.assign(rest.data(), rest.data() + size);
    }
    released part{one.who, {part_, count}, one.since};
    part.who.is_part = count != one.entries;
    one.last_part = one.sent;
    one.sent += count;
    one.sent_bytes += size;
    one.last = {~std::uint64_t{0}};
    return part;
  }
  void find(requester const& part, auto const& each) {
    flows_.for_flow_of(part, [&](queue& flow) {
      auto const one = std::find_if(flow.begin(), flow.end(), [&](proposal const& other) {
        return other.who.number == part.number && other.sent != other.answered;
      });
      if (one != flow.end()) each(flow, one);
    });
  }
  /// Removes the proposal if it needs nothing more. Returns the next one.
  iterator finish(queue& flow, iterator one, auto const& tell) {
    if (one->answered != one->entries) {
      if (!one->refused || one->answered != one->sent) return std::next(one);
      answer rest = refused(*one->refused);
      rest.offset = one->answered;
      tell(one->who, rest);
    }
    return erase(flow, one);
  }
  iterator erase(queue& flow, iterator one) noexcept {
    bytes_ -= overhead + one->bytes.size();
    return flow.erase(one);
  }

  flow_queues<proposal> flows_;
  std::vector<std::byte> part_;
  std::size_t bytes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
