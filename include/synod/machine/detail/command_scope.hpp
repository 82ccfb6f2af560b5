// SPDX-License-Identifier: BSL-1.0
// What a typed machine needs to know of the entry that `sessions` is applying, beside its context.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <span>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Names one execution of a command, alike on all replicas.
struct command_id {
  static constexpr std::uint32_t no_shard = UINT32_MAX;

  std::uint32_t shard = no_shard;
  std::uint64_t index = 0;  ///< in the log
  std::uint32_t hash = 0;

  friend bool operator==(command_id const&, command_id const&) = default;
};

/// `[SHARD:]INDEX-HASH`
struct command_id_text {
  char text[48] = {};

  explicit command_id_text(command_id const& id) noexcept {
    char shard[16] = {};
    if (id.shard != command_id::no_shard)
      std::snprintf(shard, sizeof shard, "%u:", unsigned{id.shard});
    std::snprintf(text, sizeof text, "%s%llu-%08x", shard,
                  static_cast<unsigned long long>(id.index), unsigned{id.hash});
  }
};

/// From the entry's stamp (caller_stamp.hpp).
struct command_caller {
  std::uint64_t id = 0;                    ///< 0: unknown
  bool is_restricted = false;              ///< it is no administrator
  std::span<std::byte const> leases = {};  ///< 8 bytes each; none may belong to another caller
};

/// Not replicated.
struct command_scope {
  bool is_checked = false;  ///< all commands have passed the `call_adapter` of some node
  std::uint32_t shard = command_id::no_shard;
  std::vector<command_id> const* rejected = nullptr;  ///< by the operator; the node owns them
  std::uint64_t era_floor = 0;
  std::uint64_t index = 0;
  std::uint32_t executions = 0;  ///< in this entry, which may run many hooks of transactions
  bool needs_snapshot = false;   ///< so that no node replays the log up to this entry
  command_caller caller{};
  error failure{};  ///< see `halts_after_throw`; it also sets `needs_snapshot`
};

/// Whether a machine is adopting the logged initial state, which precedes the announcement of its
/// types.
SYNOD_SHARED inline thread_local bool reads_initial_state = false;
inline constexpr error unreadable_initial_state{
    errc::unknown,
    "the cluster's initial state belongs to another state machine, or to "
    "a newer version of it; run the program that the other nodes run"};

/// Null unless `sessions` is applying a command.
SYNOD_SHARED inline thread_local command_scope* current_command = nullptr;

}  // namespace synod::inline SYNOD_ABI::detail
