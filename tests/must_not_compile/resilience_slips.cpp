// SPDX-License-Identifier: BSL-1.0
// Permits that outlive a temporary, rules given twice, and policies with a mistyped member.
#include "synod/resilience.hpp"

struct policy {
  bool try_take(synod::instant);
#if SLIP == 1
  // expect: `void deposit\(instant\)` and `bool try_withdraw\(instant\)`
  void deposit();
  bool try_withdraw(synod::instant);
#elif SLIP == 2
  // expect: `bool allows_retry\(\)`
  bool allows_retry() const;
#elif SLIP == 3
  // expect: `call_permit<P> admit\(instant\)`
  bool admit();
#elif SLIP == 8
  // expect: `void succeeded\(\)`
  void succeeded(synod::instant);
#elif SLIP == 9
  // expect: `void failed\(\)`
  void failed(synod::instant);
#endif
};
static_assert(sizeof(synod::resilient_call<policy>) != 0);

void slips(synod::retry_policy& retry, synod::instant now) {
#if SLIP == 4
  // expect: store the policy in a variable
  auto const permit = synod::bulkhead{1}.admit();
#elif SLIP == 5
  // expect: store the policy in a variable
  auto const permit = synod::circuit_breaker::make({})->admit(now);
#elif SLIP == 6
  // expect: a temporary call releases its permits
  auto const steps = synod::resilient(1, retry).start(now);
#elif SLIP == 7
  // expect: at most one retry_policy
  // at most: 16 lines
  auto call = synod::resilient(1, retry, retry);
#else
  auto breaker = synod::circuit_breaker::make({});
  auto const permit = breaker->admit(now);
  (void)synod::circuit_breaker::make({})->state();
  auto call = synod::resilient(1, retry);
  (void)call.start(now);
#endif
}
