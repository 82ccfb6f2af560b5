// SPDX-License-Identifier: BSL-1.0
// Your machine on a cluster where everything goes wrong.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/raft/with.hpp"
#include "synod/sim/detail/caught_machine.hpp"
#include "synod/sim/detail/last_lines.hpp"
#include "synod/sim/detail/machine_coverage.hpp"
#include "synod/sim/detail/response_oracle.hpp"
#include "synod/sim/detail/setup.hpp"
#include "synod/sim/detail/shrink.hpp"
#include "synod/sim/detail/simulate_options.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/sim/detail/summary.hpp"
#include "synod/sim/detail/typed_model.hpp"
#include "synod/sim/detail/wake_oracle.hpp"
#include "synod/sim/raft_model.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <class Machine, class List = all_calls<Machine>>
inline constexpr bool uses_context = false;
template <class Machine, class... Calls>
inline constexpr bool uses_context<Machine, calls<Calls...>> =
    ((expires<typed_machine<Machine>> || date_use_with_parts<Machine>() != date_use::none) || ... ||
     applied_in_context<Machine, Calls>);
template <class Machine, class... Calls>
inline constexpr bool uses_context<caught_machine<Machine>, calls<Calls...>> =
    uses_context<Machine, calls<Calls...>>;

template <class List>
inline constexpr bool any_states_cost = false;
template <class... Calls>
inline constexpr bool any_states_cost<calls<Calls...>> = (states_cost<Calls> || ...);

}  // namespace detail

/// The clients of a typed machine, whose calls `Commands` draws, and what `Invariants` says of each
/// state: a `Workload` of `replica_model`.
template <class Machine, class Commands, class Invariants, class Model = Machine>
class typed_workload {
 public:
  using machine = typed_machine<Machine>;
  using sequential = typed_model<Model>;
  /// States of nodes are compared after every so many entries.
  static constexpr std::uint64_t compare_every = 1;
  /// A machine that looks at time, or at index or session of a command, answers otherwise in one
  /// thread. Only O-RESP checks its responses.
  static constexpr bool judges_histories = !detail::uses_context<Model>;

  typed_workload(Commands commands, Invariants invariants)
      : commands_(std::move(commands)), invariants_(std::move(invariants)) {
    splitmix64 random{1};
    for (int i = 0; i < 1000; ++i) largest_ = std::max(largest_, draw(random).bytes.size());
  }

  machine initial() const { return {}; }
  sequential sequential_initial() const {
    detail::broken_law.clear();  // a new run
    return {};
  }
  std::size_t largest_command() const noexcept { return 2 * largest_; }

  sim_call draw(splitmix64& random) { return encoded(commands_(random)); }
  std::string broken(auto const& m) const {
    if (!detail::broken_law.empty()) {
      return std::exchange(detail::broken_law, {}) + ": " + text_of_state(m);
    }
    auto const holds = invariants_(detail::uncaught(m.value()));
    if constexpr (std::same_as<decltype(holds), bool const>) {
      return holds ? "" : "the invariant does not hold for " + text_of_state(m);
    } else {
      std::string_view const what{holds};
      return what.empty() ? "" : std::string{what} + ": " + text_of_state(m);
    }
  }
  static std::string text_of_state(auto const& m) { return to_text(detail::uncaught(m.value())); }
  static std::string text(sim_call const& call,
                          std::optional<std::vector<std::byte>> const& answer = {}) {
    return text_of_call<Machine>(call.bytes, answer);
  }

 private:
  template <class Call>
  static sim_call encoded(Call const& call) {
    static_assert(
        call_of<Call, Machine>,
        "simulate: the generator must return a call of the machine, or a std::variant of them");
    sim_call made;
    made.bytes.resize(machine::whole_call_size(call));
    made.bytes.resize(machine::encode_whole_call(call, made.bytes).value());
    made.is_question = question_of<Call, Machine>;
    return made;
  }
  template <class... Calls>
  static sim_call encoded(std::variant<Calls...> const& one) {
    return std::visit([](auto const& call) { return encoded(call); }, one);
  }

  Commands commands_;
  Invariants invariants_;
  std::size_t largest_ = 0;
};

namespace detail {

/// A workload with options and coverage. `IsTimed` enables time jumps.
template <class Workload, bool IsTimed>
struct covered_workload : Workload {
  static constexpr bool is_timed = IsTimed;
  simulate_options options;
  machine_coverage* coverage = nullptr;
};
template <class Workload, class Model, class Machine = Model>
struct checked_workload : Workload {
  static constexpr bool charges_time = any_states_cost<all_calls<Machine>>;
  response_oracle<Model> responses{};
  wake_oracle<Machine> wakes{};
};

/// While it lives, a program that is aborted says in which seed.
class seed_on_abort {
 public:
  seed_on_abort() noexcept : before_(std::signal(SIGABRT, tell)) {}
  ~seed_on_abort() { std::signal(SIGABRT, before_); }
  seed_on_abort(seed_on_abort const&) = delete;
  seed_on_abort& operator=(seed_on_abort const&) = delete;

  void runs(std::uint64_t seed) noexcept { running = seed; }

 private:
  static void tell(int) {
    std::fprintf(stderr,
                 "simulate: this was seed %llu; simulate(1, commands, invariants, %llu) runs it "
                 "alone\n",
                 static_cast<unsigned long long>(running),
                 static_cast<unsigned long long>(running));
  }

  static inline std::uint64_t running = 0;
  void (*before_)(int);
};

}  // namespace detail

/// What became of a simulation: true if it found no violation and reached the required coverage.
class [[nodiscard]] simulated {
 public:
  explicit simulated(sim_summary summary, std::string schedule = {})
      : summary_(std::move(summary)), schedule_(std::move(schedule)) {}
  /// A simulation that found no violation.
  simulated(sim_summary summary, detail::machine_coverage const& coverage,
            required_coverage required, bool checked_responses)
      : summary_(std::move(summary)),
        unexercised_(coverage.gaps()),
        checked_responses_(checked_responses) {
    bool const is_full = unexercised_.empty() && summary_.history().undecided == 0;
    if (required == required_coverage::none) return;
    if (required == required_coverage::full ? is_full : coverage.is_basic()) return;
    schedule_ =
        gaps() + "failed: no violation was found, but simulate_options::coverage is not met\n";
  }

  explicit operator bool() const noexcept { return schedule_.empty(); }
  /// What went wrong, and the few faults and requests that led to it, a line each; or nothing.
  std::string const& schedule() const& noexcept { return schedule_; }
  std::string schedule() const&& { return schedule_; }
  /// Where everything held: how much happened.
  sim_summary const& summary() const& noexcept { return summary_; }
  sim_summary summary() const&& { return summary_; }
  /// One line for each call and each `expire` that no run exercised. Empty after a violation.
  std::vector<std::string> const& unexercised() const& noexcept { return unexercised_; }
  std::vector<std::string> unexercised() const&& { return unexercised_; }

  /// The schedule, or the summary.
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, simulated const& one) {
    if (!one) return out << one.schedule_.c_str(), out;
    std::string const text =
        one.summary_.text() + "\n" + one.gaps() + "passed: no violation was found\n";
    return out << text.c_str(), out;
  }

 private:
  std::string gaps() const {
    std::string text;
    for (std::string const& what : unexercised_) text += "NOT EXERCISED: " + what + "\n";
    if (std::uint64_t const open = summary_.history().undecided; open != 0) {
      text += "NOT JUDGED: the linearizability checker exceeded its budget in " +
              std::to_string(open) + " of " + std::to_string(summary_.runs()) +
              " runs; raise simulate_options::checker_steps or checker_bytes\n";
    }
    if (!checked_responses_ && summary_.history().operations == 0) {
      text += "NOT JUDGED: responses were not compared with a model\n";
    }
    return text;
  }

  sim_summary summary_;
  std::string schedule_;
  std::vector<std::string> unexercised_;
  bool checked_responses_ = false;
};

namespace detail {

struct crashable_raft : raft::with<option::storage<crashable<memory_log>>> {};

/// Of the run that a shrunk setup describes.
template <class Model>
std::string schedule_of(sim<Model>& simulator, sim_report const& found, sim_setup setup) {
  if (std::string_view{found.verdict.oracle()} == "O-RESP") {
    // The shrunk history may fit the checker's budget, and O-LIN explains more.
    setup.only_oracle = "O-LIN";
    if (!simulator.run(setup).verdict.broken()) setup.only_oracle = found.verdict.oracle();
  }
  last_lines lines{5000};  // all, as good as always
  setup.trace = lines.trace();
  setup.trace.brief = true;
  sim_report const again = simulator.run(setup);
  if (again.verdict.broken()) return lines.text() + describe(again) + "\n";
  return describe(found) +
         "\nThe same run passed when repeated, so the machine is not deterministic. Look for a "
         "static variable, a clock, an address or a random number.\n";
}

/// How far a run shrinks depends on its seed. So where a schedule is long, further seeds that fail
/// by the same check are shrunk, with less and less demands, and the shortest is shown.
template <class Model>
simulated search_seeds(Model& cluster, std::uint64_t first_seed, std::uint64_t seeds) {
  constexpr std::size_t longest = 25;  // faults and requests
  constexpr std::size_t most_shrunk = 20;
  sim<Model> simulator{cluster};
  sim_summary summary;
  seed_on_abort aborted;
  std::string schedule;
  std::string oracle;
  std::size_t shortest = ~std::size_t{0};
  std::size_t shrunk = 0;
  for (std::uint64_t seed = first_seed; seed - first_seed < seeds; ++seed) {
    sim_setup setup;
    setup.seed = seed;
    aborted.runs(seed);
    sim_report const report = simulator.run(setup);
    summary.add(report);
    if (!report.verdict.broken()) continue;
    if (shrunk == 0) oracle = report.verdict.oracle();
    if (oracle != report.verdict.oracle()) continue;
    setup = shrink(simulator, report, setup);
    std::size_t const length =
        setup.requests->size() +
        static_cast<std::size_t>(std::count(setup.only->begin(), setup.only->end(), true));
    if (length < shortest) {
      shortest = length;
      schedule = schedule_of(simulator, report, setup);
    }
    ++shrunk;
    if (shrunk == most_shrunk || shortest <= std::min(longest, 8 + 2 * shrunk)) break;
  }
  if (shrunk != 0 && shortest > longest) {
    schedule += "No shorter schedule was found than this, of " + std::to_string(shortest) +
                " faults and requests. More seeds may give one.\n";
  }
  return simulated{std::move(summary), std::move(schedule)};
}

}  // namespace detail

/// Runs a machine (machine/typed_machine.hpp) on three to five nodes for so many seeds, under lost,
/// late and doubled messages, partitions, crashes, failing disks and wrong clocks, in virtual time.
///
/// `commands(splitmix64&)` draws what a client asks next: one of the machine's calls, or a
/// std::variant of them; from that generator alone. `invariants(Machine const&)` says after every
/// command whether the state is right: a bool, or what is wrong in words, empty where nothing is.
///
/// Besides, all nodes must agree; and what clients were told must be what one machine would have
/// said that executes one call after another: `Model`, a struct with the same calls, by default the
/// machine itself. The model gets the same `context` and time as the nodes.
///
/// A command that unblocks a query must `wake` a key that the query waits on. A call with a member
/// function `simulated_cost()` keeps its node busy for that duration.
///
/// Replicated time jumps to the machine's deadlines, so long TTLs expire. The result lists calls
/// and expiries that were never exercised; `options.coverage` selects which of them make it false.
///
/// Of a run that fails, all that does not matter is left out. If more than ten faults and requests
/// remain, up to 19 further seeds that fail are tried for a shorter one. An exception that leaves
/// the machine is such a failure, too, and so is an `expire` that ends nothing. A machine that
/// violates a contract ends the program, which says in which seed: `simulate(1, commands,
/// invariants, seed)` runs that one alone.
template <class Machine, class Model = Machine, class Commands, class Invariants>
simulated simulate(std::uint64_t seeds, Commands commands, Invariants invariants,
                   simulate_options const& options) {
  static_assert(sizeof(detail::machine_report<Machine>) != 0);
  static_assert(sizeof(typed_machine<Machine>) != 0);  // says what is wrong with it
  using typed =
      typed_workload<caught_machine<Machine>, Commands, Invariants, caught_machine<Model>>;
  using covered =
      detail::covered_workload<typed, detail::uses_context<Machine> || detail::uses_context<Model>>;
  using checked = detail::checked_workload<covered, caught_machine<Model>, caught_machine<Machine>>;

  auto coverage = detail::machine_coverage::of<caught_machine<Machine>>();
  raft_model<detail::crashable_raft, checked> cluster{
      checked{covered{typed{std::move(commands), std::move(invariants)}, options, &coverage}}};
  simulated found = detail::search_seeds(cluster, options.first_seed, seeds);
  if (!found) return found;
  return {found.summary(), coverage, options.coverage, /*checked_responses=*/true};
}
template <class Machine, class Model = Machine, class Commands, class Invariants>
simulated simulate(std::uint64_t seeds, Commands commands, Invariants invariants,
                   std::uint64_t first_seed = 0) {
  static_assert(sizeof(detail::machine_report<Machine>) != 0);  // with a shorter backtrace
  return synod::simulate<Machine, Model>(seeds, std::move(commands), std::move(invariants),
                                         simulate_options{.first_seed = first_seed});
}

}  // namespace synod::inline SYNOD_ABI
