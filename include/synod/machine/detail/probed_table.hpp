// SPDX-License-Identifier: BSL-1.0
// Values under their hashes: an open hash table with linear probing (Knuth, The Art of Computer
// Programming, volume 3, section 6.4, algorithms L and R).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/machine/detail/cow_array.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// A Value is false where it is default-constructed, and true where it is in the table; it may have
/// a `prefetch` for what it owns. The whole hash stands beside it, so that neither a look-up that
/// misses nor growth looks into values. At most three quarters of the slots are taken; their number
/// doubles and never shrinks. A removal moves those that were pushed on back, so that nothing is
/// left behind.
template <class Value>
class probed_table {
 public:
  std::size_t size() const noexcept { return count_; }
  template <class F>
  void for_each(F&& f) const {
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      if (slots_[i].value) f(slots_[i].value);
    }
  }

  /// The value under this hash for which is(value), or null. Good until the table changes.
  template <class Is>
  Value const* find(std::uint64_t hash, Is&& is) const {
    entry const* const found = entry_of(hash, is);
    return found == nullptr ? nullptr : &found->value;
  }
  /// The same, in slots that no copy of the table shares.
  template <class Is>
  Value* find_writable(std::uint64_t hash, Is&& is) {
    slots_.writable();
    return const_cast<Value*>(find(hash, is));
  }

  /// What adding or removing under this hash will touch first.
  [[gnu::always_inline]] void prefetch(std::uint64_t hash) const noexcept {
    if (slots_.size() != 0) slots_.prefetch(home(hash));
  }

  Value& add(std::uint64_t hash, Value value) {
    reserve(count_ + 1);
    return place({hash, std::move(value)});
  }

  /// The value is there.
  template <class Is>
  void remove(std::uint64_t hash, Is&& is) {
    entry* const slots = slots_.writable();
    auto hole = static_cast<std::size_t>(entry_of(hash, is) - slots);
    for (std::size_t i = after(hole); slots_[i].value; i = after(i)) {
      std::size_t const pushed_by = (i - home(slots_[i].hash)) & mask();
      std::size_t const back_by = (i - hole) & mask();
      if (pushed_by < back_by) continue;
      slots[hole] = std::move(slots[i]);
      hole = i;
    }
    slots[hole] = {};
    --count_;
  }

  void reserve(std::size_t count) {
    if (4 * count <= 3 * slots_.size()) return;
    std::size_t size = 16;
    while (4 * count > 3 * size) size *= 2;
    probed_table larger;
    larger.slots_ = cow_array<entry>{size};
    deal(0, larger, larger);
    *this = std::move(larger);
  }

  /// Gives away the values whose hash has this bit.
  probed_table split_off(std::uint64_t bit) {
    std::size_t leave = 0;  // the hash of a free slot is 0
    for (std::size_t i = 0; i < slots_.size(); ++i) leave += (slots_[i].hash & bit) != 0 ? 1 : 0;
    probed_table kept;
    probed_table given;
    kept.reserve(count_ - leave);
    given.reserve(leave);
    deal(bit, kept, given);
    *this = std::move(kept);
    return given;
  }

 private:
  struct entry {
    std::uint64_t hash = 0;
    Value value;
    [[gnu::always_inline]] void prefetch() const noexcept {
      if constexpr (requires { value.prefetch(); }) value.prefetch();
    }
  };

  std::size_t mask() const noexcept { return slots_.size() - 1; }
  std::size_t home(std::uint64_t hash) const noexcept {
    return static_cast<std::size_t>(hash) & mask();
  }
  std::size_t after(std::size_t i) const noexcept { return (i + 1) & mask(); }

  template <class Is>
  entry const* entry_of(std::uint64_t hash, Is&& is) const {
    if (slots_.size() == 0) return nullptr;
    std::size_t i = home(hash);
    // The first step without a branch, which would often be mispredicted. If it passes a free slot,
    // the value is not there, and is not found further on either.
    i = (i + (slots_[i].hash != hash ? 1 : 0)) & mask();
    for (;; i = after(i)) {
      entry const& each = slots_[i];
      if (!each.value) return nullptr;
      if (each.hash == hash && is(each.value)) return &each;
    }
  }
  // Each value goes to one of two tables that have room, by a bit of its hash.
  void deal(std::uint64_t bit, probed_table& without, probed_table& with) {
    entry* const slots = slots_.writable();
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      if (slots[i].value) ((slots[i].hash & bit) != 0 ? with : without).place(std::move(slots[i]));
    }
  }
  Value& place(entry&& next) {
    std::size_t i = home(next.hash);
    while (slots_[i].value) i = after(i);
    ++count_;
    return (slots_.writable()[i] = std::move(next)).value;
  }

  cow_array<entry> slots_;
  std::size_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
