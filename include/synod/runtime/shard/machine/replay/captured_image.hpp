// SPDX-License-Identifier: BSL-1.0
// `action::capture`, with which the backups of protocol 8 made every replica save its state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/shard_versions.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding::replay {

/// `call` is the image's number, for which `new_image` returns the buffer. Responds with the size.
std::size_t capture(any_machine const& user, image_header const& header, byte_view call,
                    std::uint64_t max_bytes, auto const& new_image, std::span<std::byte> out) {
  auto const image = decode<std::uint64_t>(call);
  if (!image) return write_status(call_status::invalid_argument, out);
  std::uint64_t const size = encoded_size(header) + shard_versions::saved_size(user);
  if (size > max_bytes) return write_status(call_status::value_too_large, out);
  shard_versions::save(user, new_image(*image) = to_bytes(header));
  return write_value(size, out);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::replay
