// SPDX-License-Identifier: BSL-1.0
// How a call of another program ended.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// For the policies that judge who was called.
enum class call_outcome : std::uint8_t {
  success,    ///< an answer, also one like "no such user", which is no fault of the server
  failure,    ///< an error of the server or on the way to it, or no answer in time
  cancelled,  ///< given up by the caller: says nothing about the server
};

constexpr char const* name_of(call_outcome how) noexcept {
  constexpr char const* names[] = {"success", "failure", "cancelled"};
  return names[static_cast<int>(how)];
}

}  // namespace synod::inline SYNOD_ABI
