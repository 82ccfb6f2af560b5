// SPDX-License-Identifier: BSL-1.0
// Models with a mistyped optional member, and a result that is mistaken for the verdict.
#include <vector>

#include "synod/check/linearizability.hpp"

struct counter {
  using input = int;
  using output = int;
  int value = 0;

  bool step(input const&, std::optional<output> const&);
  bool operator==(counter const&) const = default;
#if SLIP == 1
  // expect: write `static Key partition
  int partition(input const&) const;
#elif SLIP == 2
  // expect: write `static bool only_looks
  static bool only_looks(input const&);
#elif SLIP == 3
  // expect: write `std::uint64_t fingerprint\(\) const`
  std::uint64_t fingerprint();
#elif SLIP == 5
  // expect: write `static transition<Model> transition_of
  static synod::transition<counter> transition_of(input const&);
#elif SLIP == 6
  // expect: write `bool may_become
  bool may_become(counter const&);
#else
  static int partition(input const&);
#endif
};

bool is_linearizable(std::vector<synod::operation<counter>> const& history) {
#if SLIP == 4
  // expect: deleted
  // shows: test its .value\(\)
  if (synod::check_linearizability(history)) return true;
#else
  if (synod::check_linearizability(history).value()) return true;
#endif
  return false;
}
