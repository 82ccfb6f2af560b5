// SPDX-License-Identifier: BSL-1.0
// Every policy that has weights follows them from the next pick on, after any change.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::earliest_deadline;
using synod::least_request;
using synod::smooth_weighted;
using synod::static_stride;
using synod::weighted_random;

namespace {

using weight_list = std::vector<double>;

weight_list shares_of(weight_list weights) {
  double total = 0;
  for (double const weight : weights) total += weight;
  for (double& weight : weights) weight /= total;
  return weights;
}

/// gRPC's limits. A negative weight marks a backend that may not be picked.
void limit_as_grpc(weight_list& weights) {
  double sum = 0;
  double known = 0;
  for (double const weight : weights) {
    sum += std::max(weight, 0.0);
    known += weight > 0 ? 1 : 0;
  }
  double const mean = known == 0 ? 1 : sum / known;
  for (double& weight : weights) {
    if (weight >= 0) weight = weight == 0 ? mean : std::clamp(weight, mean / 100, mean * 10);
  }
}

/// A balancer under random changes, and the share of the picks that each backend is due.
template <class Policy>
class changing_pool {
 public:
  explicit changing_pool(std::uint64_t seed)
      : random_(seed),
        pool_(balancer_of<Policy>({{any_weight()}, {any_weight()}}, any_options(),
                                  {.capacity = 4, .zones = {.panic_percent = 0}})) {}

  void change() {
    auto const number = static_cast<std::uint32_t>(random_.below(pool_.capacity()));
    auto const state = pool_.state_of(number);
    if (state.life == 0) {
      REQUIRE(pool_.add({any_weight()}, now_));
      return;
    }
    synod::error outcome;
    switch (random_.below(9)) {
      case 0: outcome = pool_.remove(number); break;
      case 1: outcome = pool_.set_health(number, synod::backend_health::unhealthy, now_); break;
      case 2:
        outcome = pool_.set_health(number, synod::backend_health::healthy, now_);
        if (outcome.code == synod::errc::ok) outcome = pool_.uneject(number, now_);
        break;
      case 3: fail_requests_to(number); break;
      case 4: now_ = now_ + synod::seconds(random_.below(80)); break;  // ends ramps and ejections
      case 5: outcome = pool_.reserve(std::min(pool_.capacity() + 1, 8U)); break;
      case 6: outcome = pool_.set_weight(number, reported_weight()); break;
      default: outcome = pool_.set_weight(number, any_weight());
    }
    REQUIRE(outcome.code == synod::errc::ok);
  }

  /// Checks every prefix of the next picks.
  void check_picks() {
    if (pool_.load_of_zone(0, now_).percent == 0) return;
    weight_list const shares = due();
    std::vector<int> counted(shares.size());
    auto const most = random_.below(2) == 0 ? 1 + random_.below(5) : 120;
    for (std::uint64_t done = 1; done <= most; ++done) {
      std::uint32_t const number = picked(pool_, now_, random_);
      ++counted.at(number);
      for (std::size_t i = 0; i < shares.size(); ++i) {
        double const expected = static_cast<double>(done) * shares[i];
        if (std::abs(counted[i] - expected) <= tolerance(shares, i, expected)) continue;
        FAIL("backend " << i << " got " << counted[i] << " of " << done << " picks, not "
                        << expected);
      }
    }
  }

 private:
  static constexpr bool has_ramp = requires(typename Policy::options given) { given.slow_start; };

  typename Policy::options any_options() {
    typename Policy::options options{};
    if constexpr (requires { options.start; }) {
      if (random_.below(2) == 0) options.start = random_();
    }
    if constexpr (has_ramp) {
      if (random_.below(2) == 0) ramp_ = {.window = synod::seconds(60), .min_weight = 0.01};
      options.slow_start = ramp_;
    }
    return options;
  }

  double any_weight() {
    auto const small = static_cast<double>(1 + random_.below(5));
    switch (random_.below(4)) {
      case 0: return random_.below(2) == 0 ? synod::min_backend_weight : synod::max_backend_weight;
      case 1: return small * std::pow(10.0, static_cast<double>(random_.below(17)) - 8);
      default: return small;
    }
  }

  double reported_weight() {
    synod::reported_weight reported;
    reported.update({.requests_per_second = any_weight(), .utilization = 1}, now_);
    bool const is_young = Policy::zero_weight_is_unknown && random_.below(2) == 0;
    return reported.at(now_ + synod::seconds(is_young ? 0 : 10));
  }

  // Enough for an ejection, unless the backend is picked rarely.
  void fail_requests_to(std::uint32_t number) {
    for (int i = 0; i < 30; ++i) {
      auto call = pool_.pick(now_, random_);
      if (call && call.backend() == number) call.finish(synod::call_outcome::failure, now_);
    }
    now_ = now_ + synod::milliseconds(1);
  }

  weight_list due() const {
    weight_list weights(pool_.capacity(), -1);
    for (std::uint32_t i = 0; i < pool_.capacity(); ++i) {
      auto const state = pool_.state_of(i);
      if (state.life != 0 && state.is_well()) weights[i] = ramp_.weight_of(state, now_);
    }
    if constexpr (std::is_same_v<Policy, static_stride>) limit_as_grpc(weights);
    for (double& weight : weights) weight = std::max(weight, 0.0);
    return shares_of(weights);
  }

  // In picks. An ordered policy may be one pick off for each backend, and the others make up for
  // that by their shares. nginx's order keeps a debt of one pick while health makes it worth up to
  // four.
  static double tolerance(weight_list const& shares, std::size_t i, double expected) {
    if (shares[i] == 0) return 0;
    auto const members = std::ranges::count_if(shares, [](double share) { return share > 0; });
    double const ordered = 1.01 + static_cast<double>(members) * shares[i];
    bool const are_equal = std::abs(static_cast<double>(members) * shares[i] - 1) < 1e-6;
    if (std::is_same_v<Policy, weighted_random> ||
        (std::is_same_v<Policy, least_request> && are_equal)) {
      // Bernstein's bound for a probability of e^-18.
      return 6 + 6 * std::sqrt(1 + expected * (1 - shares[i]));
    }
    return ordered + (std::is_same_v<Policy, smooth_weighted> ? 3 : 0);
  }

  synod::splitmix64 random_;
  synod::slow_start ramp_;
  synod::instant now_ = synod::instant{} + synod::seconds(1);
  synod::load_balancer<Policy> pool_;
};

backend_list backends_of(weight_list const& weights) {
  backend_list made;
  for (double const weight : weights) made.push_back({weight});
  return made;
}

}  // namespace

TEMPLATE_TEST_CASE("after any change, the next picks follow the weights", "[balance]",
                   weighted_random, smooth_weighted, earliest_deadline, static_stride,
                   least_request) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    changing_pool<TestType> pool{seed};
    for (int step = 0; step < 60; ++step) {
      CAPTURE(seed, step);
      pool.check_picks();
      pool.change();
    }
  }
}

TEMPLATE_TEST_CASE("the first picks of clients with random starts follow the weights", "[balance]",
                   smooth_weighted, earliest_deadline, static_stride, least_request) {
  constexpr int clients = 2000;
  for (weight_list const& weights : {weight_list{49, 1}, {1, 3}, {1, 30, 7.5, 12, 1}}) {
    synod::splitmix64 random{1};
    std::vector<std::vector<int>> counted(3, std::vector<int>(weights.size()));
    for (int client = 0; client < clients; ++client) {
      auto pool = balancer_of<TestType>(backends_of(weights), {.start = random()});
      for (auto& of_pick : counted) ++of_pick[picked(pool, synod::instant{}, random)];
    }
    CAPTURE(weights, counted);
    // Exceeded once in 1,000 with 1 and 4 degrees of freedom.
    double const limit = weights.size() == 2 ? 10.9 : 18.5;
    for (auto const& of_pick : counted) CHECK(chi_squared(of_pick, weights) < limit);
  }
}

TEMPLATE_TEST_CASE("weights that change before every pick starve no backend", "[balance]",
                   smooth_weighted, earliest_deadline, least_request) {
  auto pool = balancer_of<TestType>(equal_backends(3));
  synod::splitmix64 random{1};
  weight_list expected(3);
  std::vector<int> counted(3);
  for (int i = 0; i < 4000; ++i) {
    double const scale = std::pow(10.0, static_cast<double>(random.below(13)) - 6);
    weight_list weights{1, 10, 89};
    for (std::uint32_t n = 0; n < 3; ++n) {
      weights[n] *= scale * (0.9 + 0.2 * random.fraction());
      REQUIRE(pool.set_weight(n, weights[n]).code == synod::errc::ok);
    }
    for (std::size_t n = 0; n < 3; ++n) expected[n] += shares_of(weights)[n];
    ++counted[picked(pool, synod::instant{}, random)];
  }
  for (std::size_t n = 0; n < 3; ++n) CHECK(std::abs(counted[n] - expected[n]) < 5);
}

TEMPLATE_TEST_CASE("backends that become standbys do not finish their round first", "[balance]",
                   smooth_weighted, earliest_deadline, least_request) {
  auto given = equal_backends(50);
  given[0].weight = 1.5;
  auto pool = balancer_of<TestType>(given);
  picks(pool, 3);
  SECTION("their weights are lowered") {
    for (std::uint32_t i = 1; i < 50; ++i)
      REQUIRE(pool.set_weight(i, 1e-9).code == synod::errc::ok);
  }
  SECTION("another weight is raised") { REQUIRE(pool.set_weight(0, 1e9).code == synod::errc::ok); }
  CHECK(counts(pool, 50, 100)[0] >= 99);
}

TEST_CASE("least request follows the weights again when a burst is over", "[balance]") {
  double const bias = GENERATE(1.0, 10.0);
  auto pool = balancer_of<least_request>({{1}, {2}, {3}}, {.bias = bias});
  synod::splitmix64 random{1};
  {
    std::vector<synod::load_balancer<least_request>::permit> burst(1000);
    for (auto& call : burst) call = pool.pick({}, random);
  }
  auto const all = counts(pool, 3, 60);
  for (std::size_t i = 0; i < 3; ++i) CHECK(std::abs(all[i] - 10 * static_cast<int>(i + 1)) <= 2);
}

TEST_CASE("least request returns to a backend that keeps one call of a burst", "[balance]") {
  auto pool = balancer_of<least_request>({{2}, {1}}, {.bias = GENERATE(1.0, 2.0)});
  synod::splitmix64 random{1};
  std::vector<synod::load_balancer<least_request>::permit> stalled;
  while (stalled.size() < 100) {
    auto call = pool.pick({}, random);
    if (call.backend() == 0) stalled.push_back(std::move(call));
  }
  stalled.resize(1);
  CHECK(counts(pool, 2, 40)[0] > 0);
}

TEMPLATE_TEST_CASE("more room and repeated weights leave the order alone", "[balance]",
                   smooth_weighted, earliest_deadline, static_stride, least_request) {
  backend_list const given{{5}, {1}, {3}, {1}};
  auto calm = balancer_of<TestType>(given);
  auto changed = balancer_of<TestType>(given);
  for (std::uint32_t i = 0; i < 50; ++i) {
    REQUIRE(changed.reserve(5 + i).code == synod::errc::ok);
    REQUIRE(changed.set_weight(i % 4, given[i % 4].weight).code == synod::errc::ok);
    REQUIRE(picks(changed, 1) == picks(calm, 1));
  }
}

TEST_CASE("among many backends, one whose slow start is over soon has its full share",
          "[balance]") {
  auto pool = balancer_of<earliest_deadline>(
      equal_backends(99), {.slow_start = {.window = synod::seconds(100), .min_weight = 0.01}},
      {.capacity = 100});
  REQUIRE(pool.add({}, {}).value() == 99);
  picks(pool, 1);
  CHECK(counts(pool, 100, 500, synod::instant{} + synod::seconds(101))[99] >= 4);
}

TEMPLATE_TEST_CASE("clients with random starts do not reach a new backend together", "[balance]",
                   smooth_weighted, earliest_deadline) {
  synod::splitmix64 random{1};
  int early = 0;
  for (int client = 0; client < 400; ++client) {
    auto pool = balancer_of<TestType>(equal_backends(40), {.start = random()}, {.capacity = 41});
    picks(pool, 1);
    REQUIRE(pool.set_weight(0, 961).code == synod::errc::ok);
    REQUIRE(pool.add({10}, {}).value() == 40);
    early += counts(pool, 41, 25)[40];
  }
  // A quarter of its turn has passed. Clients in step would give it none or 400.
  CHECK(early > 40);
  CHECK(early < 160);
}
