// expect: hash_members: a key consists of text, bytes, integers and enums
// SPDX-License-Identifier: BSL-1.0
#include "synod/ring/hash_members.hpp"

struct point {
#ifdef SYNOD_VALID
  int x = 0;
#else
  double x = 0;
#endif
};

int main() { return synod::hash_members(point{}) == 0 ? 1 : 0; }
