// SPDX-License-Identifier: BSL-1.0
// Whatever numbers `read_fields` accepts, `write_fields` gives back.
#include "synod/raft/message_fields.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  std::vector<std::uint64_t> given;
  for (std::uint64_t const each : std::span{data, size})
    given.push_back(each < 192 ? each : each << (each % 64));
  if (auto const message = synod::raft::read_fields(given)) {
    std::vector<std::uint64_t> written;
    synod::raft::write_fields(*message, [&](std::uint64_t field) { written.push_back(field); });
    if (written != given) std::abort();
  }
  return 0;
}
