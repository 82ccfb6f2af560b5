// SPDX-License-Identifier: BSL-1.0
// A service runs Raft, Paxos or Zab, with synod's own messages.
#define SYNOD_SEPARATE_COMPILATION 1
#include "synod/service.hpp"

struct wire {
  synod::raft::message inside;
};
struct own_messages {
  using message = wire;
  static wire make(synod::raft::message const& from) noexcept { return {from}; }
  static synod::raft::message const* read(wire const& from) noexcept { return &from.inside; }
};
struct with_own_messages : synod::raft::with<synod::option::storage<synod::any_log>,
                                             synod::option::message<own_messages>> {};
struct no_core {};

struct add {};
struct total {
  using calls = synod::calls<add>;
  int sum = 0;
  int apply(add const&) { return ++sum; }
};

#if SLIP == 1
// expect: the core must be a Raft, Paxos or Zab core
using node = synod::service<total, no_core>;
#elif SLIP == 2
// expect: remove option::message
using node = synod::service<total, synod::raft::core<with_own_messages>>;
#else
using node = synod::service<total>;
#endif

void run(synod::service_options const& options) { node const one{options}; }
