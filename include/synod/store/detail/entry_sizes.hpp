// SPDX-License-Identifier: BSL-1.0
// The sizes of a log's entries, without their bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Takes the place of an `entry_table` in a `basic_log_table`, at 8 bytes an entry.
class entry_sizes {
 public:
  explicit entry_sizes(std::size_t /*chunk_bytes*/) { ends_.push_back(0); }

  log_index last() const noexcept { return {dropped_.value + ends_.size() - 1}; }
  std::uint64_t memory_bytes() const noexcept { return ends_.size() * sizeof(std::uint64_t); }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return *end_of(last) - *end_of(previous(first));
  }
  log_index fits(log_index first, log_index last, std::uint64_t limit) const noexcept {
    std::uint64_t const start = *end_of(previous(first));
    auto const is_within = [&](std::uint64_t end) { return end - start <= limit; };
    auto const* const beyond = std::partition_point(end_of(first) + 1, end_of(last) + 1, is_within);
    return {first.value + static_cast<std::uint64_t>(beyond - end_of(first)) - 1};
  }

  void append_size(std::uint64_t framed) { ends_.push_back(ends_.back() + framed); }
  static bool try_append(payload const& /*all*/) noexcept { return false; }
  void append_framed(std::byte const* at, std::uint64_t count) {
    for (; count != 0; --count) {
      std::size_t const size = framed_bytes(framed_length(at));
      append_size(size);
      at += size;
    }
  }
  void append_empty(std::uint64_t count) {
    for (; count != 0; --count) append_size(0);
  }
  void truncate_from(log_index first) noexcept { ends_.truncate(offset_of(first)); }
  void drop_through(log_index last) noexcept {
    ends_.drop_front(offset_of(last));
    dropped_ = last;
  }
  void restart_behind(log_index base) noexcept {
    ends_.truncate(1);
    dropped_ = base;
  }

 private:
  std::size_t offset_of(log_index index) const noexcept {
    return static_cast<std::size_t>(index.value - dropped_.value);
  }
  std::uint64_t const* end_of(log_index index) const noexcept { return &ends_[offset_of(index)]; }

  log_index dropped_;
  array_queue<std::uint64_t> ends_;  // running totals; the first belongs to `dropped_`
};

}  // namespace synod::inline SYNOD_ABI::detail
