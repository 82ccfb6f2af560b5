// SPDX-License-Identifier: BSL-1.0
// The options of `check_storage`.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

struct storage_check_options {
  std::uint64_t seed = 1;
  /// Number of random sequences, each on a new disk. A fixed sequence always runs first.
  std::uint32_t rounds = 4;
  /// Steps in each random sequence.
  std::uint32_t steps = 100;
  /// Maximum size of an entry, without its length prefix. Most entries are below 200 bytes.
  std::uint32_t max_entry_bytes = 70'000;
  /// Real time to wait for outstanding writes, or a snapshot, to become durable.
  any_duration timeout = seconds(5);
  /// Called before each operation. Locates the fault when a store aborts or blocks.
  void (*trace)(char const* operation) = nullptr;
};

}  // namespace synod::inline SYNOD_ABI
