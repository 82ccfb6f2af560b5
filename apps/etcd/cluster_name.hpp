// SPDX-License-Identifier: BSL-1.0
// The names of a synod-etcd cluster and its members.
#pragma once

#include <cstdint>
#include <string_view>

#include "synod/base/detail/random.hpp"

namespace synod_etcd {

/// Appended to --cluster. The flag itself accepts no blank, so synod-server cannot have such a
/// name.
inline constexpr std::string_view cluster_suffix = " (etcd)";

/// The node ID of a member with this --name. It is stored, so this must never change.
constexpr std::uint64_t id_of_name(std::string_view name) noexcept {
  std::uint64_t hash = 0;
  for (char const c : name) hash = synod::mix64(hash + static_cast<unsigned char>(c) + 1);
  return hash % 65535 + 1;
}

}  // namespace synod_etcd
