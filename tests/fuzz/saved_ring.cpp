// SPDX-License-Identifier: BSL-1.0
// Saved rings behind a correct checksum: whatever loads is saved as bytes of the same size.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

#include "synod/ring/serialize.hpp"
#include "synod/ring/token_ring.hpp"

namespace {

template <class P>
void try_as(std::span<std::byte const> bytes) {
  auto const loaded = synod::load_ring<P>(bytes);
  if (loaded && save_ring(*loaded).size() != bytes.size()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  synod::detail::ring_writer out;
  out.put(synod::detail::ring_kind<std::string_view>);
  for (std::byte const each : std::as_bytes(std::span{data, size})) out.bytes.push_back(each);
  synod::seal_frame(1, out.bytes.size() - synod::frame_overhead, out.bytes).value();
  auto const record = synod::detail::parse_ring<std::string_view>(out.bytes);
  // A few bytes may describe a valid ring of gigabytes.
  if (!record || (!record->state.empty() && record->state[0] > 1000) ||
      std::any_of(record->nodes.begin(), record->nodes.end(),
                  [](auto const& node) { return node.weight > 10; }))
    return 0;
  try_as<synod::hash_ring>(out.bytes);
  try_as<synod::token_ring>(out.bytes);
  try_as<synod::anchor>(out.bytes);
  if (!record->state.empty()) try_as<synod::maglev>(out.bytes);
  return 0;
}
