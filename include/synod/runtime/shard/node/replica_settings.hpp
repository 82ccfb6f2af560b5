// SPDX-License-Identifier: BSL-1.0
// What the options of a sharded node mean for its replicas.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/log/group_log.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline constexpr std::size_t max_proposal_bytes = std::size_t{2} << 20;

inline replica_options replica_settings(sharded_options const& options, std::size_t shards,
                                        bool has_workers) {
  replica_options chosen;
  chosen.max_batch_bytes = max_proposal_bytes;
  // With several shards, a caller's next command is unlikely to be for the same one.
  if (shards > 1) chosen.batch_delay = {};
  chosen.logs_initial_state = true;
  chosen.answer_timeout = seconds(2);
  chosen.max_apply_entries = 10'000;
  chosen.snapshot_entries = options.snapshot_entries;
  chosen.keep_entries = std::min(chosen.keep_entries, chosen.snapshot_entries);
  if (has_workers) chosen.snapshot_in_place_bytes = options.snapshot_in_place_bytes;
  if (options.memory_bytes != 0) {
    using plan = runtime::memory_plan;
    plan const memory{options.memory_bytes};
    chosen.max_keyed_bytes = memory.lowered(chosen.max_keyed_bytes, plan::watches) / shards;
    chosen.max_waiting_bytes = std::max(
        max_proposal_bytes, memory.lowered(chosen.max_waiting_bytes, plan::waiting_calls) / shards);
  }
  return chosen;
}

inline std::uint32_t kept_response_bytes(sharded_options const& options, group_id group) noexcept {
  return runtime::memory_plan{group == metadata_group ? 0 : options.memory_bytes}
      .kept_response_bytes(max_group_response_bytes, options.shards);
}

/// Before any snapshot is loaded.
inline maybe_error check_stored_size(sharded_options const& options, group_storage& storage) {
  runtime::memory_plan plan{options.memory_bytes};
  char const* const note = runtime::memory_plan::size_note;
  std::string const last_size = record_text(storage, note);
  std::string const size = plan.size_text();
  if (size == last_size) return std::nullopt;
  std::uint64_t bytes = 0;
  for (group_id const id : storage.groups()) {
    if (auto const held = storage.open(id, storage.replica_of(id)).snapshot()) bytes += held->bytes;
  }
  plan.fit_stored(bytes, last_size);
  if (!plan.failure()) storage.put_record(note, std::as_bytes(std::span{size}));
  return plan.failure();
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
