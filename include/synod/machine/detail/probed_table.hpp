// SPDX-License-Identifier: BSL-1.0
// Values under their hashes: an open hash table of buckets with tags and overflow counts (as in
// Bronson and Shi, "Open-sourcing F14 for faster, more memory-efficient hash tables", 2019).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/cow_array.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// A bucket is one cache line: seven values of a pointer's size, and seven bits of the hash of
/// each. These tags are compared all at once, so most look-ups read one line and mispredict no
/// branch. The number of buckets doubles and never shrinks; to grow, the table asks
/// `hash_of(value)`. A Value may have a `prefetch` for what it owns.
template <class Value>
class probed_table {
 public:
  std::size_t size() const noexcept { return count_; }
  template <class F>
  void for_each(F&& f) const {
    for (std::size_t i = 0; i < buckets_.size(); ++i) {
      for (slot_set s = buckets_[i].taken(); s != 0; s &= s - 1) f(buckets_[i].values[first(s)]);
    }
  }

  /// The value under this hash for which is(value), or null. Good until the table changes.
  template <class Is>
  Value const* find(std::uint64_t hash, Is&& is) const {
    for (std::size_t step = 0; step < buckets_.size(); ++step) {
      bucket const& each = buckets_[index(hash + step)];
      for (slot_set s = each.matching(hash); s != 0; s &= s - 1) {
        if (is(each.values[first(s)])) [[likely]]
          return &each.values[first(s)];
      }
      if (each.overflows() == 0) break;
    }
    return nullptr;
  }
  /// The first value that `find` would look at in its first bucket, or null. There are buckets.
  Value const* first_candidate(std::uint64_t hash) const noexcept {
    bucket const& home = buckets_[index(hash)];
    slot_set const slots = home.matching(hash);
    return slots == 0 ? nullptr : &home.values[first(slots)];
  }
  /// As `find`, in buckets that no copy of the table shares.
  template <class Is>
  Value* find_writable(std::uint64_t hash, Is&& is) {
    buckets_.writable();
    return const_cast<Value*>(find(hash, is));
  }

  /// What adding or removing under this hash will touch first.
  SYNOD_ALWAYS_INLINE void prefetch(std::uint64_t hash) const noexcept {
    if (buckets_.size() != 0) buckets_.prefetch(index(hash));
  }

  template <class HashOf>
  Value& add(std::uint64_t hash, Value value, HashOf const& hash_of) {
    reserve(count_ + 1, hash_of);
    bucket* const buckets = buckets_.writable();
    std::size_t i = index(hash);
    for (; buckets[i].taken() == all_slots; i = index(i + 1)) buckets[i].count_overflow(1);
    unsigned const slot = first(buckets[i].taken() ^ all_slots);
    buckets[i].tags |= tag(hash) << 8 * slot;
    ++count_;
    return buckets[i].values[slot] = std::move(value);
  }

  /// The value is there.
  template <class Is>
  void remove(std::uint64_t hash, Is&& is) {
    bucket* const buckets = buckets_.writable();
    for (std::size_t i = index(hash);; i = index(i + 1)) {
      for (slot_set s = buckets[i].matching(hash); s != 0; s &= s - 1) {
        if (!is(buckets[i].values[first(s)])) continue;
        buckets[i].values[first(s)] = {};
        buckets[i].tags &= ~(std::uint64_t{0xff} << 8 * first(s));
        --count_;
        return;
      }
      buckets[i].count_overflow(-1);
    }
  }

  template <class HashOf>
  void reserve(std::size_t count, HashOf const& hash_of) {
    if (count > max_load * buckets_.size() || buckets_.size() == 0)
      rehash(count, 0, *this, hash_of);
  }

  /// Gives away the values whose hash has this bit.
  template <class HashOf>
  probed_table split_off(std::uint64_t bit, HashOf const& hash_of) {
    probed_table given;
    given.reserve(count_ / 2, hash_of);
    rehash(count_ / 2, bit, given, hash_of);
    return given;
  }

 private:
  static constexpr std::size_t max_load = 5;  // values in a bucket, on average

  using slot_set = std::uint64_t;  // the highest bit of byte i stands for slot i
  static constexpr slot_set all_slots = 0x80'8080'8080'8080;
  static unsigned first(slot_set of) noexcept {
    return static_cast<unsigned>(SYNOD_COUNTR_ZERO64(of)) / 8;
  }
  static std::uint64_t tag(std::uint64_t hash) noexcept { return hash >> 57 | 0x80; }

  struct alignas(64) bucket {
    std::uint64_t tags = 0;  // byte i: the tag of slot i, or 0 if it is free; byte 7: `overflows`
    Value values[7]{};

    slot_set taken() const noexcept { return tags & all_slots; }
    slot_set matching(std::uint64_t hash) const noexcept {
#if defined(SYNOD_VECTOR)
      using bytes SYNOD_VECTOR(8) = std::uint8_t;
      auto const equal = SYNOD_BIT_CAST(bytes, tags) == static_cast<std::uint8_t>(tag(hash));
      return SYNOD_BIT_CAST(slot_set, equal) & all_slots;
#else
      constexpr std::uint64_t low_bits = 0x7f7f'7f7f'7f7f'7f7f;
      std::uint64_t const difference = tags ^ tag(hash) * 0x0101'0101'0101'0101;
      return ~(((difference & low_bits) + low_bits) | difference) & all_slots;  // its zero bytes
#endif
    }
    // How many values found this bucket full and stand further on. At 255 it stays.
    std::uint64_t overflows() const noexcept { return tags >> 56; }
    void count_overflow(int change) noexcept {
      if (overflows() != 255) tags += static_cast<std::uint64_t>(change) << 56;
    }
    SYNOD_ALWAYS_INLINE void prefetch() const noexcept {
      if constexpr (requires { values[0].prefetch(); }) {
        for (slot_set s = taken(); s != 0; s &= s - 1) values[first(s)].prefetch();
      }
    }
  };

  std::size_t index(std::uint64_t hash) const noexcept {
    return static_cast<std::size_t>(hash) & (buckets_.size() - 1);
  }

  // Into new buckets with room for `count`; values whose hash has the bit go to `other`.
  template <class HashOf>
  SYNOD_NOINLINE void rehash(std::size_t count, std::uint64_t bit, probed_table& other,
                             HashOf const& hash_of) {
    std::size_t size = 1;
    while (count > max_load * size) size *= 2;
    probed_table kept;
    kept.buckets_ = cow_array<bucket>{size};
    buckets_.writable();
    for (std::size_t i = 0; i < buckets_.size(); ++i) buckets_[i].prefetch();
    for_each([&](Value const& each) {
      std::uint64_t const hash = hash_of(each);
      ((hash & bit) != 0 ? other : kept).add(hash, std::move(const_cast<Value&>(each)), hash_of);
    });
    *this = std::move(kept);
  }

  cow_array<bucket> buckets_;
  std::size_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
