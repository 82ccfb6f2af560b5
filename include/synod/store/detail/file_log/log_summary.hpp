// SPDX-License-Identifier: BSL-1.0
// What the records of a log on plain files add up to, but for the entries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/store/detail/file_log/records.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// The same for who recovers and for who writes on: after a batch is on disk, its records are
/// applied here, and a new segment repeats it. `apply` is false where a record does not follow
/// from those before.
class log_summary {
 public:
  synod::life life;
  hard_state hard;
  log_index commit;
  log_position base;
  std::optional<synod::detail::wide_configuration> before;  ///< the last one at or below the base
  log_index last;
  snapshot_record snapshot;
  std::map<std::string, std::string, std::less<>> notes;

  bool apply(begin_record const& r, std::uint64_t) {
    if (!begun_) last = r.last;
    begun_ = true;
    return last == r.last;
  }
  bool apply(life_record const& r, std::uint64_t) { return life = r.life, true; }
  bool apply(hard_record const& r, std::uint64_t) { return hard = r.hard, true; }
  bool apply(commit_record const& r, std::uint64_t) { return commit = r.upto, true; }
  bool apply(truncate_record const& r, std::uint64_t) {
    if (r.from <= base.index || r.from > last) return false;
    last = previous(r.from);
    while (!parts_.empty() && parts_.back().first > last) parts_.pop_back();
    return true;
  }
  bool apply(entries_record const& r, std::uint64_t segment) {
    if (!begun_ || r.what.first.index != next(last) || r.what.last < r.what.first.index) {
      return false;
    }
    if (parts_.empty() || parts_.back().segment != segment) {
      parts_.push_back({r.what.first.index, segment});
    }
    last = r.what.last;
    return true;
  }
  bool apply(base_record const& r, std::uint64_t) {
    if (r.at.index < base.index || (r.keeps && r.at.index > last)) return false;
    base = r.at;
    before = r.before;
    if (!r.keeps) last = base.index;
    auto const follows = [&](part const& p) { return p.first > next(base.index); };
    auto const kept = std::find_if(parts_.begin(), parts_.end(), follows);
    if (last == base.index) {
      parts_.clear();
    } else if (kept - parts_.begin() > 1) {
      parts_.erase(parts_.begin(), kept - 1);
    }
    return true;
  }
  bool apply(snapshot_record const& r, std::uint64_t) { return snapshot = r, true; }
  bool apply(note_record const& r, std::uint64_t) {
    return notes.insert_or_assign(std::string(r.name), std::string(r.text)), true;
  }

  /// The first segment that is needed, where `current` is the one that is written to.
  std::uint64_t needed(std::uint64_t current) const noexcept {
    return parts_.empty() ? current : parts_.front().segment;
  }

  /// What a new segment begins with.
  void repeat(record_writer to) const {
    to.add(begin_record{last});
    to.add(life_record{life});
    to.add(hard_record{hard});
    to.add(commit_record{commit});
    to.add(base_record{base, before, true});
    to.add(snapshot);
    for (auto const& [name, text] : notes) to.add(note_record{name, text});
  }

 private:
  // Entries of the log, from `first` on, that stand in one segment.
  struct part {
    log_index first;
    std::uint64_t segment = 0;
  };

  std::vector<part> parts_;  // oldest first
  bool begun_ = false;
};

}  // namespace synod::inline SYNOD_ABI::wal
