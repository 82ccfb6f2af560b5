// SPDX-License-Identifier: BSL-1.0
// O-LIN: what clients asked and were told, held against one object in one thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/check/explain.hpp"
#include "synod/check/history.hpp"
#include "synod/check/linearizability.hpp"
#include "synod/sim/detail/setup.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// Records the operations of all clients in virtual time, the first so many of a run; then judges
/// them. What comes after the last recorded call is no part of it: what is not answered until then
/// stays open.
template <telling_model Model>
class client_history {
 public:
  using input = typename Model::input;
  using output = typename Model::output;

  explicit client_history(std::size_t most = 400, std::uint64_t budget_steps = 200'000) noexcept
      : most_(most) {
    budget_.steps = budget_steps;
    budget_.bytes = std::size_t{1} << 26;
  }

  void set_budget(std::uint64_t steps, std::size_t bytes) noexcept {
    budget_.steps = steps;
    budget_.bytes = bytes;
  }

  /// A new run, of an object that begins like this.
  void begin(sim_verdict& verdict, Model initial = {}) {
    verdict_ = &verdict;
    initial_ = std::move(initial);
    all_.clear();
    full_ = false;
  }
  /// A client asks. The number of the operation.
  std::size_t asked(std::uint64_t client, input what, instant now) {
    full_ = full_ || all_.size() == most_;
    if (full_) return none;
    all_.push_back({{std::move(what), {}, now, {}, client}, true});
    return all_.size() - 1;
  }
  /// And is told.
  void answered(std::size_t which, output what, instant now) {
    if (full_ || which >= all_.size()) return;
    all_[which].what.output = std::move(what);
    all_[which].what.returned = now;
  }
  /// It certainly has had no effect, and never will.
  void refused(std::size_t which) noexcept {
    if (which < all_.size()) all_[which].counts = false;
  }

  history_counts judge() {
    std::vector<operation<Model>> history;
    history_counts counts;
    for (recorded& one : all_) {
      bool const is_read = Model::only_looks(one.what.input, one.what.output);
      // A read without an answer says nothing.
      if (!one.counts || (is_read && !one.what.returned)) continue;
      counts.reads += is_read ? 1 : 0;
      counts.open += one.what.returned ? 0 : 1;
      history.push_back(std::move(one.what));
    }
    counts.operations = history.size();
    all_.clear();
    auto const report = check_linearizability<Model>(history, initial_, budget_);
    if (!report) {
      verdict_->report("contract", report.error().what);
    } else if (report->verdict == linearizability::out_of_budget) {
      counts.undecided = 1;
    } else if (report->verdict == linearizability::not_linearizable) {
      // In microseconds, as everything that people read of a run.
      for (operation<Model>& one : history) {
        one.called.ns /= 1000;
        if (one.returned) one.returned->ns /= 1000;
      }
      verdict_->report("O-LIN", explain<Model>(*report, history, initial_));
    }
    return counts;
  }

 private:
  struct recorded {
    operation<Model> what;
    bool counts = true;
  };
  static constexpr std::size_t none = ~std::size_t{0};

  std::size_t most_;
  linearizability_budget budget_;
  sim_verdict* verdict_ = nullptr;
  Model initial_{};
  std::vector<recorded> all_;
  bool full_ = false;
};

}  // namespace synod::inline SYNOD_ABI
