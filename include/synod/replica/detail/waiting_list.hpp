// SPDX-License-Identifier: BSL-1.0
// The proposals that a node has accepted and not yet answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/ids.hpp"

namespace synod::inline SYNOD_ABI {

/// A proposal succeeds only if the entry with its index *and ballot* (term) is applied. Proposals
/// wait in index order. If this node becomes leader again and reuses the indices of older waiting
/// proposals, those move to `displaced_`: another leader may still commit them.
///
/// Once an entry of a later ballot is applied, older proposals at higher indices are superseded:
/// ballots never decrease along a log, and every later leader has that entry.
template <class Who>
class waiting_list {
 public:
  bool empty() const noexcept { return in_order_.empty() && displaced_.empty(); }

  void add(Who const& who, log_position first, std::uint32_t count) {
    displace_from(first.index);
    in_order_.push_back({who, first, count});
  }
  /// Adds consecutive proposals, each with `who` and `entries`. Returns the index after the last.
  SYNOD_ALWAYS_INLINE log_index add_all(auto const& proposals, log_index first, ballot term) {
    if (!in_order_.empty() && !proposals.empty()) displace_from(first);
    proposal* added = in_order_.extend(proposals.size());
    for (auto const& one : proposals) {
      added->who = one.who;
      added->first = {first, term};
      added++->count = one.entries;
      first.value += one.entries;
    }
    return first;
  }

  /// The usual case of `applied`, for a whole run: calls `complete(who, offset)` for each entry of
  /// [first, last] in `term`, until it returns false or the oldest proposal is not for that entry.
  /// Removes completed proposals, and reports superseded ones to `each`.
  template <class Complete, class Each>
  SYNOD_ALWAYS_INLINE void complete_run(log_index first, log_index last, ballot term,
                                        Complete&& complete, Each&& each) {
    if (!displaced_.empty() || in_order_.empty()) return;
    proposal const* p = in_order_.data();
    proposal const* const end = p + in_order_.size();
    log_index i = first;
    for (std::uint32_t offset = 0; i <= last;) {
      if (p->first.index.value + offset != i.value || p->first.ballot != term ||
          !complete(p->who, offset)) [[unlikely]]
        break;
      i = next(i);
      if (++offset != p->count) [[unlikely]]
        continue;
      offset = 0;
      if (++p == end) break;
    }
    if (i == first) return;
    in_order_.drop_front(static_cast<std::size_t>(p - in_order_.data()));
    if (p != end && in_order_.front().first.ballot < term) end_older({previous(i), term}, each);
  }

  /// Calls `each(who, offset, same_entry)` for every proposal waiting on the applied index, and
  /// removes completed proposals. `same_entry` is false if the proposed entry was superseded.
  template <class Each>
  void applied(log_position at, Each&& each) {
    while (!in_order_.empty() && in_order_.front().first.index <= at.index) {
      proposal const& p = in_order_.front();
      if (p.last() >= at.index) p.tell(at, each);
      if (p.last() > at.index) break;
      in_order_.drop_front(1);
    }
    for (std::size_t i = 0; i < displaced_.size();) {
      proposal const p = displaced_[i];
      if (p.first.index <= at.index && at.index <= p.last()) p.tell(at, each);
      if (p.last() <= at.index) {
        displaced_.erase(displaced_.begin() + static_cast<std::ptrdiff_t>(i));
      } else {
        ++i;
      }
    }
    if (!empty()) end_older(at, each);
  }

  /// Handles a snapshot up to `at`: calls `unknown(who)` for proposals that start at or before it,
  /// and reports later proposals of an older ballot to `each` as superseded. O(n).
  template <class Unknown, class Each>
  void skipped(log_position at, Unknown&& unknown, Each&& each) {
    while (!in_order_.empty() && in_order_.front().first.index <= at.index) {
      unknown(in_order_.front().who);
      in_order_.drop_front(1);
    }
    std::erase_if(displaced_, [&](proposal const& p) {
      if (p.first.index > at.index) return false;
      unknown(p.who);
      return true;
    });
    end_older(at, each);
  }

  /// Drops all proposals and calls `each(who)` for them.
  template <class Each>
  void abandon(Each&& each) {
    for_each(each);
    in_order_.clear();
    displaced_.clear();
  }

  /// Calls `each(who)` for every proposal; it may modify `who`.
  template <class Each>
  void for_each(Each&& each) {
    for (std::size_t i = 0; i < in_order_.size(); ++i) each(in_order_[i].who);
    for (proposal& p : displaced_) each(p.who);
  }

 private:
  struct proposal {
    Who who;
    log_position first;
    std::uint32_t count = 0;

    log_index last() const noexcept { return {first.index.value + count - 1}; }
    /// Reports its entries after index `i` as superseded.
    template <class Each>
    void lose_after(log_index i, Each& each) const {
      std::uint64_t const told = i < first.index ? 0 : i.value + 1 - first.index.value;
      for (std::uint64_t n = told; n < count; ++n) each(who, static_cast<std::uint32_t>(n), false);
    }
    template <class Each>
    void tell(log_position at, Each&& each) const {
      each(who, static_cast<std::uint32_t>(at.index.value - first.index.value),
           at.ballot == first.ballot);
    }
  };

  SYNOD_NOINLINE void displace_from(log_index first) {
    while (!in_order_.empty() && in_order_.back().last() >= first) {
      displaced_.push_back(in_order_.back());
      in_order_.truncate(in_order_.size() - 1);
    }
  }

  /// Supersedes the entries after `at` that were proposed in an older ballot.
  template <class Each>
  SYNOD_NOINLINE void end_older(log_position at, Each& each) {
    while (!in_order_.empty() && in_order_.front().first.ballot < at.ballot) {
      in_order_.front().lose_after(at.index, each);
      in_order_.drop_front(1);
    }
    if (displaced_.empty()) return;
    std::erase_if(displaced_, [&](proposal const& p) {
      if (p.first.ballot >= at.ballot) return false;
      p.lose_after(at.index, each);
      return true;
    });
  }

  array_queue<proposal> in_order_;
  std::vector<proposal> displaced_;
};

}  // namespace synod::inline SYNOD_ABI
