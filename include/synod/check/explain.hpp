// SPDX-License-Identifier: BSL-1.0
// The evidence of a check, for people.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <source_location>
#include <span>
#include <string>

#include "synod/base/detail/contract.hpp"
#include "synod/check/history.hpp"
#include "synod/check/linearizability.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// As much of a stream as printing takes, for text.
struct text_sink {
  std::string& text;

  text_sink& operator<<(char const* more) { return text += more, *this; }
  text_sink& operator<<(std::uint64_t number) { return text += std::to_string(number), *this; }
  void flush() {}
};

}  // namespace detail

/// Lines that say what was found: the verdict; and where it is a no, the last `lines` operations of
/// the longest order with the state after each, the operations that would have to come next and
/// cannot, and the open ones that had no effect so far. Give it the history and the initial state
/// that were judged. A model with `std::string expected(input const&) const` also says what it
/// would have answered.
template <telling_model Model>
std::string explain(linearizability_report const& report, std::span<operation<Model> const> history,
                    Model const& initial = Model(), std::size_t lines = 10,
                    std::source_location by = std::source_location::current()) {
  std::string out = name_of(report.verdict);
  out += ": " + std::to_string(history.size()) + " operations in " + std::to_string(report.parts) +
         " parts, " + std::to_string(report.steps) + " steps\n";
  if (report.verdict == linearizability::linearizable) return out;

  char const* const mismatch = "explain: pass the history and the initial state that were checked";
  for (auto const* places : {&report.order, &report.stuck}) {
    for (std::size_t const place : *places) SYNOD_EXPECTS_OF(by, place < history.size(), mismatch);
  }
  Model state = initial;
  if (report.order.size() > lines) {
    out += "after " + std::to_string(report.order.size() - lines) + " others, in this order:\n";
  } else {
    out += "in this order:\n";
  }
  for (std::size_t i = 0; i < report.order.size(); ++i) {
    operation<Model> const& each = history[report.order[i]];
    SYNOD_EXPECTS_OF(by, state.step(each.input, each.output), mismatch);
    if (i + lines < report.order.size()) continue;
    detail::text_sink{out} << "  #" << report.order[i] << " " << each;
    out += "   state: " + state.text() + "\n";
  }
  if (report.stuck.empty()) return out;
  out += "the state is now " + state.text() + ", and none of these can be next:\n";
  for (std::size_t const each : report.stuck) {
    detail::text_sink{out} << "  #" << each << " " << history[each];
    if constexpr (requires { state.expected(history[each].input); }) {
      out += "   the model says: " + state.expected(history[each].input);
    }
    out += "\n";
  }
  return out;
}

/// The same of a `std::vector` or anything else that has its operations in one row.
template <class History>
  requires detail::is_history<History>
std::string explain(linearizability_report const& report, History const& history,
                    detail::model_of<History> const& initial = {}, std::size_t lines = 10,
                    std::source_location by = std::source_location::current()) {
  using model = detail::model_of<History>;
  return explain<model>(report, std::span<operation<model> const>(history), initial, lines, by);
}

}  // namespace synod::inline SYNOD_ABI
