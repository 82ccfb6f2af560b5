// SPDX-License-Identifier: BSL-1.0
// A batch of the shared log: every entry of a group that recovery accepts can be read.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "synod/runtime/shard/log/log_replay.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  synod::runtime::sharding::log_replay stored;
  if (stored.add(1, std::as_bytes(std::span(data, size)), 0).code != synod::errc::ok) return 0;
  for (auto const& [id, group] : stored.groups) {
    if (!group.contents) continue;
    synod::runtime::sharding::group_contents copy(group.contents->base_record());
    while (copy.log().last() < group.contents->log().last()) {
      if (!copy.apply(group.contents->piece_at(next(copy.log().last())))) std::abort();
    }
  }
  return 0;
}
