// expect: hash_members: for a struct with a C array or a base class, define synod_key
// SPDX-License-Identifier: BSL-1.0
#include <tuple>

#include "synod/ring/hash_members.hpp"

struct owned {
  int tenant;
};
struct order : owned {
  int number;
};
#ifdef SYNOD_VALID
auto synod_key(order const& key) { return std::tie(key.tenant, key.number); }
#endif

int main() { return synod::hash_members(order{}) == 0 ? 1 : 0; }
