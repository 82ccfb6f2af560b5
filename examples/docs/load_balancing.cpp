// The snippets of docs/load-balancing.md.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "synod/balance.hpp"
#include "synod/balance/hash_balancer.hpp"
#include "synod/base/chrono.hpp"
#include "synod/ring.hpp"

namespace {

synod::instant now() { return synod::from_chrono(std::chrono::steady_clock::now()); }

bool send(std::string const& address, std::string const& request) {
  std::cout << request << " to " << address << '\n';
  return true;
}

// begin policy
// Picks the first available backend; the others are standbys.
struct first_of_all : synod::plain_policy {
  explicit first_of_all(options const&) noexcept {}
  static std::uint32_t pick(synod::backend_group const& group, synod::instant,
                            synod::splitmix64&) noexcept {
    return group.numbers[0];
  }
};
// end policy

}  // namespace

int main() {
  // begin call
  std::vector<std::string> addresses{"10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80"};
  auto pool = synod::load_balancer<synod::least_request>::make({{}, {}, {.weight = 2}}).value();
  synod::splitmix64 random{static_cast<std::uint64_t>(now().ns)};  // another seed for each client

  auto call = pool.pick(now(), random);
  if (!call) return 1;  // no backend is available
  bool const answered = send(addresses[call.backend()], "GET /");
  call.finish(answered ? synod::call_outcome::success : synod::call_outcome::failure, now());
  // end call

  // begin retry
  std::vector<std::uint32_t> tried;
  for (bool done = false; !done && tried.size() < 3;) {
    auto attempt = pool.pick(now(), random, tried);
    if (!attempt) break;
    tried.push_back(attempt.backend());
    done = send(addresses[attempt.backend()], "GET /");
    attempt.finish(done ? synod::call_outcome::success : synod::call_outcome::failure, now());
  }
  // end retry

  // begin changes
  if (pool.reserve(10).code != synod::errc::ok) return 1;  // room for ten
  auto const added = pool.add({.weight = 2}, now()).value();
  addresses.resize(pool.capacity());
  addresses[added] = "10.0.0.4:80";

  if (pool.remove(0).code != synod::errc::ok) return 1;  // even with requests in flight
  if (pool.set_health(1, synod::backend_health::unhealthy, now()).code != synod::errc::ok) return 1;
  // end changes
  if (added != 3 || pool.size() != 3) return 1;

  // begin ejection
  auto strict = synod::load_balancer<synod::least_request>::make(
                    {{}, {}, {}, {}}, {}, {.outliers = {.consecutive_failures = 3}})
                    .value();
  // end ejection
  if (strict.size() != 4) return 1;

  // begin zones
  // Two in this zone, two in the next one.
  auto near = synod::load_balancer<synod::peak_ewma>::make(
                  {{.zone = 0}, {.zone = 0}, {.zone = 1}, {.zone = 1}})
                  .value();
  if (near.set_health(0, synod::backend_health::unhealthy, now()).code != synod::errc::ok) return 1;
  std::cout << near.load_of_zone(1, now()).percent << " % go to the next zone\n";  // 30
  // end zones

  // begin aperture
  // This is client 17 of 1000; there are 300 backends.
  auto const mine = synod::aperture::make(17, 1000, 300).value();
  std::vector<synod::backend_options> subset;
  for (std::uint32_t i = 0; i < mine.size(); ++i) subset.push_back({.weight = mine[i].weight});
  auto few = synod::load_balancer<synod::least_request>::make(subset).value();
  auto const chosen = few.pick(now(), random);
  std::cout << "to backend " << mine[chosen.backend()].backend << " of 300\n";
  // end aperture
  if (few.size() < 12) return 1;

  // begin hash
  auto const ring = synod::hash_ring::make({{"cache-1"}, {"cache-2"}, {"cache-3"}}).value();
  auto caches = synod::hash_balancer<synod::hash_ring>::make(ring).value();
  auto const warm = caches.pick("user:42");
  std::cout << "user:42 to " << ring.nodes()[warm.backend()].name << '\n';
  // end hash

  auto failover = synod::load_balancer<first_of_all>::make({{}, {}}).value();
  auto const first = failover.pick(now(), random);
  return first.backend() == 0 ? 0 : 1;
}
