// expect: reply<bool>: conversion to bool is ambiguous
// SPDX-License-Identifier: BSL-1.0
// Where a machine says yes or no, `if (reply)` could mean two things.
#include "synod/local_cluster.hpp"

struct reserve {
  int seats;
};
struct cinema {
  using calls = synod::calls<reserve>;
  int left = 3;
  bool apply(reserve const& r) { return r.seats <= left && (left -= r.seats, true); }
};

int main() {
  synod::local_cluster<cinema> three;
#ifdef SYNOD_VALID
  return *three.call(reserve{1}) ? 0 : 1;
#else
  if (three.call(reserve{1})) return 0;
#endif
}
