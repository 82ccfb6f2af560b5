// SPDX-License-Identifier: BSL-1.0
// Writes a `status_report` for Prometheus and as a page. Names remain text in both.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

using synod::detail::status_report;

/// Of the valid UTF-8 sequence at the front of `text`; 0 if there is none.
inline std::size_t utf8_length(std::string_view text) noexcept {
  auto const byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (byte(0) < 0x80) return 1;
  if (byte(0) < 0xc2 || byte(0) > 0xf4) return 0;
  std::size_t const length = 2U + (byte(0) >= 0xe0 ? 1U : 0U) + (byte(0) >= 0xf0 ? 1U : 0U);
  if (text.size() < length) return 0;
  std::uint32_t code = byte(0) & (0x7fU >> length);
  for (std::size_t at = 1; at < length; ++at) {
    if ((byte(at) & 0xc0U) != 0x80) return 0;
    code = code << 6 | (byte(at) & 0x3fU);
  }
  bool const is_overlong = (length == 3 && code < 0x800) || (length == 4 && code < 0x10000);
  return is_overlong || (code >= 0xd800 && code <= 0xdfff) || code > 0x10ffff ? 0 : length;
}

/// Control characters and invalid UTF-8 become `\xNN`. `replace(c)` returns a replacement or null.
std::string escape_text(std::string_view raw, auto const& replace) {
  std::string out;
  auto const put = [&](char c) {
    char const* const other = replace(c);
    other != nullptr ? out += other : out += c;
  };
  while (!raw.empty()) {
    auto const first = static_cast<unsigned char>(raw.front());
    std::size_t const length = first < ' ' || first == 0x7f ? 0 : utf8_length(raw);
    constexpr std::string_view digits = "0123456789abcdef";
    if (length == 0) {
      for (char const c : {'\\', 'x', digits[first >> 4U], digits[first & 15U]}) put(c);
    }
    for (char const c : raw.substr(0, length)) put(c);
    raw.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}
inline std::string label_text(std::string_view raw) {
  return escape_text(raw, [](char c) -> char const* {
    if (c == '"') return "\\\"";
    return c == '\\' ? "\\\\" : nullptr;
  });
}
inline std::string html_text(std::string_view raw) {
  return escape_text(raw, [](char c) -> char const* {
    switch (c) {
      case '&': return "&amp;";
      case '<': return "&lt;";
      case '>': return "&gt;";
      default: return nullptr;
    }
  });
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
      labels.append(labels.empty() ? "{" : ",")
          .append(name)
          .append("=\"" + label_text(value) + '"');
    if (!labels.empty()) labels += '}';
    family& to = families[one.name];
    to.help = one.help;
    if (to.values.size() < status_report::max_rows || to.values.contains(labels))
      to.values[labels] += one.value;
  }
  std::string out;
  for (auto const& [short_name, one] : families) {
    std::string const name = "synod_" + std::string{short_name};
    out.append("# HELP " + name + " ").append(one.help).append("\n# TYPE " + name);
    out += name.ends_with("_total") ? " counter\n" : " gauge\n";
    for (auto const& [labels, value] : one.values)
      out.append(name).append(labels).append(" " + std::to_string(value) + "\n");
  }
  return out;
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
      title +
      "</title>\n<style>"
      ":root{color-scheme:light dark}body{font:15px system-ui,sans-serif;margin:2em}"
      "table{border-collapse:collapse}th,td{text-align:left;padding:.25em 1.5em .25em 0;"
      "border-bottom:1px solid #8884;unicode-bidi:isolate}"
      "td{white-space:pre-wrap;overflow-wrap:anywhere;max-width:40em}</style>\n<h1>" +
      title + "</h1>\n<p>" +
      (unready.empty() ? "Ready." : "<b>Not ready:</b> " + html_text(unready) + ".") +
      " This is the state that this node has applied. <a href=metrics>Metrics</a>\n";
  for (status_report::rows const& table : report.tables) {
    out.append("<h2>").append(table.title).append("</h2>\n");
    if (table.cells.empty()) {
      out += "<p>None.\n";
      continue;
    }
    out += "<table><tr>";
    for (char const* const column : table.columns) out.append("<th>").append(column);
    for (auto const& row : table.cells) {
      out += "</tr>\n<tr>";
      for (std::string const& cell : row) out += "<td>" + html_text(cell) + "</td>";
    }
    out += "</tr></table>\n";
    if (table.total > table.cells.size())
      out +=
          "<p>" + std::to_string(table.total - table.cells.size()) + " more; synodctl lists all.\n";
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
