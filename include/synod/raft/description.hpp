// SPDX-License-Identifier: BSL-1.0
// Reflection for Raft's messages, used by the codec, printing and relabelling (renaming node ids).
// Not in raft.hpp, so that the core needs no reflection.
#pragma once

#include "synod/consensus/log.hpp"
#include "synod/quorum/description.hpp"
#include "synod/raft/message.hpp"
#include "synod/reflect/base_types.hpp"

namespace synod::inline SYNOD_ABI {

constexpr entry_kind last_value(entry_kind) { return entry_kind::configuration; }

namespace raft {

constexpr message_type last_value(message_type) { return message_type::timeout_now; }

}  // namespace raft
}  // namespace synod::inline SYNOD_ABI

BOOST_HANA_ADAPT_STRUCT(synod::raft::message, type, yes, kind, count, term, position, entry_term,
                        commit, number, total, who);
