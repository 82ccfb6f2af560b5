// SPDX-License-Identifier: BSL-1.0
// Epochs and sequence numbers of named producers, which make a repeated produce harmless.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/fallible.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct queue_producer {
  struct stored {
    std::uint64_t offset = 0;
    std::uint64_t checksum = 0;
  };

  std::uint64_t epoch = 0;
  std::uint64_t next_sequence = 0;
  instant deadline{};
  cow_map<std::uint64_t, stored> recent{};  // by sequence number

  SYNOD_LAZY static std::uint64_t checksum(coordination::outgoing const& one);
  /// The offsets of the batch's leading messages that were already produced.
  SYNOD_LAZY fallible<std::vector<std::uint64_t>> duplicates(
      coordination::queue_calls::produce_in_sequence const& batch) const;
  SYNOD_LAZY void remember(coordination::outgoing const& one, std::uint64_t offset,
                           std::uint64_t window);
};

struct queue_producers {
  cow_map<std::string, queue_producer> by_name{};
  cow_map<std::pair<std::uint64_t, std::string>, bool> deadlines{};
  std::uint64_t last_epoch = 0;  // shared, so that an expired producer's epoch never returns

  SYNOD_LAZY queue_producer& keep_until(std::string const& name, instant deadline);
  /// Drops its deadline and its recent messages.
  SYNOD_LAZY void shrink(std::string const& name);
  SYNOD_LAZY void erase(std::string const& name);
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_producers.ipp"
#endif
