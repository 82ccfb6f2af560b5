// SPDX-License-Identifier: BSL-1.0
#pragma once

#include "synod/runtime/node/remote_client.hpp"
#include "tests/support/private_member.hpp"

namespace synod::test {

struct cluster_choice_tag {
  friend constexpr auto pointer_to(cluster_choice_tag);
};
template struct private_member<cluster_choice_tag, &runtime::remote_client::choice_>;

/// The client's next server may be of any cluster, as after a restart.
inline void forget_cluster(runtime::remote_client& client) {
  client.*pointer_to(cluster_choice_tag{}) = {};
}

}  // namespace synod::test
