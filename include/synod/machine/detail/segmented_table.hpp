// SPDX-License-Identifier: BSL-1.0
// A hash table of any size in which no step takes long: small tables, of which one is split at a
// time (Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/machine/detail/cow_array.hpp"
#include "synod/machine/detail/probed_table.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// As a `probed_table`. The upper half of a hash chooses the segment, the lower one the slot. A
/// copy is O(1); a segment is copied when it is first written to afterwards.
template <class Value>
class segmented_table {
  using segment = probed_table<Value>;
  static_assert(sizeof(std::size_t) == 8, "a position is a segment and a slot, of 32 bits each");

 public:
  static constexpr std::size_t none = segment::none;

  std::size_t size() const noexcept { return count_; }
  Value const& operator[](std::size_t at) const noexcept { return segments_[at >> 32][slot(at)]; }
  Value& writable(std::size_t at) { return segments_[at >> 32].writable(slot(at)); }
  template <class F>
  void for_each(F&& f) const {
    for (std::size_t i = 0; i < segments_.size(); ++i) segments_[i].for_each(f);
  }

  template <class Is>
  std::size_t find(std::uint64_t hash, Is&& is) const {
    if (count_ == 0) return none;
    std::size_t const in = segment_of(hash);
    return in << 32 | segments_[in].find(hash, is);  // `none` has all bits
  }
  std::size_t add(std::uint64_t hash, Value value) {
    reserve(++count_);
    std::size_t const in = segment_of(hash);
    return in << 32 | segments_[in].add(hash, std::move(value));
  }
  void remove(std::size_t at) {
    segments_[at >> 32].remove(slot(at));
    --count_;
  }
  /// Segments for so many.
  void reserve(std::size_t count) {
    if (segments_.size() == 0) segments_.push_back({});
    while (count > mean_values * segments_.size()) {
      segments_.push_back(segments_[segments_.size() - round_].split_off(round_ << 32));
      if (segments_.size() == 2 * round_) round_ *= 2;
    }
  }

 private:
  static constexpr std::size_t mean_values = 128;  // of a segment

  static std::size_t slot(std::size_t at) noexcept { return at & 0xffff'ffff; }
  std::size_t segment_of(std::uint64_t hash) const noexcept {
    std::size_t const once_split = hash >> 32 & (2 * round_ - 1);
    // Without a branch, which no processor could predict.
    return once_split - (round_ & -std::size_t{once_split >= segments_.size()});
  }

  paged_vector<segment, 64> segments_;
  std::size_t round_ = 1;  // segments when this round of splits began: a power of two
  std::size_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
