// SPDX-License-Identifier: BSL-1.0
// Reflection for Raft's messages, used by the codec, printing and relabelling (renaming node ids).
// Not in raft.hpp, so that the core needs no reflection.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>

#include "synod/base/detail/any_duration.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/detail/description.hpp"
#include "synod/raft/message.hpp"
#include "synod/reflect/detail/accessor.hpp"
#include "synod/reflect/detail/base_types.hpp"

namespace synod::inline SYNOD_ABI {

constexpr entry_kind last_value(entry_kind) { return entry_kind::configuration; }

namespace raft {

constexpr message_type last_value(message_type) { return message_type::read_index; }

}  // namespace raft
}  // namespace synod::inline SYNOD_ABI

// BOOST_HANA_ADAPT_STRUCT takes no template.
template <std::size_t N>
struct boost::hana::accessors_impl<synod::raft::basic_message<N>> {
  static constexpr auto apply() {
    using described = synod::raft::basic_message<N>;
    return hana::make_tuple(SYNOD_ACCESSOR(described, type), SYNOD_ACCESSOR(described, yes),
                            SYNOD_ACCESSOR(described, kind), SYNOD_ACCESSOR(described, count),
                            SYNOD_ACCESSOR(described, term), SYNOD_ACCESSOR(described, position),
                            SYNOD_ACCESSOR(described, entry_term),
                            SYNOD_ACCESSOR(described, commit), SYNOD_ACCESSOR(described, number),
                            SYNOD_ACCESSOR(described, total), SYNOD_ACCESSOR(described, who));
  }
};

// For `raft::options` in a trace: the same bytes as a `duration`.
template <>
struct boost::hana::accessors_impl<synod::any_duration> {
  static constexpr auto apply() {
    return hana::make_tuple(SYNOD_ACCESSOR(synod::any_duration, ns));
  }
};

#include "synod/base/detail/restore_macros.inc"
