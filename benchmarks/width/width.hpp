// SPDX-License-Identifier: BSL-1.0
// Measures operations at three sizes and prints one line for each, which width.py judges.
//   synod-width-NAME LARGEST_SIZE [FILTER]
#pragma once

#include <malloc.h>
#include <valgrind/callgrind.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace width {

/// The power of the size by which a cost grows. Logarithms count as constants.
enum class growth : std::uint8_t { constant, linear, quadratic };

/// Why a flagged row stays as it is. The row still fails if it grows faster than `grows`.
struct excuse {
  std::string_view reason{};
  growth grows = growth::constant;
};

struct row {
  std::string_view operation;
  /// How the work that the caller asks for grows.
  growth job = growth::constant;
  /// An operation of the same subject that does the same job, or a larger one.
  std::string_view sibling{};
  /// The row is flagged above this multiple of its sibling's cost.
  double limit = 2;
  excuse known{};
};

/// Keeps the compiler from dropping the computation of `value`.
void keep(auto const& value) { asm volatile("" : : "g"(&value) : "memory"); }

class suite {
 public:
  suite(int count, char** words)
      : largest_(count > 1 ? std::stoul(words[1]) : 10'000), filter_(count > 2 ? words[2] : "") {
    // Freed memory stays in the process. Otherwise only the largest size would pay for page faults.
    mallopt(M_MMAP_MAX, 0);         // NOLINT(concurrency-mt-unsafe)
    mallopt(M_TRIM_THRESHOLD, -1);  // NOLINT(concurrency-mt-unsafe)
  }

  [[nodiscard]] std::array<std::size_t, 3> sizes() const {
    return {largest_ / 100, largest_ / 10, largest_};
  }
  /// How many calls of a cheap operation make one run. Instruction counts need few.
  [[nodiscard]] static std::size_t calls() { return RUNNING_ON_VALGRIND != 0 ? 64 : 4096; }

  /// Names the subject and size of the rows that follow. Returns false if they are filtered out.
  [[nodiscard]] bool begin(std::string subject, std::size_t size) {
    subject_ = std::move(subject);
    size_ = size;
    return subject_.find(filter_) != std::string::npos;
  }

  /// The cost of one of the calls `work(0)` to `work(count - 1)`.
  void each(row const& what, std::size_t count, auto work) {
    measure(
        what, count, [] {},
        [&] {
          for (std::size_t i = 0; i < count; ++i) keep(work(i));
        });
  }
  /// The cost of `work()`, divided among the `count` items that it handles.
  void once(row const& what, auto work, std::size_t count = 1) {
    measure(what, count, [] {}, [&] { keep(work()); });
  }
  /// The same for `work(state)`, which may consume a state that `prepare()` makes for each run.
  void prepared(row const& what, auto prepare, auto work, std::size_t count = 1) {
    std::optional<decltype(prepare())> state;
    measure(what, count, [&] { state.emplace(prepare()); }, [&] { keep(work(*state)); });
  }

 private:
  using action = std::function<void()>;

  static double nanoseconds() {
    timespec now{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return static_cast<double>(now.tv_sec) * 1e9 + static_cast<double>(now.tv_nsec);
  }

  // The fastest of the runs that fit into 10 ms, and of at least three unless they take a second.
  static double fastest(action const& prepare, action const& work) {
    double const start = nanoseconds();
    double best = 1e300;
    for (int runs = 0; nanoseconds() - start < (runs < 3 ? 1e9 : 1e7); ++runs) {
      prepare();
      double const before = nanoseconds();
      work();
      best = std::min(best, nanoseconds() - before);
    }
    return best;
  }

  // Under callgrind, the cost is in the profile's part of the same number as the line.
  void measure(row const& what, std::size_t count, action const& prepare,
               action const& work) const {
    double cost = 0;
    if (RUNNING_ON_VALGRIND != 0) {
      prepare();
      CALLGRIND_TOGGLE_COLLECT;
      work();
      CALLGRIND_TOGGLE_COLLECT;
      CALLGRIND_DUMP_STATS;
    } else {
      static double const of_clock = fastest([] {}, [] {});
      cost = std::max(fastest(prepare, work) - of_clock, 1.0);
    }
    std::printf("%s\t%s\t%zu\t%zu\t%.0f\t%d\t%s\t%g\t%s\t%d\n", subject_.c_str(),
                std::string{what.operation}.c_str(), size_, count, cost, static_cast<int>(what.job),
                std::string{what.sibling}.c_str(), what.limit,
                std::string{what.known.reason}.c_str(), static_cast<int>(what.known.grows));
  }

  std::size_t largest_;
  std::string filter_;
  std::string subject_;
  std::size_t size_ = 0;
};

}  // namespace width
