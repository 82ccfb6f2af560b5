// SPDX-License-Identifier: BSL-1.0
// How a machine hands out its response.
#pragma once

#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::detail {

// The size of the response, which is written if it fits `out`.
template <class Response>
constexpr std::size_t respond(Response const& response, std::span<std::byte> out) noexcept {
  if (out.empty()) return encoded_size(response);  // or g++ 12 warns of a size that wraps to 0
  auto const written = encode(response, out);
  return written ? *written : static_cast<std::size_t>(written.error().place);
}

}  // namespace synod::inline SYNOD_ABI::detail
