// SPDX-License-Identifier: BSL-1.0
// Keeps the offsets of a topic rising across its deletion and across eras.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/era.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `Name` is `std::string`; a template, so that only its users compile it.
template <class Name = std::string>
struct queue_offset_gaps {
  static constexpr std::size_t max_deleted = 1024;

  std::uint64_t floor = 0;                 // every new topic starts above it
  cow_map<Name, std::uint64_t> deleted{};  // their last offsets, until `floor` covers them
  cow_map<Name, std::uint64_t> skipped{};  // how many offsets each topic has left out

  std::uint64_t skipped_in(Name const& topic) const { return value_in(skipped, topic); }
  void skip(Name const& topic, std::uint64_t& last, std::uint64_t to) {
    if (to > last) skipped[topic] += to - std::exchange(last, to);
  }
  void create(Name const& topic, std::uint64_t& last) {
    skip(topic, last, std::max(floor, value_in(deleted, topic)));
    deleted.erase(topic);
  }
  void erase(Name const& topic, std::uint64_t last) {
    skipped.erase(topic);
    if (last > floor) deleted[topic] = last;
    if (deleted.size() > max_deleted) merge_deleted();
  }
  void begin_era(era const& begun) {
    merge_deleted();
    floor = begun.advance(floor);
  }

 private:
  static std::uint64_t value_in(cow_map<Name, std::uint64_t> const& all, Name const& topic) {
    auto const found = all.find(topic);
    return found != all.end() ? found->second : 0;
  }
  void merge_deleted() {
    for (auto const& each : std::exchange(deleted, {})) floor = std::max(floor, each.second);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
