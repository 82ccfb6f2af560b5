// SPDX-License-Identifier: BSL-1.0
// Load balancers of a few backends, and whom they pick, as letters.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "synod/balance.hpp"

namespace synod::test {

using backend_list = std::vector<backend_options>;

inline backend_list equal_backends(std::uint32_t count) { return backend_list(count); }

template <class Policy>
load_balancer<Policy> balancer_of(backend_list const& backends,
                                  typename Policy::options const& policy = {},
                                  load_balancer_options const& options = {}) {
  return load_balancer<Policy>::make(backends, policy, options).value();
}

/// Who gets a request that is over at once.
template <class Pool, class... Arguments>
std::uint32_t picked(Pool& pool, Arguments&&... arguments) {
  auto const call = pool.pick(arguments...);
  return call ? call.backend() : no_backend;
}

/// The next picks, each over before the next: "a" is backend 0, "-" none.
template <class Pool>
std::string picks(Pool& pool, int count, instant now = {}, std::uint64_t seed = 1) {
  splitmix64 random{seed};
  std::string names;
  for (int i = 0; i < count; ++i) {
    std::uint32_t const next = picked(pool, now, random);
    names += next == no_backend ? '-' : static_cast<char>('a' + next);
  }
  return names;
}

/// How often each is picked, out of so many times.
template <class Pool>
std::vector<int> counts(Pool& pool, std::uint32_t backends, int picks, instant now = {}) {
  splitmix64 random{7};
  std::vector<int> all(backends);
  for (int i = 0; i < picks; ++i) ++all[picked(pool, now, random)];
  return all;
}

/// Pearson's chi-squared of counts against these weights.
inline double chi_squared(std::vector<int> const& counted, std::vector<double> const& weights) {
  double all = 0;
  double weight = 0;
  for (std::size_t i = 0; i < counted.size(); ++i) {
    all += counted[i];
    weight += weights[i];
  }
  double sum = 0;
  for (std::size_t i = 0; i < counted.size(); ++i) {
    double const expected = all * weights[i] / weight;
    sum += (counted[i] - expected) * (counted[i] - expected) / expected;
  }
  return sum;
}

}  // namespace synod::test
