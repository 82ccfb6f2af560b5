// SPDX-License-Identifier: BSL-1.0
// The RocksDB adapter's parsers stay within their input.
// Any format 1 record that is accepted survives a round trip through the current format.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

#include "synod/adapters/rocksdb/detail/record_type_check.hpp"
#include "synod/adapters/rocksdb/detail/replay/format_1.hpp"

namespace {

using namespace synod::adapters::detail;

template <class Record>
void round_trip(table where, std::span<std::byte const> payload) {
  std::vector<std::byte> framed(synod::frame_overhead + payload.size());
  std::ranges::copy(payload, framed.data() + synod::frame_overhead);
  if (!synod::seal_frame(version_of(where, 1), payload.size(), framed)) std::abort();
  auto const old = decode_record<Record>(1, where, slice_of(framed));
  if (!old) return;
  if constexpr (requires { old->who; }) {
    if (old->who.check().code != synod::errc::ok) std::abort();
  }
  sealed_record first;
  sealed_record second;
  auto const migrated = first.seal(where, *old);
  if (second.seal(where, unseal<Record>(where, migrated).value()) != migrated) std::abort();
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's entry point
extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto const bytes = std::as_bytes(std::span(data, size));
  std::uint32_t const version = synod::detail::verified_frame_version(bytes);
  if (version != 0 && !synod::read_frame(version, bytes, size)) std::abort();
  if (auto const at = find_recycled_record(bytes); at && *at >= size) std::abort();
  round_trip<state_record>(table::state, bytes);
  round_trip<meta_record>(table::meta, bytes);
  round_trip<piece_record>(table::entries, bytes);
  return 0;
}
