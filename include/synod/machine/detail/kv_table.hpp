// SPDX-License-Identifier: BSL-1.0
// The keys of a `kv`, with their values and deadlines.
#pragma once

#include <optional>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/machine/detail/deadline_heap.hpp"
#include "synod/machine/detail/kv_key.hpp"
#include "synod/machine/detail/kv_record.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/machine/detail/prefetch_queue.hpp"
#include "synod/machine/detail/segmented_table.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// Replicated time never gets this far. A deadline from here on holds a Unix time in milliseconds,
/// which counts once a date has been logged. Only synod-server sets one.
inline constexpr std::uint64_t first_date = std::uint64_t{3} << 62;
constexpr bool is_date(instant deadline) noexcept {
  return deadline.ns >= first_date && deadline != never;
}
inline instant replicated_deadline(instant deadline) noexcept {
  if (!is_date(deadline) || synod::detail::current_date.unix_ms == 0) return deadline;
  return synod::detail::current_date.deadline_of(deadline.ns - first_date);
}
inline bool has_passed(instant deadline, instant now) noexcept {
  return deadline != never && replicated_deadline(deadline) <= now;
}

using kv_records = segmented_table<kv_record>;

/// Calls f(record) for each, in an order without meaning.
template <class F>
void for_each_record(kv_records const& records, F&& f) {
  auto fetched = prefetch_queue_of<kv_record const*>([&](kv_record const* each) { f(*each); });
  records.for_each([&](kv_record const& each) {
    each.prefetch();
    fetched.push(&each);
  });
  fetched.flush();
}

/// Records by key and by deadline. Where a record is, changes when one is added or removed; neither
/// that nor the seed of the hash ever shows in what the machine does.
class kv_table {
  template <class Record>
  struct hashed {
    std::uint64_t hash = 0;
    Record record{};
  };

 public:
  /// Adds many keys that are not there yet, faster than `add` does. Until `finish`, the table is
  /// asked for nothing but its `bytes`.
  class loader {
   public:
    loader(kv_table& table, std::size_t count) : table_(table), fetched_({table}) {
      table.records_.reserve(count, hash_of{table});
    }
    void add(std::span<std::byte const> key, std::span<std::byte const> value, instant deadline) {
      hashed<kv_record> next{table_.hash_(key), {key, value}};
      table_.records_.prefetch(next.hash);
      table_.bytes_ += key.size() + value.size();
      table_.set_deadline(next.record, deadline);
      fetched_.push(std::move(next));
    }
    void finish() { fetched_.flush(); }

   private:
    struct inserter {
      kv_table& table;
      void operator()(hashed<kv_record>&& each) {
        table.records_.add(each.hash, std::move(each.record), hash_of{table});
      }
    };
    kv_table& table_;
    prefetch_queue<hashed<kv_record>, inserter> fetched_;
  };

  kv_table() = default;
  explicit kv_table(std::uint64_t seed) noexcept : hash_(seed) {}
  /// With blocks of its own: a block knows its place in one heap.
  kv_table(kv_table const& other) : hash_(other.hash_) {
    loader into{*this, other.size()};
    other.for_each(
        [&](kv_record const& each) { into.add(each.key(), each.value(), each.head()->deadline); });
    into.finish();
  }
  /// Leaves the other one empty.
  kv_table(kv_table&& other) noexcept { *this = std::move(other); }
  kv_table& operator=(kv_table const& other) { return *this = kv_table{other}; }
  kv_table& operator=(kv_table&& other) noexcept {
    hash_ = other.hash_;
    bytes_ = std::exchange(other.bytes_, 0);
    records_ = std::exchange(other.records_, {});
    deadlines_ = std::exchange(other.deadlines_, {});
    dates_ = std::exchange(other.dates_, {});
    return *this;
  }
  ~kv_table() = default;

  std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(records_.size()); }
  /// Of all keys and values.
  std::uint64_t bytes() const noexcept { return bytes_; }
  std::uint64_t seed() const noexcept { return hash_.seed(); }
  /// A copy of these is O(1), and stays as it is.
  kv_records const& records() const noexcept { return records_; }
  /// Calls f(record) for each, in an order without meaning.
  template <class F>
  void for_each(F&& f) const {
    for_each_record(records_, f);
  }

  /// Null where the key is not there. Expected O(1) and its length.
  kv_record const* find(std::span<std::byte const> key) const noexcept {
    return records_.find(hash_(key), has_key{key});
  }
  /// As `find` without a loop or a call. Null says nothing: it misses a few keys of 8 to 16 bytes,
  /// and all others.
  kv_record const* try_find(std::span<std::byte const> key) const noexcept {
    if (key.size() < 8 || key.size() > 16 || records_.size() == 0) return nullptr;
    kv_record const* const candidate =
        records_.segment_for(segment_hash(key)).first_candidate(hash_.seeded(key));
    return candidate != nullptr && same_bytes(key, candidate->key()) ? candidate : nullptr;
  }
  /// As `find`, for `write` and `set_deadline`.
  kv_record* find_writable(std::span<std::byte const> key) {
    return records_.find_writable(hash_(key), has_key{key});
  }

  /// The key is not there yet. Expected O(1).
  SYNOD_NOINLINE kv_record& add(std::span<std::byte const> key, std::span<std::byte const> value) {
    bytes_ += key.size() + value.size();
    return records_.add(hash_(key), kv_record{key, value}, hash_of{*this});
  }
  /// Gives a key a value; `found` is its record, or null.
  kv_record& write(std::span<std::byte const> key, kv_record* found,
                   std::span<std::byte const> value) {
    if (found == nullptr) return add(key, value);
    bytes_ = bytes_ - found->value().size() + value.size();
    if (found->set_value(value)) move_deadline(*found);
    return *found;
  }
  void append(kv_record& record, std::span<std::byte const> added) {
    bytes_ += added.size();
    if (record.append(added)) move_deadline(record);
  }
  void remove(kv_head const& record) noexcept {
    if (record.deadline != never) heap_of(record.deadline).remove(record.place, by);
    release({hash_(record.key()), &record});
  }
  /// Removes records by (deadline, key) for as long as the next `is_due(deadline)`, but no more
  /// than `most`. Gives their number.
  template <class IsDue>
  std::int64_t remove_first_while(IsDue const& is_due, std::int64_t most) noexcept {
    // Released in batches, so that the cache misses overlap.
    constexpr std::size_t batch = 32;
    hashed<kv_head const*> gone[batch];
    std::size_t count = 0;
    auto const flush = [&] {
      for (std::size_t i = 0; i < count; ++i) gone[i].hash = hash_(gone[i].record->key());
      for (std::size_t i = 0; i < count; ++i) records_.prefetch(gone[i].hash);
      for (std::size_t i = 0; i < count; ++i) release(gone[i]);
      count = 0;
    };
    auto left = static_cast<std::size_t>(most);
    for (heap* const from : {&deadlines_, &dates_}) {
      while (left != 0 && !from->empty() && is_due(from->front().at)) {
        left -= from->remove_first(left, by, [&](kv_head const* each) {
          prefetch_block(each);
          gone[count++].record = each;
          if (count == batch) flush();
        });
      }
    }
    flush();
    return most - static_cast<std::int64_t>(left);
  }

  /// `never` takes the deadline away. Logarithmic in the keys that have one.
  void set_deadline(kv_record& record, instant after) {
    instant const before = record.head()->deadline;
    if (before == after) return;
    bool const stays = before != never && after != never && is_date(before) == is_date(after);
    if (before != never && !stays) heap_of(before).remove(record.head()->place, by);
    record.set_deadline(after);
    if (stays)
      return heap_of(after).replace(record.head()->place, before, {after, record.head()}, by);
    if (after != never) heap_of(after).add({after, record.head()}, by);
  }
  /// In replicated time.
  std::optional<instant> first_deadline() const noexcept {
    std::optional<instant> first;
    if (!dates_.empty()) first = replicated_deadline(dates_.front().at);
    if (deadlines_.empty() || (first && *first < deadlines_.front().at)) return first;
    return deadlines_.front().at;
  }

 private:
  struct has_key {
    std::span<std::byte const> key;
    bool operator()(kv_record const& each) const noexcept {
      each.prefetch();  // the value, without waiting to learn where it begins
      return same_bytes(key, each.key());
    }
  };
  struct hash_of {
    kv_table const& table;
    std::uint64_t operator()(kv_record const& each) const noexcept {
      return table.hash_(each.key());
    }
  };
  struct order {
    static std::uint32_t& place(kv_head* of) noexcept { return of->place; }
    static bool before(kv_head const* a, kv_head const* b) noexcept {
      return comes_before(a->key(), b->key());
    }
  };
  static constexpr order by{};
  using heap = deadline_heap<kv_head*, paged_vector<deadline_entry<kv_head*>, 4096, false>>;

  heap& heap_of(instant deadline) noexcept { return is_date(deadline) ? dates_ : deadlines_; }
  // The record is not in the heap.
  void release(hashed<kv_head const*> const& gone) noexcept {
    bytes_ -= gone.record->key().size() + gone.record->value().size();
    records_.remove(gone.hash, [&](kv_record const& each) { return each.head() == gone.record; });
  }
  // The block of a record is another one now.
  void move_deadline(kv_record const& of) noexcept {
    kv_head* const head = of.head();
    if (head->deadline != never) heap_of(head->deadline).rename(head->place, head);
  }

  kv_hash hash_;
  std::uint64_t bytes_ = 0;
  kv_records records_;
  heap deadlines_;
  heap dates_;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
