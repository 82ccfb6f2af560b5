// SPDX-License-Identifier: BSL-1.0
// Any bytes as a backup, and as the contents of frames with correct checksums.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

#include "synod/store/detail/backup_format.hpp"

namespace {

void decode_backup(std::span<std::byte const> file) {
  auto read = [&](std::uint64_t offset, std::span<std::byte> to) {
    if (offset + to.size() > file.size()) std::abort();
    std::copy_n(file.data() + offset, to.size(), to.begin());
  };
  synod::log_index last{1};
  auto const info = synod::detail::backup_decoder{read, file.size()}.run(
      [&](synod::log_batch const& batch, synod::payload) {
        if (batch.entries && batch.entries->first.index != next(last)) std::abort();
        last = batch.chunk ? batch.chunk->at.index : batch.entries->last;
      });
  if (info && info->index != last) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto rest = std::as_bytes(std::span{data, size});
  decode_backup(rest);
  synod::detail::backup_encoder encoder;
  std::vector<std::byte> file;
  while (!rest.empty()) {
    std::size_t const length = std::min(std::to_integer<std::size_t>(rest[0]), rest.size() - 1);
    auto const sealed = encoder.snapshot_part(rest.subspan(1, length));  // adds no fields
    file.insert(file.end(), sealed.begin(), sealed.end());
    rest = rest.subspan(1 + length);
  }
  decode_backup(file);
  return 0;
}
