// SPDX-License-Identifier: BSL-1.0
// Any bytes as the checkpoint, the records and the trailer of a machine on disk: what is accepted
// survives a round trip.
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/store/detail/partial_snapshot.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string_view>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace disk = synod::runtime;
  auto const bytes = std::as_bytes(std::span{data, size});

  // Sealed, so that the input gets past the checksum.
  std::vector<std::byte> frame(synod::frame_overhead);
  frame.insert(frame.end(), bytes.begin(), bytes.end());
  for (std::uint32_t const version :
       {disk::disk_checkpoint::version, disk::disk_checkpoint::version_with_migration}) {
    synod::seal_frame(version, size, frame).value();
    if (auto const checkpoint = disk::disk_checkpoint::decode(frame)) {
      if (checkpoint->encode() != frame) std::abort();
    }
  }
  auto const note = synod::detail::partial_snapshot::parse(disk::text_in(bytes)).text();
  if (synod::detail::partial_snapshot::parse(note).text() != note) std::abort();

  if (auto const trailer = disk::disk_trailer::decode(bytes)) {
    if (!std::ranges::equal(trailer->encode(), bytes.last(disk::disk_trailer::size))) std::abort();
  }

  std::size_t passed = 0;
  auto const count = [&](std::string_view key, std::string_view value) {
    passed += 8 + key.size() + value.size();
  };
  std::size_t const used = disk::read_disk_records(bytes, count);
  if (used != passed || used > size) std::abort();
  return 0;
}
