// SPDX-License-Identifier: BSL-1.0
// All the code that clients and nodes need of one typed machine. These functions are not inline, so
// that an explicit instantiation can replace them, as for `coordination::machine`.
#pragma once

#include <span>
#include <type_traits>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/byte_machine_hooks.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime {
class any_machine;
}  // namespace synod::inline SYNOD_ABI::runtime

namespace synod::inline SYNOD_ABI::detail {

/// A byte-level machine that is not `queryable` is checked as what it was meant to be.
template <class Machine>
consteval auto find_service_mistake() {
  if constexpr (
      !requires { typename Machine::calls; } &&
      requires(Machine machine) { machine.fingerprint(); }) {
    return first_finding<byte_machine_finding<Machine>,
                         hook_finding<byte_machine_hook::query, Machine>>{};
  } else {
    return machine_finding<Machine>{};
  }
}
template <class Machine>
using service_report = typename decltype(find_service_mistake<Machine>())::report;

template <class Machine>
std::span<call_type const> call_table() {
  if constexpr (requires { typename Machine::calls; }) {
    return call_types<Machine, all_calls<Machine>>;
  } else {
    static_assert(sizeof(service_report<Machine>) != 0);
    return {};
  }
}

/// For a client's handshake: the layouts of the machine's own calls, then those of each part.
template <class Machine>
std::vector<std::vector<struct_layout>> call_layouts() {
  return []<class... Lists>(calls<Lists...>) {
    return std::vector<std::vector<struct_layout>>{detail::layouts_of(Lists{})...};
  }(typename routing<Machine>::lists{});
}

template <class Machine>
program_types described_calls() {
  return describe_program<Machine, false>();
}

/// Defined in any_machine.hpp, which clients do not need.
template <class Machine>
runtime::any_machine erase_type(std::type_identity_t<Machine>&& initial);

}  // namespace synod::inline SYNOD_ABI::detail
