// SPDX-License-Identifier: BSL-1.0
// The store of a protocol that has no log: one record, replaced as a whole.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI {

/// What a disk holds when a node starts.
template <class Record>
struct recovered_record {
  synod::life life;  ///< the number of this start
  Record record{};   ///< at the first start as it is made
};

/// `recover()` counts the start, and has it on disk before it returns. `write(record, payload, id)`
/// replaces the record: all of it or nothing, in the order issued; the payload is empty.
/// `poll(now)` tells which write is on disk. A store derives from `completes_writes`.
template <class Store, class Record>
concept record_store = requires(Store& store, Record const& record, write_id id, instant now) {
  { store.recover() } -> std::same_as<result<recovered_record<Record>>>;
  { store.write(record, payload{}, id) } noexcept;
  { store.poll(now) } noexcept -> std::same_as<std::optional<completion>>;
};

}  // namespace synod::inline SYNOD_ABI
