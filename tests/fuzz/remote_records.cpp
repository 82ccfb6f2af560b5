// SPDX-License-Identifier: BSL-1.0
// Counters and names in ZooKeeper, Consul and Kubernetes, where any client can write them.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "synod/adapters/detail/lock_engine/contenders.hpp"
#include "synod/adapters/detail/lock_engine/counter_record.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace remote = synod::adapters::detail::remote;
  std::string const text(reinterpret_cast<char const*>(data), size);
  auto const counter = remote::parse_counter(text);
  if (counter && remote::parse_counter(remote::format_counter(*counter)) != counter) std::abort();
  for (std::string const& each : remote::queue_of(remote::split(text, '/'))) {
    if (!remote::contender_sequence(each)) std::abort();
  }
  return 0;
}
