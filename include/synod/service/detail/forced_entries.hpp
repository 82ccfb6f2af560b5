// SPDX-License-Identifier: BSL-1.0
// Appends the entries of a forced recovery to the log of a stopped replica.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Log>
class forced_entries {
 public:
  /// `fresh` must be a new ballot: the lost replicas may have other entries at these indexes.
  forced_entries(Log& log, auto const& held, entered_ballot const& fresh)
      : log_(log),
        fresh_(fresh),
        end_(held.runs.empty() ? held.base.index : held.runs.back().last),
        number_{held.life, 0} {}

  log_index end() const noexcept { return end_; }
  /// An interrupted attempt has already appended the next `count` entries.
  void skip(std::uint64_t count) noexcept { skipped_ += count; }

  void add_command(auto const& command) {
    auto const framed = machine::framed_command(command);
    append(entry_kind::payload, {}, {framed, 1});
  }
  /// Call it first, so that an interrupted recovery cannot leave a single node without a new era.
  void begin_era(std::uint64_t floor) {
    add_command(machine::session_protocol{history_version});
    add_command(machine::detail::session_era{floor});
  }
  void set_members(membership const& who) { append(entry_kind::configuration, who, {}); }

 private:
  void append(entry_kind kind, std::optional<membership> const& who, payload bytes) {
    if (skipped_ != 0) {
      --skipped_;
      return;
    }
    end_ = next(end_);
    ++number_.sequence;
    log_batch batch;
    batch.hard = fresh_.hard;
    batch.entries = entry_run{{end_, fresh_.ballot}, end_, kind};
    batch.who = who;
    log_.write(batch, bytes, number_);
  }

  Log& log_;
  entered_ballot fresh_;
  log_index end_;
  write_id number_;
  std::uint64_t skipped_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
