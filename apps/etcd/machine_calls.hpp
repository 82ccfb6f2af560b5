// SPDX-License-Identifier: BSL-1.0
// The calls that span leases and keys. They are a stored format: only append.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "synod/coordination/store_calls.hpp"
#include "synod/machine/cow_map.hpp"

namespace synod_etcd {

/// The lease table's commands, with the store's revision in the response.
namespace lease_calls {
struct grant {
  synod::lease_id id{};
  synod::duration ttl{};
};
struct renew {
  static constexpr bool allowed_when_full = true;
  static constexpr bool is_renewal = true;
  synod::lease_id id{};
};
struct revoke {
  static constexpr bool allowed_when_full = true;
  synod::lease_id id{};
};
struct inspect {
  static constexpr bool allowed_when_full = true;
  synod::lease_id id{};
};
/// Renews a bounded number of leases, from `first` on. Responds with the next ID, or 0 at the end.
struct renew_from {
  static constexpr bool allowed_when_full = true;
  synod::lease_id first{};
};
struct outcome {
  std::int64_t revision = 0;
  synod::lease_id id{};
  synod::duration ttl{};  ///< zero: there is no such lease
  synod::duration remaining{};
};
}  // namespace lease_calls

/// Copies another store into an unused one. A token that is not the latest is a `stale_token`.
namespace import_calls {
/// Discards an incomplete import, and returns a token. `already_exists` if the store has been used.
struct begin {
  static constexpr bool allowed_when_full = true;
  std::int64_t revision = 0;
};
/// Keys come in ascending order, and no earlier than their leases.
struct add {
  std::uint64_t token = 0;
  std::vector<lease_calls::grant> leases{};
  std::vector<synod::coordination::key_value> items{};
};
/// One page of the keys added so far.
struct read {
  std::uint64_t token = 0;
  std::string first{};
};
/// Starts the leases and opens the store. `conflict` if a count differs.
struct finish {
  static constexpr bool allowed_when_full = true;
  std::uint64_t token = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
};
}  // namespace import_calls

struct pending_import {
  std::uint64_t token = 0;
  std::int64_t revision = 0;
  synod::cow_map<synod::lease_id, synod::duration> leases{};  ///< these cannot expire yet
};

}  // namespace synod_etcd
