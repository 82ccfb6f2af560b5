// SPDX-License-Identifier: BSL-1.0
// Whether a history is linearizable: whether its operations can be put into one order, each between
// its call and its return, in which a sequential object would have given the same answers (Herlihy
// and Wing, TOPLAS 1990).
//
// The search is Wing and Gong's (JPDC 1993) with Lowe's memory of configurations (Concurrency and
// Computation, 2017), part by part (Horn and Kroening, FORTE 2015); see check/detail/search.hpp.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <span>
#include <type_traits>
#include <vector>

#include "synod/base/result.hpp"
#include "synod/check/detail/model_hooks.hpp"
#include "synod/check/detail/part_turns.hpp"
#include "synod/check/history.hpp"
#include "synod/check/linearizability_report.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// Whether one belongs to an earlier part than the other.
template <class Model>
bool is_part_before(operation<Model> const& one, operation<Model> const& other) {
  if constexpr (partitioned_model<Model>) {
    return Model::partition(one.input) < Model::partition(other.input);
  } else {
    return false;
  }
}

}  // namespace detail

/// Judges a history against a model, from a state on. An error where an operation returned before
/// it was called, or has an output and never returned; `place` is its number. A part that is
/// certainly not linearizable decides, also where others exceed the budget, which is that of the
/// whole history: parts take turns.
///
/// The problem is NP-complete; in practice the cost grows with the number of operations of a part
/// and exponentially with how many of them overlap and change the state without telling which one
/// they met. Operations that are called at the instant at which another one returns count as
/// overlapping.
template <sequential_model Model>
result<linearizability_report> check_linearizability(
    std::span<operation<Model> const> history, Model const& initial = Model(),
    linearizability_budget const& budget = linearizability_budget()) {
  static_assert(sizeof(detail::model_report<Model>) != 0);
  for (std::size_t i = 0; i < history.size(); ++i) {
    operation<Model> const& each = history[i];
    if (each.returned && *each.returned < each.called) {
      return error{errc::bad_input, "history: an operation returned before it was called", i};
    }
    if (each.output && !each.returned) {
      return error{errc::bad_input, "history: an operation has a response but no return time", i};
    }
  }
  std::vector<std::size_t> places(history.size());
  std::iota(places.begin(), places.end(), std::size_t{0});
  std::sort(places.begin(), places.end(), [&](std::size_t a, std::size_t b) {
    if (detail::is_part_before(history[a], history[b])) return true;
    return a < b && !detail::is_part_before(history[b], history[a]);
  });
  std::vector<std::span<std::size_t const>> parts;
  for (std::size_t first = 0, last = 0; first < places.size(); first = last) {
    while (last < places.size() &&
           !detail::is_part_before(history[places[first]], history[places[last]])) {
      ++last;
    }
    parts.push_back(std::span(places).subspan(first, last - first));
  }

  detail::part_turns<Model> turns(budget);
  turns.report.parts = parts.size();
  for (auto const part : parts) {
    if (!turns.take({history, part, initial, budget.steps_before_lookahead})) return turns.report;
  }
  turns.finish();
  return turns.report;
}

/// The same of a `std::vector` or anything else that has its operations in one row.
template <class History>
result<linearizability_report> check_linearizability(
    History const& history, detail::model_of<History> const& initial = {},
    linearizability_budget const& budget = linearizability_budget()) {
  using model = detail::model_of<History>;
  static_assert(detail::is_history<History>,
                "check_linearizability: a history is a std::vector of synod::operation<Model>");
  static_assert(
      sequential_model<model> || !detail::is_history<History>,
      "check_linearizability: the operations' Model does not satisfy synod::sequential_model");
  if constexpr (sequential_model<model>) {
    static_assert(sizeof(detail::model_report<model>) != 0);
    return check_linearizability<model>(std::span<operation<model> const>(history), initial,
                                        budget);
  } else {
    return linearizability_report{};
  }
}

}  // namespace synod::inline SYNOD_ABI
