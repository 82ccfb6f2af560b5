// SPDX-License-Identifier: BSL-1.0
// The options of a Zab core.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/raft/with.hpp"
#include "synod/zab/discovery.hpp"

namespace synod::inline SYNOD_ABI::zab {

/// The same options as Raft's (raft/with.hpp):
///
///     struct my_zab : synod::zab::with<option::storage<my_log>> {};
///     using node = synod::zab::core<my_zab>;
template <class... Options>
struct with : raft::with<Options...> {
  using elections = discovery;
};

}  // namespace synod::inline SYNOD_ABI::zab
