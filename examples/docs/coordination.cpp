// SPDX-License-Identifier: BSL-1.0
// The code of docs/coordination.md.
#include "synod/coordination.hpp"

#include <iostream>
#include <string>

#include "synod/client.hpp"
#include "synod/service.hpp"

namespace co = synod::coordination;

void write_report(co::fencing_token const& token) { std::cout << token.value << '\n'; }

// begin lock
void report_once(std::string const& servers) {  // "10.0.0.1:8379,10.0.0.2:8379,10.0.0.3:8379"
  synod::client<co::machine> cluster{servers};
  co::mutex nightly{cluster, "nightly-report"};
  if (auto guard = nightly.lock()) write_report(guard->token());
}
// end lock

int main(int count, char** arguments) {
  if (count == 2) return report_once(arguments[1]), 0;
  // begin node
  synod::service<co::machine> cluster{
      {.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  // end node
  co::queue{cluster}.produce({"orders", "42", "two chairs"}).value();

  // begin atomic
  auto guard = co::mutex{cluster, "billing"}.lock().value();
  auto orders = co::queue{cluster}.consumer("orders", "billing");
  auto order = orders.receive().value();
  auto billed = cluster.call(co::atomic{
      .holding = {guard.token()},
      .acknowledge = {order.receipt},
      .writes = {co::store_calls::put{"invoice/" + order.key, order.body}},
      .produce = {{"shipping", order.key, order.body}},
  });
  // end atomic

  // begin admin
  co::admin const operations{cluster};
  for (co::claim_info const& claim : operations.claims("billing")) {
    if (claim.state == co::claim_state::holding) operations.force_release(claim.token).value();
  }
  // end admin
  return billed && co::store{cluster}.get("invoice/42")->has_value() ? 0 : 1;
}
