// SPDX-License-Identifier: BSL-1.0
// The flags and the report that every restore and forced recovery shares.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "synod/service/detail/era_options.hpp"

namespace tool {

/// `command` is the flag that these depend on, if any.
inline void add_era_flags(CLI::App& line, synod::era_options& chosen,
                          CLI::Option* command = nullptr) {
  CLI::Option* const floor =
      line.add_option(
              "--era-floor", chosen.floor,
              "issue only numbers above this; default: the clock, in microseconds since 1970")
          ->check(CLI::Range(std::uint64_t{1}, synod::machine::detail::max_era_floor));
  if (command != nullptr) floor->needs(command);
}

inline std::string era_report(synod::era_options const& chosen) {
  std::string const numbers = "Revisions, fencing tokens, offsets and session IDs ";
  std::string const floor =
      chosen.floor == 0
          ? "the clock, in microseconds"
          : std::to_string(chosen.floor) + "; any later recovery needs a floor well above that";
  return numbers + "continue above " + floor +
         ". Leases end after one TTL. Coordination locks wait for the limit locks.max_ttl_ms, "
         "unless you set locks.awaits_holders to 0. Locks of Redis and etcd clients do not wait: "
         "keep those clients away for their longest TTL. Counters in your own data go back, unless "
         "era_began advances "
         "them.";
}

}  // namespace tool
