// SPDX-License-Identifier: BSL-1.0
// Counters and registrations in etcd, where any client can overwrite them.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "synod/coordination/detail/store_counters.hpp"
#include "synod/coordination/detail/store_registry.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace recipes = synod::coordination::detail;
  std::string const value(reinterpret_cast<char const*>(data), size);
  auto const counter = recipes::parse_counter({.items = {{.value = value}}});
  if (counter && counter->value != std::strtoll(value.c_str(), nullptr, 10)) std::abort();
  auto const instance = recipes::parse_instance("service", value);
  if (instance && recipes::format_instance(*instance) != value) std::abort();
  return 0;
}
