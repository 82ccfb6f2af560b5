// SPDX-License-Identifier: BSL-1.0
// What a simulated run is given, and what it gives back.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/sim/detail/faults.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// Receives the lines of a trace.
struct sim_trace {
  void (*line)(void* context, std::string const& text) = nullptr;
  void* context = nullptr;
  bool brief = false;  ///< only what people ask and what goes wrong, not every message

  explicit operator bool() const noexcept { return line != nullptr; }
  void operator()(std::string const& text) const { line(context, text); }
};

/// A request of a client, as it was drawn: the run can be repeated with it or without it, and the
/// other requests stay what they were. Commands that are asked together are equal requests in a
/// row.
struct sim_request {
  std::size_t client = 0;
  std::size_t target = 0;  ///< the slot of the node that it asks
  instant at;
  splitmix64 random;  ///< what is asked is drawn from it
};

/// One run: everything else follows from the seed.
struct sim_setup {
  std::uint64_t seed = 0;
  std::size_t nodes = 0;                 ///< 0: drawn, 3 or 5, sometimes 4
  std::optional<fault_mix> faults;       ///< empty: drawn
  std::uint64_t check_all_every = 1000;  ///< steps; 0: only at the end
  std::uint64_t steps_most = 2'000'000;  ///< a run that is not over by then is stuck
  sim_trace trace;
  char const* only_oracle = nullptr;  ///< null: all; otherwise the others are not listened to
  /// Of the faults that are drawn, by their numbers, those that happen; empty: all.
  std::optional<std::vector<bool>> only;
  /// Of the requests that a report of this seed has, those that are made; empty: they are drawn.
  std::optional<std::vector<sim_request>> requests;
};

/// What the histories of clients held, and how many of them.
struct history_counts {
  std::uint64_t operations = 0;  ///< answered or open
  std::uint64_t reads = 0;       ///< of them; all are answered
  std::uint64_t open = 0;        ///< of them: whether they had their effect, nobody was told
  std::uint64_t undecided = 0;   ///< 1: no verdict within the budget
};

/// What became of a run.
struct sim_report {
  std::uint64_t seed = 0;
  std::size_t nodes = 0;
  sim_verdict verdict;
  std::uint64_t steps = 0;  ///< of a core
  instant ended;            ///< virtual
  std::uint64_t trace_hash = 0;
  std::uint64_t committed = 0;
  std::uint64_t elections = 0;        ///< after the first leader
  std::uint64_t happenings = 0;       ///< faults that were drawn
  std::vector<sim_request> requests;  ///< in their order, where the model tells them
  fault_counts faults{};
  history_counts history;
};

}  // namespace synod::inline SYNOD_ABI
