// SPDX-License-Identifier: BSL-1.0
// A batch of Raft messages from a peer: what is accepted encodes to the same bytes.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

#include "synod/runtime/shard/node/group_messages.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  using namespace synod::runtime::sharding;
  auto const batch = std::as_bytes(std::span(data, size));
  std::vector<std::byte> again;
  synod::error const bad = read_messages(
      batch, {1}, {2}, [&](group_message const& message) { append_message(again, message); });
  if (again.size() > size || !std::equal(again.begin(), again.end(), batch.begin())) std::abort();
  if ((bad.code == synod::errc::ok) != (again.size() == size)) std::abort();
  return 0;
}
