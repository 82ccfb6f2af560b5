// SPDX-License-Identifier: BSL-1.0
// The operations without a node whose instructions cost.py counts.
//   synod-cost-algorithms ring | commit-index | core IN_FLIGHT | replica IN_FLIGHT
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "benchmarks/cost/counted.hpp"
#include "benchmarks/peers/contender.hpp"
#include "benchmarks/quorum_rows.hpp"
#include "synod/quorum.hpp"
#include "synod/ring.hpp"

namespace cost {
namespace {

constexpr std::size_t repetitions = 65'536;
std::uint64_t volatile sink = 0;

void look_up_keys() {
  std::vector<synod::ring_node> nodes(100);
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].name = "node-" + std::to_string(i);
  auto const ring = synod::hash_ring::make(nodes).value();
  std::vector<std::string> keys(repetitions);
  for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = "user:" + std::to_string(1'000'000 + i);
  ::cost::count([&] {
    for (std::string const& key : keys) sink = ring.owner_index(key);
    return keys.size();
  });
}

void find_commit_indexes(std::size_t voters) {
  synod::majority const system{voters};
  std::vector<synod::log_index> const all = quorum_rows::acknowledgements(voters);
  ::cost::count([&] {
    for (std::size_t i = 0; i < repetitions; ++i)
      sink = synod::commit_index(system, std::span{&all[i % quorum_rows::rows * voters], voters})
                 .value;
    return repetitions;
  });
}

void commit_entries(peers::contender const& log, std::int64_t in_flight) {
  log.answers(in_flight);
  ::cost::count([&] {
    if (log.nanoseconds(in_flight, repetitions) < 0)
      throw std::runtime_error{"entries are missing"};
    return repetitions;
  });
}

}  // namespace
}  // namespace cost

int main(int count, char** words) try {
  std::string const row = count > 1 ? words[1] : "";
  int const number = count > 2 ? std::stoi(words[2]) : 5;
  if (row == "ring") {
    cost::look_up_keys();
  } else if (row == "commit-index") {
    cost::find_commit_indexes(static_cast<std::size_t>(number));
  } else if (row == "core" || row == "replica") {
    cost::commit_entries(row == "core" ? peers::our_core() : peers::our_logs().front(), number);
  } else {
    throw std::invalid_argument{"expected ring, commit-index, core or replica"};
  }
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
