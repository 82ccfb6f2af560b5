// SPDX-License-Identifier: BSL-1.0
// Any bytes as the records of a sharded backup. backup_file.cpp covers the frames around them.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <vector>

#include "synod/runtime/shard/backup/backup_records.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  synod::runtime::sharding::backup_record_reader reader;
  std::vector<std::uint64_t> received;
  for (auto rest = std::as_bytes(std::span{data, size}); !rest.empty();) {
    std::size_t const length = std::min(std::to_integer<std::size_t>(rest[0]), rest.size() - 1);
    std::vector<std::byte> framed(synod::framed_bytes(length));
    synod::frame_entry(rest.subspan(1, length), framed.data());
    rest = rest.subspan(1 + length);
    if (auto const chunk = reader.add({framed, 1})) {
      received.resize(reader.manifest().image_bytes.size());
      if (chunk->offset != received.at(chunk->shard)) std::abort();
      received[chunk->shard] += chunk->bytes.size();
    }
  }
  if (reader.problem({0, {}, "sharded"}) == nullptr && received != reader.manifest().image_bytes)
    std::abort();
  return 0;
}
