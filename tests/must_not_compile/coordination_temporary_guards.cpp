// SPDX-License-Identifier: BSL-1.0
// A temporary guard gives up what it holds before the work begins.
#define SYNOD_SEPARATE_COMPILATION 1
#include "synod/balance/round_robin.hpp"
#include "synod/coordination.hpp"
#include "synod/coordination/live_balancer.hpp"

namespace co = synod::coordination;

void work(std::uint64_t token = 0);

void run(synod::replicated<co::machine>& cluster, co::mutex const& job, co::election const& primary,
         co::registry const& caches, co::live_balancer<synod::round_robin>& balancer,
         synod::splitmix64& random) {
#if SLIP == 1
  // expect: name the guard
  if (job.try_lock()) work();
#elif SLIP == 2
  // expect: name the guard
  if (!job.lock()) return;
#elif SLIP == 3
  // expect: name the guard
  if (job.try_lock().done()) work();
#elif SLIP == 4
  // expect: name the guard
  if (job.try_lock().not_done()) return;
#elif SLIP == 5
  // expect: name the guard
  if (job.try_lock().status() == synod::call_status::done) work();
#elif SLIP == 6
  // expect: name the guard
  work(job.lock()->token().value);
#elif SLIP == 7
  // expect: name the guard
  auto const token = job.lock().value().token();
#elif SLIP == 8
  // expect: name the guard
  if ((*job.lock()).is_held()) work();
#elif SLIP == 9
  // expect: name the guard
  auto const warning = job.lock().value().on_lost([] {});
#elif SLIP == 10
  // expect: name the guard
  if (primary.campaign("me")) work();
#elif SLIP == 11
  // expect: name the guard
  primary.campaign("me").value().proclaim("you").value();
#elif SLIP == 12
  // expect: name the guard
  if (caches.add({"a:1"})) work();
#elif SLIP == 13
  // expect: name the guard
  if (caches.add({"a:1"}).value().is_registered()) work();
#elif SLIP == 14
  // expect: name the guard
  work(cluster.lease(synod::seconds(1))->id().value);
#elif SLIP == 15
  // expect: name the guard
  work(cluster.lease(synod::seconds(1)).value().id().value);
#elif SLIP == 16
  // expect: name the guard
  cluster.lease(synod::seconds(1)).value().call(co::lock_calls::acquire{}).value();
#elif SLIP == 17
  // expect: name the guard
  auto const target = balancer.pick({}, random)->target;
#else
  if (auto const picked = balancer.pick({}, random)) work(picked->target->address.size());
  if (auto const guard = job.try_lock()) work(guard->token().value);
  job.lock().value().unlock().value();
  auto const term = primary.campaign("me").value();
  term.proclaim("you").value();
  auto const listed = caches.add({"a:1"});
  if (listed.done() && listed->is_registered()) work();
  auto const mine = cluster.lease(synod::seconds(1)).value();
  work(mine.id().value + mine.call(co::lock_calls::acquire{}).value());
#endif
}
