// SPDX-License-Identifier: BSL-1.0
// A cache client's operations among 10 to 10,000 nodes: client/OPERATION/PLACEMENT/NODES. The time
// of a batch is per key.
#include <benchmark/benchmark.h>

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/owner_groups.hpp"
#include "synod/ring/shared_loads.hpp"
#include "synod/ring/token_ring.hpp"

namespace {

using synod::node_id;

constexpr std::size_t batch_size = 100;

std::vector<node_id> nodes_for(benchmark::State const& state) {
  std::vector<node_id> all(static_cast<std::size_t>(state.range(0)));
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = {i + 1};
  return all;
}

template <class P>
void make(benchmark::State& state) {
  auto const nodes = nodes_for(state);
  for ([[maybe_unused]] auto round : state) benchmark::DoNotOptimize(P::make(nodes).value());
}

/// Replaces one node in `OneIn`, and at least one.
template <class P, std::size_t OneIn>
void with_only(benchmark::State& state) {
  auto nodes = nodes_for(state);
  P const ring = P::make(nodes).value();
  for (std::size_t i = 0; i < nodes.size(); i += OneIn) nodes[i].value += nodes.size();
  for ([[maybe_unused]] auto round : state) benchmark::DoNotOptimize(ring.with_only(nodes).value());
}

/// One node in `OneIn` is down.
template <class P, std::uint64_t OneIn>
void owner_if(benchmark::State& state) {
  P const ring = P::make(nodes_for(state)).value();
  auto const is_up = [](node_id node) {
    bool up = node.value % OneIn != 0;
    benchmark::DoNotOptimize(up);
    return up;
  };
  std::uint64_t key = 0;
  for ([[maybe_unused]] auto round : state) benchmark::DoNotOptimize(ring.owner_if(++key, is_up));
}

void in_batches(benchmark::State& state, auto look_up) {
  std::vector<std::uint64_t> keys(batch_size);
  while (state.KeepRunningBatch(batch_size)) {
    std::iota(keys.begin(), keys.end(), keys.back() + 1);
    look_up(keys);
    benchmark::ClobberMemory();
  }
}

template <class P>
void group_by_owner(benchmark::State& state) {
  P const ring = P::make(nodes_for(state)).value();
  in_batches(state, [&](auto const& keys) {
    benchmark::DoNotOptimize(synod::group_by_owner(ring, keys).value());
  });
}

template <class P>
void replica_sets(benchmark::State& state) {
  P const ring = P::make(nodes_for(state)).value();
  std::vector<std::uint32_t> out(3 * batch_size);
  benchmark::DoNotOptimize(out.data());
  in_batches(state, [&](auto const& keys) {
    synod::replica_sets(ring, keys, {3, synod::spread::nodes}, out);
  });
}

/// Releases the oldest of four places per node, and assigns another.
template <class P>
void shared_loads(benchmark::State& state) {
  auto const loads = synod::shared_loads<P>::make(P::make(nodes_for(state)).value()).value();
  std::vector<typename synod::shared_loads<P>::place> held(4 * loads.placement().size());
  std::size_t key = 0;
  for (auto& each : held) each = loads.assign(++key);
  for ([[maybe_unused]] auto round : state) {
    ++key;
    held[key % held.size()] = loads.assign(key);
  }
}

template <class P>
bool add_rows(std::string const& placement) {
  auto const add = [&](std::string const& operation, void (*run)(benchmark::State&)) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the library owns it
    benchmark::RegisterBenchmark(("client/" + operation + "/" + placement).c_str(), run)
        ->RangeMultiplier(10)
        ->Range(10, 10'000);
  };
  add("make", make<P>);
  add("with_only_one_replaced", with_only<P, 10'000>);
  add("with_only_tenth_replaced", with_only<P, 10>);
  add("owner_if_tenth_down", owner_if<P, 10>);
  add("owner_if_all_down", owner_if<P, 1>);
  add("group_by_owner", group_by_owner<P>);
  add("replica_sets", replica_sets<P>);
  add("shared_loads", shared_loads<P>);
  return true;
}

[[maybe_unused]] bool const registered =
    add_rows<synod::numbered_hash_ring>("hash_ring") &&
    add_rows<synod::numbered_token_ring>("token_ring") &&
    add_rows<synod::numbered_rendezvous>("rendezvous") &&
    add_rows<synod::numbered_jump_back>("jump_back") &&
    add_rows<synod::numbered_anchor>("anchor") &&
    add_rows<synod::basic_maglev<synod::xxh3, node_id>>("maglev");

}  // namespace
