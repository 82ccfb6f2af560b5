// SPDX-License-Identifier: BSL-1.0
// The workload of the log/ rows: three nodes in one thread commit 64-byte commands in rounds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/peers/contender.hpp"

namespace peers {

inline constexpr std::size_t log_nodes = 3;
inline constexpr std::size_t command_bytes = 64;
inline constexpr std::size_t largest_round = 256;
inline constexpr std::size_t compact_every = 1024;
inline constexpr std::size_t checked_commands = 4096;

inline constexpr auto commands = [] {
  std::array<std::array<std::byte, command_bytes>, largest_round> all{};
  for (std::size_t i = 0; i < all.size(); ++i) all[i].fill(static_cast<std::byte>(i));
  return all;
}();

/// What `log_rounds::answers` must return, computed without a log.
std::vector<std::uint64_t> expected_log_answers();

/// `Log::commit(first, count)` proposes that range of `commands` and runs until node 0, the leader,
/// has applied it. `heartbeat()` lets the followers catch up; `compact()` drops applied entries.
template <class Log>
class log_rounds {
 public:
  explicit log_rounds(std::size_t outstanding) : outstanding_(outstanding) {}

  /// Returns false if the leader has not applied every command.
  bool run(std::size_t times) {
    for (std::size_t done = 0; done < times; done += outstanding_) {
      log_.commit(proposed_ % commands.size(), outstanding_);
      proposed_ += outstanding_;
      if (proposed_ % compact_every == 0) log_.compact();
    }
    return log_.machine(0).applied() == proposed_;
  }

  /// For each node, the number of commands that it has applied and their checksum.
  std::vector<std::uint64_t> answers() {
    run(checked_commands);
    log_.heartbeat();
    std::vector<std::uint64_t> all;
    for (std::size_t i = 0; i < log_nodes; ++i) {
      all.insert(all.end(), {log_.machine(i).applied(), log_.machine(i).sum()});
    }
    return all;
  }

 private:
  Log log_;
  std::size_t outstanding_;
  std::size_t proposed_ = 0;
};

template <class Log>
contender log_contender(std::string name, std::string package, std::string licence) {
  auto const made = std::make_shared<std::map<std::int64_t, std::unique_ptr<log_rounds<Log>>>>();
  auto const answers = [made](std::int64_t count) {
    auto& log = (*made)[count];
    log = std::make_unique<log_rounds<Log>>(static_cast<std::size_t>(count));
    return log->answers();
  };
  auto const nanoseconds = [made](std::int64_t count, std::size_t times) {
    auto& log = *made->at(count);
    std::int64_t const begin = thread_time();
    return log.run(times) ? thread_time() - begin : -1;
  };
  return {std::move(name), "outstanding",      {1, 64, largest_round},
          "log",           std::move(package), std::move(licence),
          answers,         nanoseconds};
}

}  // namespace peers
