// SPDX-License-Identifier: BSL-1.0
// Two threads look up owners among 100 nodes. The CPU column is the cost of one lookup.
//
//     holder/hash/...  from a hash to a node index
//     holder/text/...  from a text key to a node name
//     holder/copy/...  from a text key to a copy of the name
//
// With publisher:1, a third thread builds and publishes a ring, then sleeps for a millisecond.
// Every lookup checks for a new ring, except in the plain rows, where the new ring is discarded.
#include <benchmark/benchmark.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "benchmarks/ring_setup.hpp"
#include "synod/ring.hpp"
#include "synod/ring/holder.hpp"

namespace {

using synod::hash_ring;

constexpr std::size_t lookup_keys = 4096;

hash_ring first_ring() { return hash_ring::make(synod::bench::equal_nodes(100, 160)).value(); }

struct plain_source {
  hash_ring ring = first_ring();

  auto& reader() const { return *this; }
  auto pin() const { return &ring; }
  synod::node_text owner(std::string const& key) const { return ring.owner(key); }
  static void publish(hash_ring next) { benchmark::DoNotOptimize(next); }
};

struct holder_source {
  synod::ring_holder<hash_ring> holder{first_ring()};

  auto reader() const { return holder.reader(); }
  void publish(hash_ring const& next) { holder.publish(next); }
};

#if defined(__cpp_lib_atomic_shared_ptr)
struct atomic_source {
  std::atomic<std::shared_ptr<hash_ring const>> ring{std::make_shared<hash_ring>(first_ring())};

  auto& reader() const { return *this; }
  auto pin() const { return ring.load(std::memory_order_acquire); }
  synod::node_text owner(std::string const& key) const { return pin()->owner(key); }
  void publish(hash_ring next) { ring.store(std::make_shared<hash_ring>(std::move(next))); }
};
#endif

struct by_hash {
  std::uint64_t const* hashes = synod::bench::hashes().data();

  void operator()(auto& reader, std::size_t i) const {
    auto const ring = reader.pin();
    auto index = ring->owner_index_of(hashes[i]);
    benchmark::DoNotOptimize(index);
  }
};

struct by_text {
  std::vector<std::string> keys{lookup_keys};

  by_text() {
    for (std::size_t i = 0; i < lookup_keys; ++i) keys[i] = "user:" + std::to_string(100'000 + i);
  }
  void operator()(auto& reader, std::size_t i) const {
    auto const ring = reader.pin();
    auto name = ring->owner(keys[i]);
    benchmark::DoNotOptimize(name);
  }
};

struct by_copy : by_text {
  void operator()(auto& reader, std::size_t i) const {
    auto name = reader.owner(keys[i]);
    benchmark::DoNotOptimize(name);
  }
};

template <class Source>
void publish_until(std::atomic<bool> const& done, Source& source) {
  auto const base = first_ring();
  while (!done) {
    source.publish(base.with("extra").value());
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
}

template <class Source, class Lookup>
void shared_lookups(benchmark::State& state) {
  static Source source;
  std::atomic<bool> done{false};
  std::thread publisher;
  if (state.range(0) != 0 && state.thread_index() == 0)
    publisher = std::thread{[&] { publish_until(done, source); }};
  Lookup const lookup;
  auto&& reader = source.reader();
  std::size_t i = 0;
  for ([[maybe_unused]] auto iteration : state) lookup(reader, i++ % lookup_keys);
  done = true;
  if (publisher.joinable()) publisher.join();
}

template <class Lookup>
void add_holder_rows(std::string const& prefix) {
  auto const add = [&](char const* name, void (*run)(benchmark::State&)) {
    auto* const row = benchmark::RegisterBenchmark((prefix + name).c_str(), run);
    row->ArgName("publisher")->Arg(0)->Arg(1)->Threads(2);
  };
  add("plain", shared_lookups<plain_source, Lookup>);
  add("synod", shared_lookups<holder_source, Lookup>);
#if defined(__cpp_lib_atomic_shared_ptr)
  add("atomic_shared_ptr", shared_lookups<atomic_source, Lookup>);
#endif
}

[[maybe_unused]] bool const holder_rows_registered = [] {
  add_holder_rows<by_hash>("holder/hash/");
  add_holder_rows<by_text>("holder/text/");
  add_holder_rows<by_copy>("holder/copy/");
  return true;
}();

}  // namespace
