// SPDX-License-Identifier: BSL-1.0
// What a handle is constructed from.
#pragma once

#include <concepts>
#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Converts from a service, client or local cluster, by `OnSynod::make`; and from a
/// connection to another engine, which must convert to `std::shared_ptr<Backend const>`.
template <class Backend, class OnSynod>
struct backend_ref {
  template <class Machine>
  backend_ref(replicated<Machine> const& machine) : backend(OnSynod::make(machine)) {}
  template <std::convertible_to<std::shared_ptr<Backend const>> Connection>
  backend_ref(Connection const& connection) : backend(converted(connection)) {}
  template <temporary_client Client>
  backend_ref(Client&&) SYNOD_NAME_THE_CLIENT;

  std::shared_ptr<Backend const> backend;

 private:
  static std::shared_ptr<Backend const> converted(std::shared_ptr<Backend const> to) { return to; }
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
