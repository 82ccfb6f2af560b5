// expect: raft: with max_members<N>, the message policy converts raft::basic_message<N>
// SPDX-License-Identifier: BSL-1.0
#include "synod/raft.hpp"
#include "synod/store/memory_log.hpp"

#ifdef SYNOD_VALID
using wire = synod::raft::basic_own_messages<9>;
#else
using wire = synod::raft::own_messages;
#endif
struct nine : synod::raft::with<synod::option::storage<synod::sized_memory_log<9>>,
                                synod::option::message<wire>, synod::option::max_members<9>> {};

int main() { return synod::raft::core<nine>{}.leads() ? 1 : 0; }
