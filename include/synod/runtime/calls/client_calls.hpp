// SPDX-License-Identifier: BSL-1.0
// The types of a client's calls, as it tells them to a service. Without this, a client of another
// machine would have its bytes read as calls of this one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The calls of a machine, and those of each of its parts. Empty for a machine on bytes.
using client_calls = std::vector<std::vector<struct_layout>>;

inline client_calls calls_in(std::vector<machine_version> const& known) {
  client_calls all;
  for (machine_version const& each : known) all.push_back(each.calls);
  return all;
}

/// The first of them, as many as fit into so many bytes; 4 at least.
inline client_calls shortened(client_calls all, std::size_t bytes) {
  while (encoded_size(all) > bytes) all.back().empty() ? all.pop_back() : all.back().pop_back();
  return all;
}

/// The number of the first call that both have, and with other types. Calls and members that only
/// one has are no difference: its program is newer.
inline std::optional<std::size_t> first_difference(client_calls const& a, client_calls const& b) {
  for (std::size_t list = 0; list < std::min(a.size(), b.size()); ++list) {
    auto const place = synod::first_difference(a[list], b[list]);
    if (!place) continue;
    return list * synod::detail::numbers_per_list + *place;
  }
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::runtime
