// SPDX-License-Identifier: BSL-1.0
// Handles, views and lists that would outlive a temporary, and settings that would be reset.
#define SYNOD_SEPARATE_COMPILATION 1
#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"

namespace co = synod::coordination;

synod::local_cluster<co::machine> temporary();

void run(synod::replicated<co::machine>& cluster, co::watcher const& changes,
         co::service_view const& view) {
#if SLIP == 1
  // expect: keep that in a variable
  co::mutex const job{temporary(), "job"};
#elif SLIP == 2
  // expect: keep that in a variable
  co::queue const jobs{temporary()};
#elif SLIP == 3
  // expect: keep that in a variable
  co::store const db{temporary()};
#elif SLIP == 4
  // expect: keep that in a variable
  co::admin const operations{temporary()};
#elif SLIP == 5
  // expect: keep that in a variable
  auto soon = temporary().within(synod::seconds(1));
#elif SLIP == 6
  // expect: keep that in a variable
  auto old = temporary().stale();
#elif SLIP == 7
  // expect: keep that in a variable
  auto const mine = temporary().lease(synod::seconds(1));
#elif SLIP == 8
  // expect: keep that in a variable
  synod::ordered in_order{temporary()};
#elif SLIP == 9
  // expect: keep that in a variable
  synod::cancellable mine{temporary()};
#elif SLIP == 10
  // expect: keep that in a variable
  // at most: 16 lines
  auto const all = synod::pages(temporary(), synod::list_leases{});
#elif SLIP == 11
  // expect: keep that in a variable
  auto const& state = temporary().state(1);
#elif SLIP == 12
  // expect: write .value\(\). instead of ->
  for (auto const& event : changes.next()->events) (void)event;
#elif SLIP == 13
  // expect: write .value\(\). instead of ->
  auto const items = co::store{cluster}.erase("key")->items;
#elif SLIP == 14
  // expect: the next update frees this list
  for (auto const& one : view.current()->instances) (void)one;
#elif SLIP == 15
  // expect: pass a topic_changes
  co::queue{cluster}.configure("t", co::topic_settings{.max_messages = 9}).value();
#elif SLIP == 16
  // expect: pass a backoff_changes
  co::queue{cluster}.set_backoff("t", co::retry_backoff{}).value();
#elif SLIP == 17
  // expect: write true or false for a flag, and an integer
  co::topic_changes const all{.drop_oldest = "false"};
#elif SLIP == 18
  // expect: write true or false for a flag, and an integer
  co::topic_changes const all{.max_deliveries = 0.5};
#elif SLIP == 19
  // expect: write the value, such as 0 or 0s
  co::topic_changes const all{.max_age = {}};
#else
  if (changes.next()->events.empty() || changes.next()->events.at(0).is_delete()) return;
  auto soon = cluster.within(synod::seconds(1)).stale().within(synod::seconds(2));
  co::mutex const job{synod::ordered{soon}.within(synod::seconds(1)), "job"};
  auto const mine = cluster.stale().lease(synod::seconds(1));
  for (auto const& event : changes.next().value().events) (void)event;
  if (!co::store{cluster}.erase("key")->succeeded) return;
  auto const list = view.current();
  for (auto const& one : list->instances) (void)one;
  co::queue{cluster}.configure("t", {.max_messages = 9}).value();
#endif
}
