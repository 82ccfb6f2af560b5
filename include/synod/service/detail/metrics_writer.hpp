// SPDX-License-Identifier: BSL-1.0
// Writes the text format of Prometheus, for the library and all programs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/escape_text.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A sample belongs to the last family. `labels` are results of `label`, joined by commas. No
/// locale affects the text.
class metrics_writer {
 public:
  explicit metrics_writer(char const* prefix = "synod_") noexcept : prefix_(prefix) {}

  static std::string label(std::string_view name, std::string_view value) {
    auto const escape = [](char c) -> char const* {
      if (c == '"') return "\\\"";
      return c == '\\' ? "\\\\" : nullptr;
    };
    return std::string{name}.append("=\"").append(escape_text(value, escape)).append("\"");
  }

  /// `help` is one line without backslashes. By default, a name that ends in "_total" is a counter,
  /// and any other a gauge.
  metrics_writer& family(std::string_view name, std::string_view help, char const* type = nullptr) {
    if (type == nullptr) type = name.ends_with("_total") ? "counter" : "gauge";
    name_.assign(prefix_).append(name);
    text_.append("# HELP ").append(name_).append(" ").append(help);
    text_.append("\n# TYPE ").append(name_).append(" ").append(type).append("\n");
    return *this;
  }
  void sample(std::uint64_t value, std::string_view labels = {}) { line("", labels, {value, 0}); }
  /// In seconds.
  void sample(duration value, std::string_view labels = {}) { line("", labels, {value.ns, 9}); }
  /// Of a `duration_histogram`.
  void buckets(auto const& one, std::string const& labels = {}) {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < one.counts.size(); ++i) {
      decimal_text const bound{one.bound(i).ns, 9};
      count += one.counts[i];
      line("_bucket",
           labels + (labels.empty() ? "" : ",") +
               label("le", i < one.bounds ? bound.text() : "+Inf"),
           {count, 0});
    }
    line("_sum", labels, {one.sum.ns, 9});
    line("_count", labels, {count, 0});
  }

  /// Both write a family without labels.
  void add(char const* name, char const* help, std::uint64_t value) {
    family(name, help).sample(value);
  }
  void histogram(char const* name, char const* help, auto const& one) {
    family(name, help, "histogram").buckets(one);
  }

  std::string take() noexcept { return std::move(text_); }

 private:
  void line(char const* suffix, std::string_view labels, decimal_text const& value) {
    text_.append(name_).append(suffix);
    if (!labels.empty()) text_.append("{").append(labels).append("}");
    text_.append(" ").append(value.text()).append("\n");
  }

  char const* prefix_;
  std::string name_;
  std::string text_;
};

}  // namespace synod::inline SYNOD_ABI::detail
