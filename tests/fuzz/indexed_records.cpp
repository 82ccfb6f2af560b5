// SPDX-License-Identifier: BSL-1.0
// The records of an `indexed_log`, with valid checksums: what opens can be read, or fails cleanly.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "examples/bare_core/storage.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace indexed = synod::detail::indexed;
  auto const input = synod::parse_payload(std::as_bytes(std::span(data, size)));
  if (!input) return 0;
  tutorial::records disk;
  std::uint64_t key = 0;
  for (synod::payload_reader records{*input}; !records.done(); ++key)
    disk.put(key, indexed::record_writer{key}.bytes(records.next()).sealed());
  synod::indexed_log<tutorial::records> log{disk};
  auto const recovered = log.recover();
  if (!recovered) return 0;
  for (synod::entry_run const& run : recovered->runs) {
    if (!log.read(run)) std::abort();
  }
  if (auto const saved = log.snapshot()) (void)log.read_snapshot({saved->at, 0, 1, saved->bytes});
  return 0;
}
