// SPDX-License-Identifier: BSL-1.0
// The code of docs/store.md.
#include "synod/coordination/store.hpp"

#include <chrono>
#include <iostream>
#include <map>
#include <optional>
#include <string>

#include "synod/local_cluster.hpp"
#include "synod/service/leased.hpp"

using namespace std::chrono_literals;

// begin paged
struct list_scores {
  std::optional<std::string> cursor;
};
struct scores {
  using calls = synod::calls<list_scores>;
  std::map<std::string, int> all;

  auto query(list_scores const& q) const { return synod::page_of(all, q.cursor); }
};

int total(synod::replicated<scores> const& game) {
  int sum = 0;
  for (auto const& [name, score] : synod::pages(game, list_scores{})) sum += score;
  return sum;
}
// end paged

int main() {
  // begin start
  namespace co = synod::coordination;
  synod::local_cluster<synod::with_leases<co::store_machine>> cluster{3};
  co::store db{cluster};  // or a service, or a client

  db.put("account/ann", "100").value();
  std::optional<co::key_value> const ann = db.get("account/ann").value();
  for (auto const& item : db.scan(co::prefix("account/"))) std::cout << item.key << '\n';
  // end start

  // begin transact
  synod::reply<bool> const paid = db.transact([](auto& tx) {
    int const from = std::stoi(tx.get("account/ann").value_or("0"));
    int const to = std::stoi(tx.get("account/bob").value_or("0"));
    if (from < 30) return false;
    tx.put("account/ann", std::to_string(from - 30));
    tx.put("account/bob", std::to_string(to + 30));
    return true;
  });
  // end transact

  // begin txn
  namespace op = co::store_calls;
  auto const lease = cluster.lease(10s).value();  // synod/service/leased.hpp
  op::txn const claim{.compares = {op::is_missing("owner")},
                      .then = {op::put{"owner", "ann", lease.id()}},
                      .otherwise = {op::range{{"owner"}}}};
  bool const is_mine = db.execute(claim)->succeeded;
  // end txn

  // begin watch
  auto const listed = db.execute(op::range{co::prefix("account/")}).value();
  auto const changes =
      db.watch(co::prefix("account/"), {.start_revision = listed.revision + 1}).value();
  db.erase("account/bob").value();

  co::watch_batch const batch = changes.next({.timeout = 5s}).value();
  for (auto const& event : batch.events)
    std::cout << event.item.key << (event.is_delete() ? " deleted\n" : " written\n");
  // end watch

  synod::local_cluster<scores> game{1, {{{"ann", 1}, {"bob", 2}}}};
  return ann && *paid && is_mine && batch.events.size() == 1 && total(game) == 3 ? 0 : 1;
}
