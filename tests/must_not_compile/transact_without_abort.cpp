// expect: transact: a command needs the members prepare, commit and abort
// SPDX-License-Identifier: BSL-1.0
// A command takes part in a transaction only with all three hooks.
#include "synod/shard/sharded.hpp"

struct increment {};
struct counter {
  using calls = synod::calls<increment>;
  int value = 0;

  void apply(increment const&) { ++value; }
  void prepare(synod::transaction, increment const&) {}
  void commit(synod::transaction, increment const&) { ++value; }
#ifdef SYNOD_VALID
  void abort(synod::transaction, increment const&) {}
#endif
};

bool increment_both(synod::sharded<counter>& counters) {
  return counters.transact(synod::on("a", increment{}), synod::on("b", increment{})).done();
}
