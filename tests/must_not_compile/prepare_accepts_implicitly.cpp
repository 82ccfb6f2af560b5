// expect: (could not convert|no viable conversion).*prepare_result
// shows: any response of .prepare. accepts the transaction
// SPDX-License-Identifier: BSL-1.0
// A response is no `prepare_result`. The form that returns one directly gets a warning.
#include "synod/shard/sharded.hpp"

struct withdraw {};
struct deposit {};
struct receipt {
  bool ok;
};
struct account {
  using calls = synod::calls<withdraw, deposit>;

  static receipt apply(withdraw const&) { return {false}; }
  static receipt apply(deposit const&) { return {false}; }
#ifdef SYNOD_VALID
  static synod::prepare_result<receipt> prepare(synod::transaction, withdraw const&) {
    return synod::call_status::aborted;
  }
#endif
  static receipt prepare(synod::transaction, deposit const& d) { return apply(d); }
  void commit(synod::transaction, auto const&) {}
  void abort(synod::transaction, auto const&) {}
};

using response = synod::detail::sharding::participant_response<account, deposit>;

#ifndef SYNOD_VALID
synod::prepare_result<receipt> vote() { return account::apply(withdraw{}); }
#endif
