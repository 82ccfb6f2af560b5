// SPDX-License-Identifier: BSL-1.0
// The log in memory, made anew from the records of its segments.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/file_log/records.hpp"
#include "synod/store/log_table.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Knows from the beginning where the log begins at the end. So records may lack entries that a
/// later one compacts or truncates: their segments may be gone.
template <std::size_t N>
class basic_log_rebuilder {
 public:
  basic_log_rebuilder(log_position base, std::optional<basic_configuration<N>> const& before,
                      std::size_t chunk_bytes)
      : base_(base.index), log_(base, before, chunk_bytes) {}

  bool apply(entries_record const& r) {
    log_index const first = std::max(r.what.first.index, next(base_));
    if (r.what.last < first || first > next(log_.last())) return true;
    std::uint64_t const skip = first.value - r.what.first.index.value;
    payload entries{r.bytes, 0};
    if (r.what.kind == entry_kind::payload) {
      auto const whole = parse_payload(r.bytes);
      if (!whole || whole->entries != r.what.length()) return false;
      entries = *whole;
    }
    if (first != next(log_.last()) || (r.what.kind == entry_kind::configuration && !r.who)) {
      return false;
    }
    log_.append({{first, r.what.first.ballot}, r.what.last, r.what.kind}, r.who,
                static_cast<std::uint32_t>(skip), entries);
    return true;
  }
  bool apply(truncate_record const& r) { return truncate_from(r.from), true; }
  bool apply(base_record const& r) {
    if (!r.keeps) truncate_from({0});
    return true;
  }
  template <class Other>
  bool apply(Other const&) {
    return true;
  }

  basic_log_table<N> take() noexcept { return std::move(log_); }

 private:
  void truncate_from(log_index i) noexcept {
    i = std::max(i, next(base_));
    if (i <= log_.last()) log_.truncate_from(i);
  }

  log_index base_;
  basic_log_table<N> log_;
};
using log_rebuilder = basic_log_rebuilder<max_group_size>;

}  // namespace synod::inline SYNOD_ABI::wal
