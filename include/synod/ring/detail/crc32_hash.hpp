// SPDX-License-Identifier: BSL-1.0
// CRC-32 as the hash policy of a 32-bit layout.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/crc.hpp>
#include <cstdint>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct crc32_hash {
  static std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept {
    boost::crc_32_type sum;
    sum.process_bytes(bytes.data(), bytes.size());
    return (std::uint64_t{sum.checksum()} << 32) ^ mix64(seed);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
