// SPDX-License-Identifier: BSL-1.0
// Epochs and sequence numbers of named producers, which make a repeated produce harmless.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/hash/xxhash.hpp"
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

  static std::uint64_t checksum(coordination::outgoing const& one) {
    std::uint64_t sum = 0;
    for (std::string const* field : {&one.topic, &one.key, &one.body})
      sum = XXH3_64bits_withSeed(field->data(), field->size(), sum);
    return sum;
  }
  /// The offsets of the batch's leading messages that were already produced.
  fallible<std::vector<std::uint64_t>> duplicates(
      coordination::queue_calls::produce_in_sequence const& batch) const {
    if (SYNOD_MUTANT(queue_accepts_old_epochs, batch.epoch != epoch, false))
      return call_status::stale_producer;
    if (SYNOD_MUTANT(queue_accepts_gaps, batch.sequence > next_sequence, false))
      return call_status::sequence_gap;
    std::vector<std::uint64_t> offsets;
    for (coordination::outgoing const& one : batch.messages) {
      std::uint64_t const sequence = batch.sequence + offsets.size();
      auto const found = recent.find(sequence);
      if (SYNOD_MUTANT(queue_appends_old_retries, sequence >= next_sequence, found == recent.end()))
        break;
      if (found == recent.end()) return call_status::stale_producer;
      if (found->second.checksum != checksum(one)) return call_status::sequence_gap;
      offsets.push_back(found->second.offset);
    }
    return offsets;
  }
  void remember(coordination::outgoing const& one, std::uint64_t offset, std::uint64_t window) {
    recent.insert({next_sequence++, {offset, checksum(one)}});
    if (recent.size() > window) recent.erase(recent.begin());
  }
};

struct queue_producers {
  cow_map<std::string, queue_producer> by_name{};
  cow_map<std::pair<std::uint64_t, std::string>, bool> deadlines{};
  std::uint64_t last_epoch = 0;  // shared, so that an expired producer's epoch never returns

  queue_producer& keep_until(std::string const& name, instant deadline) {
    queue_producer& one = by_name[name];
    deadlines.erase({std::exchange(one.deadline, deadline).ns, name});
    deadlines.insert({{deadline.ns, name}, true});
    return one;
  }
  void erase(std::string const& name) {
    auto const found = by_name.find(name);
    deadlines.erase({found->second.deadline.ns, name});
    by_name.erase(found);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
