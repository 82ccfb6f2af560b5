// SPDX-License-Identifier: BSL-1.0
// The snippets of docs/locks.md.
#include <chrono>
#include <iostream>
#include <string>

#include "synod/balance/least_request.hpp"
#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"

namespace {

using namespace std::chrono_literals;
namespace coordination = synod::coordination;
using coordination::machine;

// begin fence
struct report_storage {
  coordination::fence fence{"nightly-report"};
  std::string report;

  bool write(coordination::fencing_token const& token, std::string const& text) {
    if (!fence.admit(token)) return false;  // a later holder has written
    report = text;
    return true;
  }
};
// end fence

bool migrate(synod::replicated<machine>& cluster) {
  int rows_left = 3;
  auto const migrate_row = [&](coordination::fencing_token const&) { --rows_left; };
  // begin guard
  coordination::mutex schema{cluster, "schema", {.ttl = 30s}};
  auto guard = schema.lock({.timeout = 5s});
  if (!guard) return false;  // guard.what() has the reason
  auto warning = guard->on_lost([] { std::cerr << "lost the schema lock\n"; });
  while (rows_left > 0 && guard->is_held()) migrate_row(guard->token());
  // end guard
  return rows_left == 0;
}

bool elect(synod::replicated<machine>& cluster) {
  // begin election
  coordination::election primary{cluster, "primary"};
  auto observing = primary.observe(
      [](auto const& leader) { std::cout << (leader ? leader->value : "no leader") << '\n'; });
  auto term = primary.campaign("10.0.0.1:80").value();  // waits until elected
  term.proclaim("10.0.0.1:443").value();
  std::string address = primary.leader()->value;
  term.resign().value();
  // end election
  return address == "10.0.0.1:443";
}

bool count(synod::replicated<machine>& cluster) {
  // begin counter
  coordination::counter seats{cluster, "seats"};
  auto change = seats.add(100).value();                   // previous 0, value 100
  auto sold = seats.compare_and_add(change.version, -2);  // `conflict` if it changed meanwhile
  // end counter
  return sold->value == 98;
}

bool discover(synod::replicated<machine>& cluster, synod::instant now) {
  synod::splitmix64 random{1};
  // begin registry
  coordination::registry caches{cluster, "cache"};
  auto listed = caches.add({.address = "10.0.0.1:6379", .weight = 2}).value();  // in each server

  auto view = caches.follow().value();  // in each caller
  coordination::live_ring ring{view};
  std::string owner = ring.owner("user:42").value();

  auto balancer = coordination::live_balancer<synod::least_request>::make(view).value();
  auto [target, permit] = balancer.pick(now, random).value();
  std::cout << "sending to " << target->address << '\n';
  permit.finish(synod::call_outcome::success, now);
  // end registry
  return owner == target->address;
}

}  // namespace

int main() {
  report_storage storage;
  auto const write_report = [&](auto const& token) { storage.write(token, "done"); };
  // begin lock
  synod::local_cluster<synod::coordination::machine> cluster{3};
  synod::coordination::mutex nightly{cluster, "nightly-report"};
  if (auto guard = nightly.lock()) write_report(guard->token());
  // end lock
  bool const ok = storage.report == "done" && migrate(cluster) && elect(cluster) &&
                  count(cluster) && discover(cluster, cluster.now());
  return ok ? 0 : 1;
}
