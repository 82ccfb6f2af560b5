// SPDX-License-Identifier: BSL-1.0
// A number without a unit would be nanoseconds.
#include "synod/raft/options.hpp"

#if SLIP == 1
// expect: any_duration
// at most: 22 lines
synod::raft::options const options{.heartbeat = 50};
#else
synod::raft::options const options{.heartbeat = synod::milliseconds(50)};
#endif
