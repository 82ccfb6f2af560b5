// SPDX-License-Identifier: BSL-1.0
// What a run of the sharded demo observed. Times are seconds since the transfers started.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace demo::sharded {

inline constexpr std::uint32_t shard_count = 64;
inline constexpr std::size_t node_count = 5;
inline constexpr std::size_t initial_nodes = 3;
inline constexpr std::size_t teller_count = 8;
inline constexpr std::size_t account_count = 500;
inline constexpr std::int64_t opening_balance = 2000;
inline constexpr std::int64_t expected_total = opening_balance * std::int64_t{account_count};

struct stopwatch {
  std::chrono::steady_clock::time_point start = std::chrono::steady_clock::now();

  double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  }
};

struct call_counts {
  std::uint64_t transfers = 0;  ///< committed
  std::uint64_t overdrawn = 0;
  std::uint64_t not_done = 0;  ///< for any other reason
  std::uint64_t unknown = 0;
  std::uint64_t audits = 0;
  std::uint64_t wrong_audits = 0;
};

/// The nodes of each shard.
struct placement {
  std::vector<std::vector<std::uint64_t>> shards;

  bool holds(std::uint64_t node, std::size_t shard) const {
    return std::ranges::count(shards[shard], node) != 0;
  }
  std::size_t replicas_on(std::uint64_t node) const {
    std::size_t count = 0;
    for (std::size_t shard = 0; shard < shards.size(); ++shard) count += holds(node, shard);
    return count;
  }
  std::size_t moved_since(placement const& before) const {
    std::size_t count = 0;
    for (std::size_t shard = 0; shard < shards.size(); ++shard) {
      for (std::uint64_t const node : shards[shard]) count += !before.holds(node, shard);
    }
    return count;
  }
};

struct sample {
  double at = 0;
  call_counts calls;  ///< so far
  placement map;
};

struct phase {
  std::string name;
  sample first;
  sample last;
  std::uint64_t dead_node = 0;

  std::uint64_t transfers() const { return last.calls.transfers - first.calls.transfers; }
  std::uint64_t audits() const { return last.calls.audits - first.calls.audits; }
  std::size_t moved() const { return last.map.moved_since(first.map); }
};

struct history {
  std::vector<sample> samples;
  std::vector<phase> phases;
  call_counts calls;
  std::size_t balances_verified = 0;
  std::string failure;  ///< empty if every check passed

  std::size_t moved() const {
    std::size_t count = 0;
    for (phase const& each : phases) count += each.moved();
    return count;
  }
};

}  // namespace demo::sharded
