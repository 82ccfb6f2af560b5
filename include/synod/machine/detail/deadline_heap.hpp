// SPDX-License-Identifier: BSL-1.0
// Which record ends first: a 4-ary heap that knows where each record stands in it.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

template <class Record>
struct deadline_entry {
  instant at;
  Record record{};
};

/// Deadlines of records that are known by a number or a pointer, 16 bytes each. The records' owner
/// has two functions: `place(r)`, a reference to where record r stands, which the heap keeps right,
/// and `before(a, b)`, the order of two records whose deadlines are equal. Every change is
/// logarithmic.
template <class Record, class Vector = std::vector<deadline_entry<Record>>>
class deadline_heap {
 public:
  using entry = deadline_entry<Record>;

  bool empty() const noexcept { return entries_.size() == 0; }
  entry const& front() const noexcept { return entries_[0]; }

  template <class Owner>
  void add(entry next, Owner& owner) {
    entries_.push_back(next);
    rise(entries_.size() - 1, next, owner);
  }
  template <class Owner>
  void move_to(std::uint32_t place, instant at, Owner& owner) noexcept {
    replace(place, entries_[place].at, {at, entries_[place].record}, owner);
  }
  /// The same for a caller that knows what the deadline `was`: the entry is not read.
  template <class Owner>
  void replace(std::uint32_t place, instant was, entry next, Owner& owner) noexcept {
    next.at < was ? rise(place, next, owner) : sink(place, next, owner);
  }
  template <class Owner>
  void remove(std::uint32_t place, Owner& owner) noexcept {
    entry const last = entries_[entries_.size() - 1];
    entries_.pop_back();
    if (place == entries_.size()) return;
    bool const rises = place > 0 && before(last, entries_[parent(place)], owner);
    rises ? rise(place, last, owner) : sink(place, last, owner);
  }
  /// Removes the records that share the first deadline, or the first `most` of them, and gives
  /// their number. Calls gone(record) for each, in an order without meaning.
  template <class Owner, class Gone>
  std::size_t remove_first(std::size_t most, Owner& owner, Gone const& gone) noexcept {
    instant const at = front().at;
    std::size_t const count = count_from(0, at, most + 1);
    if (count > most) {
      for (std::size_t i = 0; i < most; ++i) gone(take(0, owner));
      return most;
    }
    while (ends_at(0, at)) remove_from(0, at, owner, gone);
    return count;
  }
  /// The record that stands at `place` is known by another number or pointer.
  void rename(std::uint32_t place, Record to) noexcept { entries_[place].record = to; }

 private:
  // Half the levels of a binary heap, at each of which a record far away is told its place.
  static constexpr std::size_t arity = 4;
  static std::size_t parent(std::size_t place) noexcept { return (place - 1) / arity; }

  template <class Owner>
  static bool before(entry const& a, entry const& b, Owner& owner) noexcept {
    if (a.at != b.at) return a.at < b.at;
    return owner.before(a.record, b.record);
  }
  template <class Owner>
  void put(std::size_t place, entry const& what, Owner& owner) noexcept {
    entries_[place] = what;
    owner.place(what.record) = static_cast<std::uint32_t>(place);
  }

  bool ends_at(std::size_t place, instant at) const noexcept {
    return place < entries_.size() && entries_[place].at == at;
  }
  // Those with the first deadline, from a place down; no more than `most`.
  std::size_t count_from(std::size_t place, instant at, std::size_t most) const noexcept {
    if (most == 0 || !ends_at(place, at)) return 0;
    std::size_t count = 1;
    for (std::size_t i = 1; i <= arity; ++i)
      count += count_from(arity * place + i, at, most - count);
    return count;
  }
  // Children first: what fills a hole has less far to sink, and passes fewer ties. It may itself
  // have that deadline, and then stay behind.
  template <class Owner, class Gone>
  void remove_from(std::size_t place, instant at, Owner& owner, Gone const& gone) noexcept {
    if (!ends_at(place, at)) return;
    for (std::size_t i = arity; i > 0; --i) remove_from(arity * place + i, at, owner, gone);
    if (ends_at(place, at)) gone(take(place, owner));
  }
  template <class Owner>
  Record take(std::size_t place, Owner& owner) noexcept {
    Record const taken = entries_[place].record;
    remove(static_cast<std::uint32_t>(place), owner);
    return taken;
  }

  template <class Owner>
  void rise(std::size_t place, entry rising, Owner& owner) noexcept {
    while (place > 0 && before(rising, entries_[parent(place)], owner)) {
      put(place, entries_[parent(place)], owner);
      place = parent(place);
    }
    put(place, rising, owner);
  }
  template <class Owner>
  void sink(std::size_t place, entry sinking, Owner& owner) noexcept {
    while (arity * place + 1 < entries_.size()) {
      std::size_t child = arity * place + 1;
      std::size_t const end = synod::detail::min(child + arity, entries_.size());
      // The next level, whichever child it is below. Four entries are a cache line.
      for (std::size_t i = arity * child + 1; i <= arity * end + 1 && i < entries_.size(); i += 4)
        SYNOD_PREFETCH(&entries_[i]);
      entry least = entries_[child];
      for (std::size_t other = child + 1; other < end; ++other) {
        if (before(entries_[other], least, owner)) least = entries_[child = other];
      }
      if (!before(least, sinking, owner)) break;
      put(place, least, owner);
      place = child;
    }
    put(place, sinking, owner);
  }

  Vector entries_;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
