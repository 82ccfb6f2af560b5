// expect: part: a call appears in two lists
// SPDX-License-Identifier: BSL-1.0
// Nobody could tell which of two parts a call is for.
#include "synod/machine/part.hpp"

struct tick {};
struct meter {
  using calls = synod::calls<tick>;
  void apply(tick const&) {}
};
struct two_meters {
  using calls = synod::calls_with_parts<>;
  synod::part<meter> one;
#ifdef SYNOD_VALID
  synod::part<meter, synod::hidden<tick>> other;
#else
  synod::part<meter> other;
#endif
};
static_assert(synod::call_of<tick, two_meters>);
