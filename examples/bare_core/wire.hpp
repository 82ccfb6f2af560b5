// SPDX-License-Identifier: BSL-1.0
// The tutorial's messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/raft.hpp"

namespace tutorial {

// begin wire
struct wire {
  using message = std::vector<std::uint64_t>;

  static message make(synod::raft::message const& from) noexcept {
    message numbers;
    synod::raft::write_fields(from, [&](std::uint64_t field) { numbers.push_back(field); });
    return numbers;
  }
  static std::optional<synod::raft::message> read(message const& numbers) noexcept {
    return synod::raft::read_fields(numbers);
  }
};

struct packet {
  synod::node_id from, to;
  wire::message header;
  std::vector<std::byte> bytes;  // framed commands, or a chunk of a snapshot
  std::uint32_t entries = 0;
};
// end wire

}  // namespace tutorial
