// SPDX-License-Identifier: BSL-1.0
// The tutorial's storage: a map that stands for a disk, so it outlives the host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "synod/raft.hpp"
#include "synod/store/indexed_log.hpp"

namespace tutorial {

// begin records
struct records {
  std::map<std::uint64_t, std::vector<std::byte>> all;

  bool put(std::uint64_t key, std::span<std::byte const> bytes) {
    all[key].assign(bytes.begin(), bytes.end());
    return true;
  }
  bool get(std::uint64_t key, std::vector<std::byte>& found) const {
    if (all.contains(key)) found = all.at(key);
    return true;
  }
  bool erase(std::uint64_t first, std::uint64_t last) {
    all.erase(all.lower_bound(first), all.upper_bound(last));
    return true;
  }
  static bool sync() { return true; }  // a real one commits its transaction
};
// end records

// begin start
struct disk : synod::indexed_log<records> {
  template <class Core>
  synod::result<Core> start(synod::raft::options const& options, synod::instant now) {
    auto const recovered = recover();
    if (!recovered) return recovered.error();
    return Core::start(options, *recovered, now);
  }
};
// end start

}  // namespace tutorial
