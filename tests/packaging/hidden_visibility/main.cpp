// SPDX-License-Identifier: BSL-1.0
// A program and its shared library have one contract handler, and one context of a command.
#include <cstdlib>

#include "synod/base/detail/contract.hpp"
#include "synod/machine/detail/context.hpp"

bool has_lease();
void violate_a_contract();

int main() {
  static constexpr synod::detail::lease_lookup none{
      nullptr, [](void const*, synod::lease_id) { return false; }};
  synod::detail::current_leases = &none;
  if (has_lease()) return 1;
  synod::set_contract_handler([](synod::contract_violation const&) { std::_Exit(0); });
  violate_a_contract();
  return 1;
}
