// SPDX-License-Identifier: BSL-1.0
// A hash table of any size in which no step takes long: small tables, of which one is split at a
// time (Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/cow_array.hpp"
#include "synod/machine/detail/probed_table.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// As a `probed_table`. The upper half of a hash chooses the segment, the lower one the bucket. A
/// copy is O(1); a segment is copied when it is first written to afterwards.
template <class Value>
class segmented_table {
  using segment = probed_table<Value>;

 public:
  std::size_t size() const noexcept { return count_; }
  template <class F>
  void for_each(F&& f) const {
    for (std::size_t i = 0; i < segments_.size(); ++i) segments_[i].for_each(f);
  }

  template <class Is>
  Value const* find(std::uint64_t hash, Is&& is) const {
    return count_ == 0 ? nullptr : segments_[segment_of(hash)].find(hash, is);
  }
  /// The segment for the upper half of a hash. The table is not empty.
  segment const& segment_for(std::uint64_t upper) const noexcept {
    return segments_[segment_of(upper << 32)];
  }
  /// That segment covers one in so many hashes: those that are equal modulo this power of two.
  std::size_t modulus_for(std::uint64_t upper) const noexcept {
    std::size_t const i = segment_of(upper << 32);
    bool const is_split = i >= round_ || i + round_ < segments_.size();
    return is_split ? 2 * round_ : round_;
  }
  template <class Is>
  Value* find_writable(std::uint64_t hash, Is&& is) {
    return count_ == 0 ? nullptr : segments_[segment_of(hash)].find_writable(hash, is);
  }
  SYNOD_ALWAYS_INLINE void prefetch(std::uint64_t hash) const noexcept {
    if (count_ != 0) segments_[segment_of(hash)].prefetch(hash);
  }
  template <class HashOf>
  Value& add(std::uint64_t hash, Value value, HashOf const& hash_of) {
    split_for(++count_, hash_of);
    return segments_[segment_of(hash)].add(hash, std::move(value), hash_of);
  }
  template <class Is>
  void remove(std::uint64_t hash, Is&& is) {
    segments_[segment_of(hash)].remove(hash, is);
    --count_;
  }
  /// Room for so many, if their hashes are spread evenly.
  template <class HashOf>
  void reserve(std::size_t count, HashOf const& hash_of) {
    split_for(count, hash_of);
    for (std::size_t i = 0; i < segments_.size(); ++i) {
      segments_[i].reserve(count / modulus_for(i), hash_of);
    }
  }

 private:
  static constexpr std::size_t mean_values = 128;  // of a segment

  template <class HashOf>
  void split_for(std::size_t count, HashOf const& hash_of) {
    if (segments_.size() == 0) segments_.push_back({});
    while (count > mean_values * segments_.size()) {
      segments_.push_back(
          segments_[segments_.size() - round_].split_off(std::uint64_t{round_} << 32, hash_of));
      if (segments_.size() == 2 * round_) round_ *= 2;
      mask_ = 2 * round_ - 1;
    }
  }
  std::size_t segment_of(std::uint64_t hash) const noexcept {
    std::size_t const once_split = static_cast<std::size_t>(hash >> 32) & mask_;
    // Without a branch, which no processor could predict.
    return once_split - round_ + (round_ & -std::size_t{once_split < segments_.size()});
  }

  paged_vector<segment, 256> segments_;
  std::size_t round_ = 1;  // segments when this round of splits began: a power of two
  std::size_t mask_ = 1;   // of segment numbers when it ends
  std::size_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
