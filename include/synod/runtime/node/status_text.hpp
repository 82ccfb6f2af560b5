// SPDX-License-Identifier: BSL-1.0
// Writes a `status_report` for Prometheus and as a page. Names remain text in both.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/escape_text.hpp"
#include "synod/service/detail/metrics_writer.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::runtime {

using synod::detail::metrics_writer;
using synod::detail::status_report;

inline std::string html_text(std::string_view raw) {
  return synod::detail::escape_text(raw, [](char c) -> char const* {
    switch (c) {
      case '&': return "&amp;";
      case '<': return "&lt;";
      case '>': return "&gt;";
      default: return nullptr;
    }
  });
}

/// Leaves totals: the numbers without their labels, and how many rows each table has.
inline void remove_names(status_report& report) {
  for (status_report::sample& each : report.samples) each.labels.clear();
  for (status_report::rows& each : report.tables) each.cells.clear();
}

inline std::string metrics_of(status_report const& report) {
  struct family {
    std::string_view help;
    std::map<std::string, std::uint64_t> values;  // by labels
  };
  std::map<std::string_view, family> families;
  for (status_report::sample const& one : report.samples) {
    std::string labels;
    for (auto const& [name, value] : one.labels)
      labels += (labels.empty() ? "" : ",") + metrics_writer::label(name, value);
    family& to = families[one.name];
    to.help = one.help;
    if (to.values.size() >= status_report::max_rows && !to.values.contains(labels)) continue;
    std::uint64_t& value = to.values[labels];
    value = one.name.ends_with("_seconds") ? std::max(value, one.value) : value + one.value;
  }
  metrics_writer out;
  for (auto const& [name, one] : families) {
    out.family(name, one.help);
    for (auto const& [labels, value] : one.values) out.sample(value, labels);
  }
  return out.take();
}

/// `unready`: why the node cannot serve; empty if it can.
inline std::string page_of(status_report const& report, std::string_view cluster,
                           std::uint64_t node, std::string_view unready) {
  std::string const title = html_text(cluster) + ", node " + std::to_string(node);
  std::string out =
      "<!doctype html>\n<html lang=en><meta charset=utf-8>"
      "<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src "
      "'unsafe-inline'\"><meta name=viewport content='width=device-width'>"
      "<meta http-equiv=refresh content=10><title>" +
      title;
  bool const is_degraded = !report.degraded.empty();
  if (is_degraded || !unready.empty()) out += unready.empty() ? ": degraded" : ": not ready";
  out +=
      "</title>\n<style>"
      ":root{color-scheme:light dark}body{font:15px system-ui,sans-serif;margin:2em}"
      "table{border-collapse:collapse}th,td{text-align:left;padding:.25em 1.5em .25em .5em;"
      "border-bottom:1px solid #8884;unicode-bidi:isolate}"
      "td{white-space:pre-wrap;overflow-wrap:anywhere;max-width:40em}"
      ".trouble{background:#f434}p.trouble{padding:.75em;border-left:.4em solid #e33}"
      "</style>\n<h1>";
  out.append(title).append("</h1>\n");
  if (!unready.empty())
    out.append("<p class=trouble><b>Not ready:</b> ").append(html_text(unready)).append(".\n");
  if (is_degraded)
    out.append("<p class=trouble><b>Degraded:</b> ")
        .append(html_text(report.degraded))
        .append(".\n");
  out += "<p>";
  if (unready.empty()) out += is_degraded ? "This node still serves. " : "Ready. ";
  out += "This is the state that this node has applied. <a href=metrics>Metrics</a>\n";
  for (status_report::rows const& table : report.tables) {
    out.append("<h2>").append(table.title).append("</h2>\n");
    if (table.cells.empty()) {
      out += table.total == 0 ? "<p>None.\n"
                              : "<p>" + std::to_string(table.total) + "; synodctl lists them.\n";
      continue;
    }
    out += "<table><tr>";
    for (std::string_view const column : table.columns) out.append("<th>").append(column);
    for (std::size_t row = 0, mark = 0; row < table.cells.size(); ++row) {
      bool const is_marked = mark < table.marked.size() && table.marked[mark] == row;
      mark += is_marked ? 1 : 0;
      out += is_marked ? "</tr>\n<tr class=trouble>" : "</tr>\n<tr>";
      for (std::string const& cell : table.cells[row]) out += "<td>" + html_text(cell) + "</td>";
    }
    out += "</tr></table>\n";
    if (table.total > table.cells.size())
      out +=
          "<p>" + std::to_string(table.total - table.cells.size()) + " more; synodctl lists all.\n";
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI::runtime
