// SPDX-License-Identifier: BSL-1.0
// What a node and its state machine show in `/metrics` and on the status page, as plain data.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Given to the hook `synod_report` of a state machine or part. Numbers of the same name and labels
/// add up, and tables of the same title are joined, so that several shards can report into one. Of
/// ages, whose names end in "_seconds", the greatest counts.
class status_report {
 public:
  /// Of a table, and of the label sets of one metric.
  static constexpr std::size_t max_rows = 200;
  using label_list = std::vector<std::pair<char const*, std::string>>;

  struct sample {
    std::string_view name;  ///< without "synod_"; a counter's ends in "_total"
    std::string_view help;
    label_list labels;
    std::uint64_t value = 0;
  };
  struct rows {
    std::string_view title;
    std::vector<std::string_view> columns;
    std::uint64_t total = 0;  ///< including the rows that did not fit
    std::vector<std::vector<std::string>> cells{};
    std::vector<std::size_t> marked{};  ///< the rows that show trouble, in ascending order

    bool is_full() const noexcept { return cells.size() >= max_rows; }
    void add(auto const&... values) {
      if (!is_full()) cells.push_back({text_of(values)...});
    }
    /// Highlights the row that is added next.
    void mark_next() { marked.push_back(cells.size()); }
  };

  /// The texts are literals.
  void add(std::string_view name, std::string_view help, std::uint64_t value) {
    samples.push_back({name, help, labels_, value});
  }
  /// For the numbers that are added next.
  void label(label_list labels) { labels_ = std::move(labels); }
  rows& table(std::string_view title, std::vector<std::string_view> columns, std::uint64_t total) {
    auto at = tables.begin();
    while (at != tables.end() && at->title != title) ++at;
    if (at == tables.end()) at = tables.insert(at, {title, std::move(columns)});
    at->total += total;
    return *at;
  }
  /// "2026-01-31T12:00:00Z"; empty for 0.
  static std::string time_text(std::uint64_t unix_ms) {
    if (unix_ms == 0) return {};
    std::uint64_t const second = unix_ms / 1000 % 253'402'300'800;  // the year 10000
    std::chrono::year_month_day const day{
        std::chrono::sys_days{std::chrono::days{static_cast<int>(second / 86'400)}}};
    auto const two = [](std::uint64_t n) { return std::to_string(100 + n).substr(1); };
    return std::to_string(int{day.year()}) + "-" + two(unsigned{day.month()}) + "-" +
           two(unsigned{day.day()}) + "T" + two(second / 3600 % 24) + ":" + two(second / 60 % 60) +
           ":" + two(second % 60) + "Z";
  }

  instant now{};           ///< the replicated time of the machine that reports
  std::string degraded{};  ///< the causes; empty if the service is not degraded
  std::vector<sample> samples;
  std::list<rows> tables;

 private:
  template <class T>
  static std::string text_of(T const& value) {
    if constexpr (std::is_arithmetic_v<T>) {
      return std::to_string(value);
    } else {
      return std::string{value};
    }
  }

  label_list labels_;
};

}  // namespace synod::inline SYNOD_ABI::detail
