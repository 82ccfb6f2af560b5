// SPDX-License-Identifier: BSL-1.0
// Recognizes a buffer that is destroyed while a view into it would still be in use.
#pragma once

#include <cstddef>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// For a forwarding reference: an rvalue that owns its bytes. Unlike a view, an owner is as const
/// as its bytes.
template <class Bytes>
concept temporary_bytes = !std::is_reference_v<Bytes> && requires(std::remove_const_t<Bytes>& bytes,
                                                                  Bytes const& constant) {
  requires !std::is_same_v<decltype(bytes.data()), decltype(constant.data())>;
  std::span<std::byte const>{constant};
};

}  // namespace synod::inline SYNOD_ABI::detail
