// SPDX-License-Identifier: BSL-1.0
// Keeps the peers and data directories of synod-etcd apart from those of synod-server.
#pragma once

#include <string_view>

namespace synod_etcd {

/// Appended to --cluster. The flag itself accepts no blank, so synod-server cannot have such a
/// name.
inline constexpr std::string_view cluster_suffix = " (etcd)";

}  // namespace synod_etcd
