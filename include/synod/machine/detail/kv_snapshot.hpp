// SPDX-License-Identifier: BSL-1.0
// The keys of a `kv` as bytes, and back.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/kv_limits.hpp"
#include "synod/machine/detail/kv_table.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// A snapshot is this and `count` records, the order of which is that of `snapshot_order`.
struct kv_snapshot_head {
  static constexpr std::uint8_t this_format = 1;
  static constexpr std::size_t size = 13;
  std::uint8_t format = this_format;
  instant now;
  std::uint32_t count = 0;
};
struct kv_snapshot_record {
  static constexpr std::size_t least_size = 9;  // two lengths, and whether there is a deadline
  std::span<std::byte const> key;
  std::span<std::byte const> value;
  std::optional<instant> deadline;
};

// Member by member: what describes a struct is dear to compile.
inline void append(std::vector<std::byte>& out, kv_snapshot_head const& head) {
  append(out, head.format, head.now.ns, head.count);
}
inline void append(std::vector<std::byte>& out, kv_snapshot_record const& record) {
  std::optional<std::uint64_t> deadline;
  if (record.deadline) deadline = record.deadline->ns;
  append(out, record.key, record.value, deadline);
}

/// By the XXH3-64 of the key under seed 0, then by the key: an order of the content alone, and ten
/// times cheaper to sort by than the keys, whose blocks lie anywhere.
struct snapshot_order {
  std::uint64_t hash = 0;
  std::span<std::byte const> key;

  explicit snapshot_order(std::span<std::byte const> of) noexcept
      : hash(hash_key<xxh3>(of)), key(of) {}
  friend bool operator<(snapshot_order const& a, snapshot_order const& b) noexcept {
    return a.hash < b.hash || (a.hash == b.hash && comes_before(a.key, b.key));
  }
};

/// The same of records.
struct ordered_record {
  std::uint64_t hash = 0;
  kv_head const* record = nullptr;

  friend bool operator<(ordered_record const& a, ordered_record const& b) noexcept {
    return a.hash < b.hash || (a.hash == b.hash && comes_before(a.record->key(), b.record->key()));
  }
};
using record_order = std::vector<ordered_record>;
inline void sort(record_order& order) { std::sort(order.data(), order.data() + order.size()); }

/// The frozen view of a `kv`: see `freezable`. Its first use sorts the keys, with 16 bytes for
/// each.
class frozen_kv {
 public:
  frozen_kv(instant now, kv_table const& table) noexcept : now_(now), records_(table.records()) {}

  std::uint64_t saved_size() { return sort_once(), size_; }
  template <class Sink>
  void save(Sink&& sink) {
    std::vector<std::byte> part;
    std::size_t next = 0;
    do {
      part.clear();
      next = append_from(next, part, std::size_t{64} << 10);
    } while (sink(std::span<std::byte const>{part}) && next < order_.size());
  }
  /// Appends the snapshot from a record on, until `out` has `enough` bytes. Gives the next record.
  std::size_t append_from(std::size_t next, std::vector<std::byte>& out, std::size_t enough) {
    std::size_t const count = records_.size();
    sort_once();
    if (next == 0)
      append(out, kv_snapshot_head{.now = now_, .count = static_cast<std::uint32_t>(count)});
    for (; next < count && out.size() < enough; ++next) {
      if (next + 24 < count) SYNOD_PREFETCH(order_[next + 24].record);
      if (next + 12 < count) {
        kv_head const& soon = *order_[next + 12].record;
        std::size_t const bytes = soon.key_size + soon.value_size;
        SYNOD_PREFETCH(soon.bytes() + bytes / 2);
        SYNOD_PREFETCH(soon.bytes() + bytes);
      }
      kv_head const& each = *order_[next].record;
      append(out, kv_snapshot_record{each.key(), each.value(), unless_never(each.deadline)});
    }
    return next;
  }

 private:
  void sort_once() {
    if (size_ != 0) return;
    order_.clear();
    order_.reserve(records_.size());
    std::uint64_t size = kv_snapshot_head::size;
    for_each_record(records_, [&](kv_record const& record) {
      kv_head const& each = *record.head();
      order_.push_back({hash_key<xxh3>(each.key()), &each});
      size += kv_snapshot_record::least_size + each.key_size + each.value_size +
              (each.deadline == never ? 0 : sizeof each.deadline.ns);
    });
    sort(order_);
    size_ = size;
  }

  instant now_;
  kv_records records_;
  record_order order_;
  std::uint64_t size_ = 0;  // of the snapshot; 0: not sorted yet
};

/// Reads what `save` wrote; what is accepted saves to the same bytes. Memory is taken for at most
/// as many records as the bytes can hold.
class kv_snapshot_reader {
 public:
  kv_snapshot_reader(std::span<std::byte const> bytes, kv_limits const& limits) noexcept
      : in_(bytes), size_(bytes.size()), limits_(limits) {}

  result<std::pair<instant, kv_table>> read(std::uint64_t seed) {
    std::uint8_t format = 0;
    instant now;
    std::uint32_t count = 0;
    if (!(in_.get(format) && in_.get(now.ns) && in_.get(count))) return in_.error();
    if (format != kv_snapshot_head::this_format) {
      return error{errc::bad_input,
                   format > kv_snapshot_head::this_format
                       ? "kv: the snapshot format is too new; upgrade synod"
                       : "kv: unknown snapshot format",
                   0};
    }
    if (count > limits_.max_keys)
      return error{errc::too_large, "kv: the key count exceeds its limit", 9};
    if (count > (size_ - in_.at()) / kv_snapshot_record::least_size) {
      return error{errc::bad_input, "kv: more keys than bytes", 9};
    }
    in_.release_as_read();
    kv_table table{seed};
    kv_table::loader into{table, count};
    for (std::uint32_t i = 0; i < count; ++i) {
      error const wrong = read_record(table.bytes(), into);
      if (wrong.code != errc::ok) return wrong;
    }
    into.finish();
    if (in_.at() != size_) return error{errc::bad_input, "kv: bytes after the end", in_.at()};
    return std::pair{now, std::move(table)};
  }

 private:
  error read_record(std::uint64_t held, kv_table::loader& into) {
    std::size_t const place = in_.at();
    std::span<std::byte const> key;
    std::span<std::byte const> value;
    std::optional<std::uint64_t> deadline;
    if (!(in_.get(key) && in_.get(value) && in_.get(deadline))) return in_.error();
    if (key.size() > limits_.max_key_bytes || value.size() > limits_.max_value_bytes) {
      return {errc::too_large, "kv: a key or value beyond its limit", place};
    }
    if (held + key.size() + value.size() > limits_.max_bytes) {
      return {errc::too_large, "kv: the total size exceeds its limit", place};
    }
    snapshot_order const here{key};
    if (last_ && !(*last_ < here)) {
      return {errc::bad_input, "kv: keys out of order, or twice", place};
    }
    // One that has passed is right: many keys that end at once go in several steps.
    if (deadline && *deadline == never.ns) {
      return {errc::bad_input, "kv: invalid deadline", place};
    }
    last_ = here;
    in_.release_before(place);
    instant const at = deadline ? instant{*deadline} : never;
    into.add(key, value, at);
    return {};
  }

  synod::detail::byte_reader in_;
  std::size_t size_;
  kv_limits const& limits_;
  std::optional<snapshot_order> last_;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
