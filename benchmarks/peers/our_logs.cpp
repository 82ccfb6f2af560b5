// SPDX-License-Identifier: BSL-1.0
// This library's replicated logs: three nodes in this thread, in memory. Each command is answered
// once the leader has applied it.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/cluster.hpp"
#include "benchmarks/peers/log_rounds.hpp"
#include "synod/paxos.hpp"
#include "synod/raft.hpp"
#include "synod/store/memory_log.hpp"
#include "synod/version.hpp"
#include "synod/zab.hpp"

namespace peers {

namespace {

struct by_raft : synod::raft::with<synod::option::storage<synod::memory_log>> {};
struct by_paxos : synod::paxos::with<synod::option::storage<synod::memory_log>> {};
struct by_zab : synod::zab::with<synod::option::storage<synod::memory_log>> {};

/// With `FullBatches` the caller collects a round into one proposal; otherwise the replica batches.
template <class Core, bool FullBatches>
class replicated_log {
 public:
  replicated_log() {
    cluster_.elect([](Core const& core) { return core.leads(); });
    for (std::size_t i = 0; i < commands.size(); ++i) {
      synod::frame_entry(commands[i], framed_[i].data());
    }
  }

  void commit(std::size_t first, std::size_t count) {
    std::uint64_t const target = cluster_.answered() + count;
    if constexpr (FullBatches) {
      for (std::size_t i = 0; i < count; ++i)
        synod::frame_entry(commands[first + i], &batch_[i * entry_bytes]);
      cluster_.propose({{batch_.data(), count * entry_bytes}, static_cast<std::uint32_t>(count)});
    } else {
      cluster_.propose_each(std::span{framed_}.subspan(first, count));
    }
    cluster_.deliver_until(target);
  }
  void heartbeat() { cluster_.heartbeat(); }
  void compact() { cluster_.compact(); }
  bench::checksum_machine const& machine(std::size_t i) const { return cluster_.machine(i); }

 private:
  static constexpr std::size_t entry_bytes = synod::framed_bytes(command_bytes);

  bench::cluster<Core> cluster_{log_nodes};
  std::array<std::array<std::byte, entry_bytes>, commands.size()> framed_;
  std::array<std::byte, largest_round * entry_bytes> batch_{};
};

template <class Core, bool FullBatches = false>
contender log_of(std::string name) {
  return log_contender<replicated_log<Core, FullBatches>>(
      std::move(name), std::string{"synod-"} + synod::version_string, "BSL-1.0");
}

}  // namespace

std::vector<std::uint64_t> expected_log_answers() {
  bench::checksum_machine machine;
  for (std::size_t i = 0; i < checked_commands; ++i) {
    machine.apply({}, commands[i % commands.size()], {});
  }
  std::vector<std::uint64_t> all;
  for (std::size_t i = 0; i < log_nodes; ++i) {
    all.insert(all.end(), {machine.applied(), machine.sum()});
  }
  return all;
}

std::vector<contender> our_logs() {
  return {log_of<synod::raft::core<by_raft>>("log/synod"),
          log_of<synod::raft::core<by_raft>, true>("log/synod_full_batches"),
          log_of<synod::paxos::core<by_paxos>>("log/synod_paxos"),
          log_of<synod::zab::core<by_zab>>("log/synod_zab")};
}

}  // namespace peers
