// SPDX-License-Identifier: BSL-1.0
// Every operation of every load balancer and of bounded loads. See width.hpp.
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/width/width.hpp"
#include "synod/balance.hpp"
#include "synod/balance/hash_balancer.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/bounded.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/shared_loads.hpp"
#include "synod/ring/typed_ring.hpp"

namespace {

using std::size_t;
using std::uint32_t;
using std::uint64_t;
using synod::backend_health;
using synod::call_outcome;
using width::excuse;
using width::suite;
using enum width::growth;

constexpr synod::instant now{1'000'000'000};

constexpr excuse regroups{
    "a policy is given its whole group after a change, once for any number of changes", linear};
constexpr excuse least_busy{
    "a retry that the policy refuses three times takes the least busy of all others", linear};
constexpr excuse nginx_order{"nginx's order adds to every backend's rounded sum in each pick",
                             linear};
constexpr excuse grpc_order{
    "gRPC's order looks at each backend in turn, and up to 1,000 sit out if one outweighs them all",
    linear};
constexpr excuse counts_ejected{"outlier_detector counts the ejected hosts for each ejection",
                                linear};
constexpr excuse passes_closed{"each key passes the closed nodes in its own order", linear};
constexpr excuse locks{
    "it locks twice and counts two shared owners, so that places may outlive it"};

template <class Make>
auto listed(size_t n, Make make) {
  std::vector<decltype(make(uint32_t{}))> all;
  all.reserve(n);
  for (uint32_t i = 0; i < n; ++i) all.push_back(make(i));
  return all;
}

struct layout {
  char const* name;
  synod::backend_options (*backend)(uint32_t);
  bool (*is_healthy)(uint32_t) = [](uint32_t) { return true; };
};
constexpr std::array layouts{
    layout{"equal", [](uint32_t) { return synod::backend_options{}; }},
    layout{"extreme weights",
           [](uint32_t i) { return synod::backend_options{i == 1 ? 1e9 : 1e-9 * (1 + i % 7)}; }},
    layout{"16 zones, the first of one backend, nearly all unhealthy",
           [](uint32_t i) { return synod::backend_options{1.0 + i % 3, i == 0 ? 0 : 1 + i % 15}; },
           [](uint32_t i) { return i % 64 == 1; }},
};

// Hides the policy from the slower rows, which would otherwise be compiled for each.
struct any_balancer {
  virtual ~any_balancer() = default;
  virtual void make(std::span<synod::backend_options const> backends) = 0;
  /// So many requests, each over at once. A retry if any backends were `tried`.
  virtual uint32_t pick(size_t times = 1, std::span<uint32_t const> tried = {}) = 0;
  virtual void set_health(uint32_t backend, backend_health health) = 0;
  virtual void set_weight(uint32_t backend, double weight) = 0;
  virtual void replace(uint32_t backend, synod::backend_options const& with) = 0;
};

template <class Policy>
struct balancer_of final : any_balancer {
  explicit balancer_of(Policy::options const& given) : options(given) {}

  void make(std::span<synod::backend_options const> backends) override {
    pool.emplace(synod::load_balancer<Policy>::make(backends, options).value());
  }
  uint32_t pick(size_t times, std::span<uint32_t const> tried) override {
    uint32_t picked = 0;
    for (size_t i = 0; i < times; ++i) {
      auto permit = tried.empty() ? pool->pick(now, random) : pool->pick(now, random, tried);
      picked += permit.backend();
      permit.finish(call_outcome::success, now + synod::duration{1000});
    }
    return picked;
  }
  void set_health(uint32_t backend, backend_health health) override {
    width::keep(pool->set_health(backend, health, now));
  }
  void set_weight(uint32_t backend, double weight) override {
    width::keep(pool->set_weight(backend, weight));
  }
  void replace(uint32_t backend, synod::backend_options const& with) override {
    width::keep(pool->remove(backend));
    width::keep(pool->add(with, now));
  }

  Policy::options options;
  std::optional<synod::load_balancer<Policy>> pool;
  synod::splitmix64 random{1};
};

void policy_rows(suite& s, any_balancer& pool, layout const& shape, uint32_t n, excuse pick_known) {
  auto const backends = listed(n, shape.backend);
  // A backend that turns healthy begins its slow start.
  auto const flap = [&](uint32_t i) {
    pool.set_health(i, backend_health::drained);
    pool.set_health(i, shape.is_healthy(i) ? backend_health::healthy : backend_health::unhealthy);
  };
  s.once({"make and first pick", linear}, [&] {
    pool.make(backends);
    for (uint32_t i = 0; i < n; ++i) {
      if (i % 2 == 1 || !shape.is_healthy(i)) flap(i);
    }
    return pool.pick();
  });
  size_t const calls = s.calls() / 4;
  auto const all = listed(n, [](uint32_t i) { return i; });
  s.once({.operation = "pick", .known = pick_known}, [&] { return pool.pick(calls); }, calls);
  s.once(
      {.operation = "retry", .known = pick_known.reason.empty() ? least_busy : pick_known},
      [&] { return pool.pick(calls, std::span{all}.subspan(1, 1)); }, calls);
  s.once({"retry after all were tried", linear}, [&] { return pool.pick(1, all); });
  s.once({.operation = "set_health and pick", .known = regroups},
         [&] { return flap(1), pool.pick(); });
  s.once({"set_health and set_weight of all, and pick", linear}, [&] {
    for (uint32_t i = 0; i < n; ++i) {
      flap(i);
      pool.set_weight(i, backends[i].weight);
    }
    return pool.pick();
  });
  s.once({"remove and add all, and pick", linear}, [&] {
    for (uint32_t i = n; i-- > 0;) pool.replace(i, backends[i]);
    return pool.pick();
  });
}

template <class Policy>
void policy(suite& s, std::string const& name, uint32_t n, typename Policy::options options = {},
            excuse pick_known = {}) {
  balancer_of<Policy> pool{options};
  for (layout const& shape : layouts) {
    if (s.begin(name + ", " + shape.name, n)) policy_rows(s, pool, shape, n, pick_known);
  }
}

void parts(suite& s, uint32_t n) {
  if (!s.begin("balancer parts", n)) return;
  using balancer = synod::load_balancer<synod::round_robin>;
  auto const backends = listed(n, layouts[0].backend);
  synod::splitmix64 random{1};
  s.prepared(
      {.operation = "failure of requests under way on all backends", .known = counts_ejected},
      [&] {
        auto pool = balancer::make(backends).value();
        return listed(size_t{5} * n, [&](uint32_t) { return pool.pick(now, random); });
      },
      [](auto& permits) {
        for (auto& permit : permits) permit.finish(call_outcome::failure, now);
        return 0;
      },
      size_t{5} * n);
  auto const make = [&] { return balancer::make(backends).value(); };
  s.prepared({"reserve", linear}, make,
             [&](balancer& fresh) { return fresh.reserve(size_t{2} * n); });
  balancer idle = make();
  width::keep(idle.load_of_zone(0, now));
  s.each({"state_of, load_of_zone and uneject"}, n, [&](size_t i) {
    auto const backend = static_cast<uint32_t>(i);
    width::keep(idle.uneject(backend, now));
    return idle.state_of(backend).active + idle.load_of_zone(0, now).percent;
  });
  s.each({"aperture make"}, s.calls(),
         [&](size_t i) { return synod::aperture::make(static_cast<uint32_t>(i % n), n, 3 * n); });
  auto const whole = synod::aperture::make(0, 1, n).value();
  s.each({"aperture part"}, n, [&](size_t i) { return whole[static_cast<uint32_t>(i)]; });
  auto const zones = listed(n, [](uint32_t i) { return synod::zone_backends{1 + i, i % 2}; });
  std::vector<synod::zone_load> loads(n);
  s.once({"share_zones", linear}, [&] { return synod::share_zones(zones, {}, loads), &loads; });
  synod::slow_start const ramp{.window = synod::seconds(60), .aggression = 2};
  s.each({"slow_start part"}, n, [&](size_t i) { return ramp.part({i * 1'000'000}); });
  std::vector<synod::reported_weight> weights(n);
  s.each({"reported_weight update and at"}, n, [&](size_t i) {
    weights[i].update({100, 1, 0.5}, now);
    return weights[i].at(now);
  });
}

// Keeps 4 n items, and replaces the oldest in each call. Keys are drawn from so many hashes.
void churn(suite& s, width::row const& what, size_t n, uint64_t keys, auto assign, auto release) {
  synod::splitmix64 random{1};
  auto const next = [&] { return assign(synod::mix64(1 + random.below(keys))); };
  auto held = listed(4 * n, [&](uint32_t) { return next(); });
  size_t oldest = 0;
  s.each(what, s.calls(), [&](size_t) {
    release(held[oldest]);
    held[oldest] = next();
    return oldest = (oldest + 1) % held.size();
  });
  for (auto& place : held) release(place);
}

constexpr uint64_t many_keys = uint64_t{1} << 60;

template <class Overflow, class Ring>
void bounded(suite& s, Ring const& ring, Ring const& other) {
  using loads_type = synod::bounded_loads<Ring, Overflow>;
  auto const n = static_cast<uint32_t>(ring.size());
  auto const make = [&] { return loads_type::make(ring).value(); };
  s.once({"make", linear}, make);
  auto loads = make();
  auto const assign = [&](uint64_t hash) { return loads.assign_hash(hash); };
  auto const release = [&](synod::load_place& place) { loads.release(std::move(place)); };
  churn(s, {"assign and release"}, n, many_keys, assign, release);
  churn(s, {"assign and release, a hot key"}, n, 1, assign, release);
  churn(s, {"assign and release, three hot keys"}, n, 3, assign, release);
  s.prepared(
      {"assign a hot key, from empty"}, make,
      [&](loads_type& fresh) {
        for (uint32_t i = 0; i < 2 * n; ++i) width::keep(fresh.assign("hot"));
        return 0;
      },
      size_t{2} * n);
  auto const place = loads.assign("key");
  s.each({"node_of, items_on, capacity_of and set_open"}, n, [&](size_t i) {
    auto const node = static_cast<uint32_t>(i);
    loads.set_open(node, false);
    loads.set_open(node, true);
    width::keep(loads.node_of(place));
    return loads.items_on(node) + loads.capacity_of(node);
  });
  s.prepared({"change half of the nodes", linear}, make,
             [&](loads_type& fresh) { return fresh.change(other); });

  auto const shared = synod::shared_loads<Ring, Overflow>::make(ring).value();
  auto const shared_assign = [&](uint64_t hash) { return shared.assign_hash(hash); };
  auto const shared_release = [](auto& held) { held.release(); };
  churn(s, {"shared assign and release", constant, "assign and release", 2, locks}, n, many_keys,
        shared_assign, shared_release);
  auto const nodes = synod::detail::untyped(ring).nodes();
  s.each({"shared set_open and items_on"}, n, [&](size_t i) {
    return shared.set_open(nodes[i].name, true) ? shared.items_on(nodes[i].name) : 0;
  });
  s.once({"shared change", linear}, [&] { return shared.change(ring); });
}

template <class Overflow, class Ring>
void hashed(suite& s, Ring const& ring, Ring const& other) {
  using balancer = synod::hash_balancer<Ring, Overflow>;
  auto const n = static_cast<uint32_t>(ring.size());
  auto const make = [&] { return balancer::make(ring).value(); };
  s.once({"hash_balancer make", linear}, make);
  s.prepared({"hash_balancer change", linear}, make,
             [&](balancer& fresh) { return fresh.change(other); });
  balancer pool = make();
  auto const pick = [&](uint64_t hash) { return pool.pick_hash(hash); };
  auto const finish = [](auto& permit) { permit.finish(call_outcome::success, now); };
  churn(s, {"hash_balancer pick", constant, "assign and release"}, n, many_keys, pick, finish);
  churn(s, {"hash_balancer pick, a hot key", constant, "assign and release, a hot key"}, n, 1, pick,
        finish);
  s.each({"hash_balancer set_healthy and pick"}, 64, [&](size_t i) {
    width::keep(pool.set_healthy(0, i % 2 == 1));
    return pick(synod::mix64(i));
  });
  for (uint32_t i = 2; i < n; ++i) width::keep(pool.set_healthy(i, false));
  s.each({.operation = "hash_balancer pick, two healthy", .known = passes_closed}, 64,
         [&](size_t i) { return pick(synod::mix64(i)); });
}

struct server {
  std::string host;
};

void placements(suite& s, uint32_t n) {
  auto const names = listed(n + n / 2, [](uint32_t i) { return "node-" + std::to_string(i); });
  // `make(first)` gives the placement of the n names from `first` on.
  auto const subject = [&]<class Overflow>(char const* name, Overflow, auto make) {
    if (!s.begin(name, n)) return;
    auto const ring = make(0);
    auto const other = make(n / 2);
    bounded<Overflow>(s, ring, other);
    hashed<Overflow>(s, ring, other);
  };
  auto const ring_of = [&](double spread) {
    return [&, spread](uint32_t first) {
      return synod::hash_ring::make(listed(n,
                                           [&](uint32_t i) {
                                             return synod::ring_node{
                                                 names[first + i],
                                                 std::pow(spread, -(i % 97 / 96.0))};
                                           }))
          .value();
    };
  };
  subject("bounded ring, linear_walk", synod::linear_walk{}, ring_of(1));
  subject("bounded ring, linear_walk, extreme weights", synod::linear_walk{}, ring_of(1000));
  subject("bounded typed ring, random_jumps", synod::random_jumps{}, [&](uint32_t first) {
    auto const servers = listed(n, [&](uint32_t i) { return server{names[first + i]}; });
    return synod::typed_ring<server, &server::host>::make(servers).value();
  });
}

}  // namespace

int main(int count, char** words) {
  suite s{count, words};
  synod::slow_start const ramp{.window = synod::seconds(60)};
  for (size_t const size : s.sizes()) {
    auto const n = static_cast<uint32_t>(size);
    policy<synod::round_robin>(s, "round_robin", n);
    policy<synod::uniform_random>(s, "uniform_random", n);
    policy<synod::weighted_random>(s, "weighted_random", n);
    policy<synod::power_of_two>(s, "power_of_two", n);
    policy<synod::peak_ewma>(s, "peak_ewma", n);
    policy<synod::static_stride>(s, "static_stride", n, {.start = 12345}, grpc_order);
    policy<synod::smooth_weighted>(s, "smooth_weighted", n, {.start = 12345}, nginx_order);
    policy<synod::least_request>(s, "least_request", n);
    policy<synod::least_request>(s, "least_request, slow start", n, {.slow_start = ramp});
    policy<synod::earliest_deadline>(s, "earliest_deadline, slow start", n, {12345, ramp});
    parts(s, n);
    placements(s, n);
  }
}
