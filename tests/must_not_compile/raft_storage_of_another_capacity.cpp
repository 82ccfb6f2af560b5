// expect: raft: the storage has another capacity than max_members
// SPDX-License-Identifier: BSL-1.0
// The store must hold as many members as the core.
#include "synod/raft.hpp"
#include "synod/store/memory_log.hpp"

#ifdef SYNOD_VALID
using store = synod::sized_memory_log<9>;
#else
using store = synod::memory_log;
#endif
struct my_raft : synod::raft::with<synod::option::storage<store>, synod::option::max_members<9>> {};
synod::raft::core<my_raft> const* node = new synod::raft::core<my_raft>;
