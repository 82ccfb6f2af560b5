// SPDX-License-Identifier: BSL-1.0
// Which names locks, counters and services may have.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/fallible.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

using namespace synod::detail;

inline fallible<> accept_name(std::string const& name, std::uint64_t max_name_bytes) {
  if (name.empty()) return call_status::invalid_argument;
  if (name.size() > max_name_bytes) return call_status::name_too_long;
  return {};
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
