// SPDX-License-Identifier: BSL-1.0
// Everything a program does with rings, under the name UNIT: compiled twice, for different
// instruction sets.
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/batch.hpp"

/// Not by `std::to_string`, which both objects would define, one of them with AVX.
static std::string numbered(char const* prefix, int number) {
  char text[32];
  std::snprintf(text, sizeof text, "%s-%d", prefix, number);
  return text;
}

/// A number for all that rings answer, the same whatever they are compiled for.
std::uint64_t UNIT();

std::uint64_t UNIT() {
  std::vector<synod::ring_node> nodes;
  for (int i = 0; i < 300; ++i) {
    std::string const name = numbered("node", i);
    nodes.push_back({name, 1.0, name.substr(5, 1) == "1" ? "one" : "other"});
  }
  auto ring = synod::hash_ring::make(nodes).value();
  auto const first = ring;
  ring = ring.with({"another"}).value();
  ring = std::move(ring).with({"one-more", 2.0}).value();
  ring = std::move(ring).without("node-7").value();
  ring = ring.reweighted("node-8", 0.3).value();

  std::uint64_t all = 0xcbf29ce484222325;
  auto const add = [&](std::uint64_t number) { all = (all ^ number) * 0x100000001b3; };
  std::vector<std::string> keys;
  std::vector<std::uint64_t> hashes;
  for (int i = 0; i < 1000; ++i) {
    keys.push_back(numbered("key", i));
    hashes.push_back(synod::hash_ring::hash_of(keys.back()));
    add(ring.owner_index(keys.back()));
    add(ring.owner(keys.back()).size());
  }
  std::vector<std::uint32_t> owners(keys.size());
  ring.owners_of(hashes, owners);
  for (auto const owner : owners) add(owner);
  ring.owners(std::span<std::string const>{keys}, owners);
  for (auto const owner : owners) add(owner);
  for (auto const& key : keys) {
    std::array<std::uint32_t, 3> replicas{};
    ring.replicas(key, replicas, synod::spread::zones_first);
    for (auto const replica : replicas) add(replica);
    for (auto const name : ring.replicas(key, 2)) add(name.size());
  }
  for (auto const& node : ring.balance()) add(static_cast<std::uint64_t>(node.share.hashes));
  for (auto const& move : plan(first, ring)) add(move.interval.first);

  keys.pop_back();  // leaves a tail after the last group of eight
  auto const add_batch = [&](auto const& made) {
    synod::owners(made.value(), keys, owners);
    for (auto const owner : owners) add(owner);
  };
  add_batch(synod::jump::make(nodes));
  add_batch(synod::anchor::make(nodes));
  add_batch(synod::anchor::make(nodes, 400));
  add_batch(synod::ketama_ring<synod::ketama::libmemcached>::make(nodes));
  add_batch(synod::rendezvous::make(nodes));
  nodes[0].weight = 20;
  add_batch(synod::rendezvous::make(nodes));
  return all;
}
