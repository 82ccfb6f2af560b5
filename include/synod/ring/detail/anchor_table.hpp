// SPDX-License-Identifier: BSL-1.0
// AnchorHash on numbers: buckets that are removed and come back, without a node's name in sight.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/detail/bucket.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A bucket of an anchor.
struct anchor_bucket {
  /// How many buckets worked when this one had been removed; 0: it works. So it is also the order
  /// of removals: the last one removed has the number of those that work now.
  std::uint32_t left = 0;
  /// Of a working bucket the index of its node; of a removed one the bucket that took its place
  /// among those that were left.
  std::uint32_t link = 0;

  friend constexpr bool operator==(anchor_bucket, anchor_bucket) = default;
};

/// The buckets of an anchor, for look-ups; it shares no memory.
struct anchor_view {
  anchor_bucket const* buckets = nullptr;
  std::uint32_t count = 0;         // working and removed
  jump_back_buckets bucket_of{1};  // the first draw
  bool anchored = false;           // a fixed capacity: the first draw is among all of it instead

  /// The working bucket of a hash; there is one. With `count / working` as a and draws as in the
  /// paper, 1 + ln a steps are expected.
  constexpr std::uint32_t find(std::uint64_t hash) const noexcept {
    std::uint32_t const first =
        anchored ? scaled_to(chained_hash(hash, 1), count) : bucket_of(hash);
    return find_from(first, hash);
  }

  /// Who stood at place `at` when `left` buckets worked.
  constexpr std::uint32_t as_seen_by(std::uint32_t at, std::uint32_t left) const noexcept {
    while (buckets[at].left >= left) at = buckets[at].link;
    return at;
  }

  constexpr bool works(std::uint32_t bucket) const noexcept { return buckets[bucket].left == 0; }

  /// `find` after its first draw.
  constexpr std::uint32_t find_from(std::uint32_t removed, std::uint64_t hash) const noexcept {
    std::uint32_t at = removed;
    for (std::uint64_t i = 2; !works(at); ++i) {
      std::uint32_t const left = buckets[at].left;
      std::uint32_t const drawn = scaled_to(chained_hash(hash, i), left);
      at = as_seen_by(drawn, left);
    }
    return at;
  }
};

/// Candidates among the working buckets, as indices of nodes: the owner; then all buckets in an
/// order of the hash's own, which removals do not change, as far as they work.
class anchor_cursor {
 public:
  constexpr anchor_cursor() = default;
  constexpr anchor_cursor(anchor_view const& view, std::uint64_t hash) noexcept
      : view_(view), hash_(hash), stage_(view.count > 0 ? owner : end) {
    if (stage_ == owner) bucket_ = view_.find(hash);
  }

  constexpr bool done() const noexcept { return stage_ == end; }
  constexpr std::uint32_t node() const noexcept { return view_.buckets[bucket_].link; }
  constexpr void advance() noexcept {
    do next_bucket();
    while (stage_ != end && !view_.works(bucket_));
  }

  /// As `detail::first_among`, where each point is a bucket.
  constexpr std::uint32_t first_among(std::span<ring_point const> points, std::uint64_t position,
                                      auto accepts) const noexcept {
    return stage_ == chosen ? order_.first_among(points, position, accepts) : no_node;
  }

 private:
  enum stage : std::uint8_t { owner, draws, chosen, end };

  constexpr void next_bucket() noexcept {
    if (stage_ == owner) {
      stage_ = view_.anchored ? draws : chosen;
      if (stage_ == chosen) order_ = {hash_, view_.count};
    } else if (stage_ == draws) {
      ++drawn_;
    } else {
      order_.advance();
    }
    if (stage_ == draws && drawn_ == 2 * std::uint64_t{view_.count}) {
      stage_ = chosen;
      order_ = {hash_, view_.count};
    }
    if (stage_ == draws) {
      bucket_ = scaled_to(chained_hash(~hash_, 1 + drawn_), view_.count);
    } else if (order_.done()) {
      stage_ = end;
    } else {
      bucket_ = order_.node();
    }
  }

  anchor_view view_;
  std::uint64_t hash_ = 0;
  std::uint64_t drawn_ = 0;
  std::uint32_t bucket_ = 0;
  stage stage_ = end;
  bucket_cursor<jump_back_rule> order_;
};

/// The buckets of an anchor, written while it is made, then shared.
class anchor_table {
 public:
  /// Bucket i for node i, and further ones up to `capacity` removed, the last first; capacity 0:
  /// none, and as many more as come. False when the memory is not to be had.
  bool build(std::uint32_t nodes, std::uint32_t capacity) noexcept {
    anchored_ = capacity != 0;
    buckets_ = shared_array<anchor_bucket>::allocate(anchored_ ? capacity : nodes);
    if (!buckets_) return false;
    for (std::uint32_t i = 0; i < buckets_.size(); ++i) {
      buckets_[i] = i < nodes ? anchor_bucket{0, i} : anchor_bucket{i, i};
    }
    working_ = nodes;
    prepare_draws();
    return true;
  }

  /// Becomes `now` with these buckets removed in order. They work, differ, and are not all that
  /// work. Returns false when out of memory.
  bool remove_from(anchor_table const& now, std::span<std::uint32_t const> gone) noexcept {
    bool const is_whole = !now.anchored_ && now.working_ == now.count();
    std::uint32_t cut = 0;  // a whole table shrinks when it loses its last bucket
    while (is_whole && cut < gone.size() && gone[cut] + cut + 1 == now.count()) ++cut;
    if (!copy(now, now.count() - cut)) return false;
    working_ -= cut;
    for (std::uint32_t const bucket : gone.subspan(cut)) {
      std::uint32_t const last = view().as_seen_by(working_ - 1, working_);
      buckets_[bucket] = {--working_, last};
    }
    number_nodes();
    return true;
  }

  /// Becomes `now` with as many working buckets as `nodes`, which a fixed capacity has room for:
  /// removed buckets return, the last removed first, and then new ones are added. Returns false
  /// when out of memory.
  bool add_to(anchor_table const& now, std::uint32_t nodes) noexcept {
    if (!copy(now, std::max(now.count(), nodes))) return false;
    for (std::uint32_t bucket = 0; bucket < count(); ++bucket) {
      if (now.rank_of(bucket) < nodes) buckets_[bucket] = {};
    }
    working_ = nodes;
    number_nodes();
    return true;
  }

  /// A bucket's position in the list of the working buckets, followed by those that `add_to` takes.
  std::uint32_t rank_of(std::uint32_t bucket) const noexcept {
    if (bucket >= count()) return bucket;
    return buckets_[bucket].left == 0 ? buckets_[bucket].link : buckets_[bucket].left;
  }

  std::uint32_t working() const noexcept { return working_; }
  std::uint32_t count() const noexcept { return static_cast<std::uint32_t>(buckets_.size()); }
  /// Node i is in bucket i, and any other buckets were removed from the last down.
  bool sequential() const noexcept { return sequential_; }
  /// The index of a hash's node, or `no_node`. A `sequential` table need not be read for that.
  SYNOD_ALWAYS_INLINE std::uint32_t find_node(std::uint64_t hash) const noexcept {
    if (!buckets_) [[unlikely]]
      return no_node;
    std::uint32_t const first =
        anchored_ ? scaled_to(chained_hash(hash, 1), count()) : first_draw_(hash);
    if (first < direct_) [[likely]]
      return first;
    if (!sequential_)
      return buckets_[first].left == 0 ? buckets_[first].link : find_from(first, hash);
    std::uint32_t const at =
        if_below(first, working_, first, scaled_to(chained_hash(hash, 2), first));
    if (at < working_) [[likely]]
      return at;
    return find_from(first, hash);
  }
  anchor_view view() const noexcept { return {buckets_.data(), count(), first_draw_, anchored_}; }

  friend bool operator==(anchor_table const& a, anchor_table const& b) noexcept {
    auto const same = [](anchor_bucket one, anchor_bucket other) { return one == other; };
    return a.anchored_ == b.anchored_ &&
           std::equal(a.buckets_.data(), a.buckets_.data() + a.count(), b.buckets_.data(),
                      b.buckets_.data() + b.count(), same);
  }

 private:
  SYNOD_NOINLINE std::uint32_t find_from(std::uint32_t removed, std::uint64_t hash) const noexcept {
    return buckets_[view().find_from(removed, hash)].link;
  }

  bool copy(anchor_table const& now, std::uint32_t size) noexcept {
    buckets_ = shared_array<anchor_bucket>::allocate(size);
    if (!buckets_) return false;
    std::copy(now.buckets_.data(), now.buckets_.data() + std::min(size, now.count()),
              buckets_.data());
    working_ = now.working_;
    anchored_ = now.anchored_;
    return true;
  }

  // Nodes are listed in the order of their buckets.
  void number_nodes() noexcept {
    std::uint32_t node = 0;
    for (std::uint32_t i = 0; i < count(); ++i) {
      if (buckets_[i].left == 0) buckets_[i].link = node++;
    }
    prepare_draws();
  }
  void prepare_draws() noexcept {
    sequential_ = true;
    for (std::uint32_t i = working_; i < count() && sequential_; ++i)
      sequential_ = buckets_[i].left == i;
    // Where many buckets are spare, a second draw for all keys costs less than a branch.
    direct_ = sequential_ && working_ >= count() - count() / 16 ? working_ : 0;
    if (!anchored_) first_draw_ = jump_back_buckets{count()};
  }

  shared_array<anchor_bucket> buckets_;
  std::uint32_t working_ = 0;
  std::uint32_t direct_ = 0;  // a first draw below this is the index of the node
  jump_back_buckets first_draw_{1};
  bool anchored_ = false;
  bool sequential_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
