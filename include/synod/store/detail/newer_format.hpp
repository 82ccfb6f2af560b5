// SPDX-License-Identifier: BSL-1.0
// The error text for stored data that a later release wrote.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline std::string newer_format_text(std::string const& what, std::uint64_t found,
                                     std::uint64_t supported) {
  return what + " format " + std::to_string(found) +
         " is too new: this program reads up to format " + std::to_string(supported) +
         ". Use the release that wrote it, or a later one";
}

}  // namespace synod::inline SYNOD_ABI::detail
