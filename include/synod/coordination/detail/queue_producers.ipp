// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_producers.hpp.
#pragma once

#include "synod/coordination/detail/queue_producers.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE std::uint64_t queue_producer::checksum(coordination::outgoing const& one) {
  std::uint64_t sum = 0;
  for (std::string const* field : {&one.topic, &one.key, &one.body})
    sum = detail::xxhash::xxh3(field->data(), field->size(), sum);
  return sum;
}

SYNOD_LAZY_INLINE fallible<std::vector<std::uint64_t>> queue_producer::duplicates(
    coordination::queue_calls::produce_in_sequence const& batch) const {
  if (batch.epoch != epoch) return call_status::stale_producer;
  if (batch.sequence > next_sequence) return call_status::sequence_gap;
  std::vector<std::uint64_t> offsets;
  for (coordination::outgoing const& one : batch.messages) {
    std::uint64_t const sequence = batch.sequence + offsets.size();
    auto const found = recent.find(sequence);
    if (sequence >= next_sequence) break;
    if (found == recent.end()) return call_status::stale_producer;
    if (found->second.checksum != checksum(one)) return call_status::sequence_gap;
    offsets.push_back(found->second.offset);
  }
  return offsets;
}

SYNOD_LAZY_INLINE void queue_producer::remember(coordination::outgoing const& one,
                                                std::uint64_t offset, std::uint64_t window) {
  recent.insert({next_sequence++, {offset, checksum(one)}});
  if (recent.size() > window) recent.erase(recent.begin());
}

SYNOD_LAZY_INLINE queue_producer& queue_producers::keep_until(std::string const& name,
                                                              instant deadline) {
  queue_producer& one = by_name[name];
  deadlines.erase({std::exchange(one.deadline, deadline).ns, name});
  deadlines.insert({{deadline.ns, name}, true});
  return one;
}

SYNOD_LAZY_INLINE void queue_producers::shrink(std::string const& name) {
  queue_producer& one = by_name[name];
  deadlines.erase({std::exchange(one.deadline, {}).ns, name});
  one.recent = {};
}

SYNOD_LAZY_INLINE void queue_producers::erase(std::string const& name) {
  auto const found = by_name.find(name);
  deadlines.erase({found->second.deadline.ns, name});
  by_name.erase(found);
}

}  // namespace synod::inline SYNOD_ABI::detail
